/**
 * HTTP/2 connections: streams that say they are gRPC go to their routes, all others are plain HTTP requests.
 *
 *   stream ─┬─ content-type application/grpc… ─▶ `GrpcCall`
 *           └─ else ───────────────────────────▶ `Guard.http`, as a request and a response in the form of HTTP/1's
 */
import type { RequestListener } from "node:http";
import {
  constants,
  createServer as createHttp2Server,
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { World } from "@skein/base";
import { RpcError } from "../errors.ts";
import type { Route } from "../service.ts";
import type { AnswerRoom } from "./answer-room.ts";
import type { ByteBudget } from "./byte-budget.ts";
import { GrpcCall, percentText } from "./call.ts";

export interface GrpcServerOptions {
  readonly routes: readonly Route[];
  readonly messageBytesMax: number;
  readonly callsPerConnectionMax: number;
  readonly callsMax: number;
  readonly received: ByteBudget;
  readonly unread: AnswerRoom;
  /** Concurrent plain HTTP requests per connection; more are refused. */
  readonly requestsMax: number;
  /** From a plain HTTP request's headers to the end of its body. */
  readonly requestMs: number;
  readonly headerBytesMax: number;
}

/** What the caller on one connection may do. */
export interface Guard {
  /** Why it may not call the method at this path, or null if it may. */
  readonly refusalOf: (path: string) => Error | null;
  readonly http: RequestListener;
}

export interface GrpcServer {
  take(connection: Duplex, guard: Guard): void;
  /** Takes no more calls; connections end with their last one. */
  drain(): void;
  /** Drops all connections. */
  cut(): void;
}

/** The flow-control window. The default of 64 KiB stalls fast callers. An unread stream can hold this much memory. */
const streamWindowBytes = 256 * 1024;
const connectionWindowBytes = 1024 * 1024;

/**
 * The limit on cancelled calls, beyond which a connection is dropped. Clients with short deadlines far exceed Node's default of 33, and a
 * cancelled call costs no more than an answered one.
 */
const abandonedPerSecondMax = 10_000;

export function createGrpcServer(world: World, options: GrpcServerOptions): GrpcServer {
  const routes = new Map(options.routes.map((route) => [route.method.path, route]));
  const sessions = new Set<ServerHttp2Session>();
  let isDraining = false;
  const server = createHttp2Server({
    maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
    // Messages queued for a slow caller count here too, and have their own limits.
    maxSessionMemory: Number.MAX_SAFE_INTEGER,
    streamResetBurst: abandonedPerSecondMax,
    streamResetRate: abandonedPerSecondMax,
    settings: {
      initialWindowSize: streamWindowBytes,
      maxHeaderListSize: options.headerBytesMax,
      maxConcurrentStreams: options.callsPerConnectionMax,
    },
  });
  server.on("sessionError", () => {});
  const serve = (session: ServerHttp2Session, guard: Guard) => {
    const load = { requests: 0 };
    sessions.add(session);
    session.on("stream", (stream, headers, _flags, rawHeaders) => {
      if (isGrpc(headers)) call(stream, headers, guard);
      else answerHttp(stream, headers, rawHeaders, guard, load);
    });
    session.once("close", () => sessions.delete(session));
    session.on("error", () => session.destroy());
    session.setLocalWindowSize(connectionWindowBytes);
    if (isDraining) session.close();
  };
  const answerHttp = (
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    rawHeaders: string[],
    guard: Guard,
    load: { requests: number },
  ) => {
    stream.on("error", () => {});
    if (stream.destroyed || load.requests >= options.requestsMax) return stream.close(constants.NGHTTP2_REFUSED_STREAM);
    load.requests++;
    const timer = world.clock.timer(options.requestMs, () => stream.close(constants.NGHTTP2_CANCEL));
    stream.once("end", () => timer.cancel());
    stream.once("close", () => {
      timer.cancel();
      load.requests--;
    });
    headers.host ??= headers[":authority"];
    const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
    const response = new Http2ServerResponse(stream);
    if (headers.expect?.toLowerCase() === "100-continue") response.writeContinue();
    guard.http(request as never, response as never);
  };

  const around = { world, messageBytesMax: options.messageBytesMax, received: options.received, unread: options.unread };
  let underWay = 0;
  const ended = () => {
    underWay--;
  };
  const call = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, guard: Guard) => {
    const path = String(headers[constants.HTTP2_HEADER_PATH]);
    const route = routes.get(path);
    const isFull = underWay >= options.callsMax;
    const refusal = guard.refusalOf(path);
    if (route !== undefined && !isFull && refusal === null) {
      underWay++;
      stream.once("close", ended);
      return new GrpcCall(around, stream, headers, route).start();
    }
    stream.on("error", () => {});
    if (stream.destroyed || stream.closed) return; // cancelled before it could be dispatched
    const error =
      refusal !== null
        ? new RpcError("unauthenticated", refusal.message)
        : isFull
          ? new RpcError("resource_exhausted", `${underWay} calls are in progress, no more are taken`)
          : new RpcError("unimplemented", `The server does not implement the method ${path}`);
    stream.respond(
      {
        [constants.HTTP2_HEADER_STATUS]: 200,
        [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc+proto",
        "grpc-status": error.code,
        "grpc-message": percentText(error.text),
      },
      { endStream: true },
    );
    stream.resume();
  };

  return {
    take: (connection, guard) => {
      // Node creates the session during `emit`, so this listener sees that of this connection.
      const onSession = (session: ServerHttp2Session) => serve(session, guard);
      server.on("session", onSession).emit("connection", connection as Socket);
      server.off("session", onSession);
    },
    drain: () => {
      isDraining = true;
      for (const session of sessions) session.close();
    },
    cut: () => {
      isDraining = true;
      for (const session of sessions) session.destroy();
    },
  };
}

function isGrpc(headers: IncomingHttpHeaders): boolean {
  return headers["content-type"]?.startsWith("application/grpc") === true;
}
