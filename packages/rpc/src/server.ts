/**
 * One port for gRPC, HTTP and, where wanted, a protocol of our own: the first bytes of a connection show which it speaks. gRPC clients
 * begin with HTTP/2's preface; so do others where TLS let them agree on it.
 *
 *   world.network.listen ─ connection ─ first bytes ─┬─ "PRI * HTTP/2.0" → node:http2 ─┬─ gRPC → services
 *                                                    │                                 └─ else → `http`
 *                                                    ├─ `prefixed.prefix` → `prefixed.onConnection`
 *                                                    └─ else              → node:http → `http`
 *
 * Callers that `access.ts` refuses reach only the public paths and methods. Limits apply to connections, time to first byte,
 * header size, request duration, gRPC message size and the total size of unhandled messages.
 */
import { createServer as createHttpServer, type Server as HttpServer, type IncomingMessage, type RequestListener } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { assert, type Peer, type World } from "@skein/base";
import { type AccessOptions, accessRule, requiresCertificate } from "./access.ts";
import { rpcErrors } from "./errors.ts";
import { type AnswerRoom, answerRoom } from "./grpc/answer-room.ts";
import { type ByteBudget, receivedBytes } from "./grpc/byte-budget.ts";
import { createGrpcServer, type Guard } from "./grpc/grpc-server.ts";
import { routesOf, type ServiceRegistration } from "./grpc/registration.ts";
import type { Implementation } from "./service.ts";

/** Where a server listens, and what it answers. */
export interface ServerOptions {
  readonly host: string;
  /** 0 takes a free one; see `RpcServer.port`. */
  readonly port: number;
  /** TLS, and who may call. By default only callers on this machine may. */
  readonly access?: AccessOptions;
  readonly services?: readonly (ServiceRegistration | Implementation)[];
  /** Answers HTTP/1 requests, and those of HTTP/2 that are not gRPC. Without it: 404. */
  readonly http?: RequestListener;
  readonly prefixed?: PrefixedConnections;
  readonly limits?: Partial<ServerLimits>;
  /** The budget for unhandled requests. By default, all servers in the process share one. */
  readonly received?: ByteBudget;
  /** The budget for unread unary responses. By default, all servers in the process share one. */
  readonly unread?: AnswerRoom;
}

/** Connections that speak neither gRPC nor HTTP/1. Access, TLS and the time to the first bytes are as for the others. */
export interface PrefixedConnections {
  /** The first bytes of such a connection. The very first is at least 0x80, which no HTTP request starts with. */
  readonly prefix: Uint8Array;
  /** In addition to `ServerLimits.connectionsMax`, so that clients cannot crowd them out. Default 1000. */
  readonly connectionsMax?: number;
  /** The prefix has not been consumed. The connection closes when the server does. */
  readonly onConnection: (connection: Duplex) => void;
}

/** Limits over all callers of a server. Excess is refused or cut off, never queued. */
export interface ServerLimits {
  readonly connectionsMax: number;
  /** From the start of a connection to its first bytes, and between requests of an HTTP/1 connection. */
  readonly idleMs: number;
  /** From an HTTP/1 request's headers to the end of its body. */
  readonly requestMs: number;
  readonly headerBytesMax: number;
  /** HTTP requests of a connection ahead of their answers. With HTTP/1, one that sends more is cut off; with HTTP/2, they are refused. */
  readonly pipelinedMax: number;
  readonly messageBytesMax: number;
  /** Concurrent gRPC calls per connection. The limit is advertised, so clients wait. */
  readonly callsPerConnectionMax: number;
  /** Over all connections, as every call takes memory. More are refused with `resource_exhausted`. */
  readonly callsMax: number;
}

const defaultLimits: ServerLimits = {
  connectionsMax: 1000,
  idleMs: 60_000,
  requestMs: 60_000,
  headerBytesMax: 16 * 1024,
  pipelinedMax: 16,
  messageBytesMax: 64 * 1024 * 1024,
  callsPerConnectionMax: 4096,
  callsMax: 20_000,
};
const prefixedMax = 1000;
/** gRPC clients send their callers' metadata as headers. */
const grpcHeaderBytes = 64 * 1024;

export interface RpcServer extends AsyncDisposable {
  readonly port: number;
  /** Takes no more calls, lets those that run finish for up to `graceMs` (default 0), then cuts all connections. */
  close(graceMs?: number): Promise<void>;
}

/** For the first bytes of a connection that is only let in because it may be a prefixed one. */
const spareMs = 1_000;

/** Rejects with `listenFailed`. */
export async function createServer(world: World, options: ServerOptions): Promise<RpcServer> {
  const limits = { ...defaultLimits, ...options.limits };
  const { prefixed, access = {} } = options;
  const prefix = Buffer.from(prefixed?.prefix ?? []);
  if (prefixed !== undefined && (prefix[0] ?? 0) < 0x80) throw new RangeError("a prefix must begin with a byte that no HTTP begins with");
  const undecided = new Set<Duplex>();
  let onEmpty = () => {};
  let isClosing = false;
  const guardOf = guards(world, access, options.http ?? ((_request, response) => response.writeHead(404).end()));
  const httpGuards = new WeakMap<Duplex, Guard>();
  const answer: RequestListener = (request, response) => httpGuards.get(request.socket)?.http(request, response);
  const http = httpServer(world, answer, limits, () => isClosing);
  const grpc = createGrpcServer(world, {
    routes: (options.services ?? []).flatMap(routesOf),
    messageBytesMax: limits.messageBytesMax,
    callsPerConnectionMax: limits.callsPerConnectionMax,
    callsMax: limits.callsMax,
    received: options.received ?? receivedBytes,
    unread: options.unread ?? answerRoom,
    requestsMax: limits.pipelinedMax,
    requestMs: limits.requestMs,
    headerBytesMax: Math.max(limits.headerBytesMax, grpcHeaderBytes),
  });
  const open = new Set<Duplex>();
  const openPrefixed = new Set<Duplex>();

  const onConnection = (connection: Duplex, peer: Peer) => {
    if (isClosing) return void connection.destroy();
    const isSpare = open.size - openPrefixed.size >= limits.connectionsMax;
    open.add(connection);
    undecided.add(connection);
    connection.once("close", () => {
      open.delete(connection);
      undecided.delete(connection);
      openPrefixed.delete(connection);
      if (open.size === openPrefixed.size) onEmpty();
    });
    connection.on("error", () => connection.destroy()); // a peer that disconnects is not a server error
    const timer = world.clock.timer(isSpare ? Math.min(spareMs, limits.idleMs) : limits.idleMs, () => connection.destroy());
    let first = Buffer.alloc(0);
    const onReadable = () => {
      for (let chunk = connection.read() as Buffer | null; chunk !== null; chunk = connection.read() as Buffer | null)
        first = Buffer.concat([first, chunk]);
      const kind = protocolOf(first, prefix);
      if (kind === "unknown") return;
      if (isSpare && kind !== "prefixed") return void connection.destroy();
      timer.cancel();
      undecided.delete(connection);
      connection.off("readable", onReadable);
      connection.off("end", onEnd);
      connection.unshift(first);
      const guard = guardOf(peer);
      if (kind === "grpc") grpc.take(connection, guard);
      else if (kind === "prefixed") {
        if (guard.isRefused()) return void connection.destroy();
        openPrefixed.add(connection);
        prefixed?.onConnection(connection);
      } else {
        httpGuards.set(connection, guard);
        http.emit("connection", connection as Socket);
        parseInPieces(connection);
      }
    };
    const onEnd = () => {
      timer.cancel();
      connection.destroy();
    };
    connection.on("readable", onReadable);
    connection.once("end", onEnd);
    connection.once("close", () => timer.cancel());
  };

  const listener = await world.network
    .listen(
      {
        host: options.host,
        port: options.port,
        connectionsMax: limits.connectionsMax + (prefixed === undefined ? 0 : (prefixed.connectionsMax ?? prefixedMax)),
        // gRPC clients insist on having h2 confirmed.
        ...(access.tls && {
          tls: {
            ...access.tls,
            alpn: ["h2", "http/1.1"],
            onHandshakeError: (reason, { address, port }) => world.log.warn("TLS handshake failed", { reason, peer: `${address}:${port}` }),
          },
        }),
      },
      onConnection,
    )
    .catch((error: unknown) => {
      throw rpcErrors.listenFailed([`${options.host}:${options.port}`], error);
    });

  if (access.tls?.ca !== undefined && !requiresCertificate(access.tls))
    world.log.warn("certificates are optional until tls-transition is off", { port: listener.port });

  let closing: Promise<void> | undefined;
  const close = (graceMs = 0) =>
    (closing ??= (async () => {
      if (graceMs > 0) {
        // Connections close after their last call. Prefixed ones have no calls and are not awaited.
        const timeout = new AbortController();
        const finished = new Promise<void>((resolve) => {
          onEmpty = resolve;
        });
        for (const connection of undecided) connection.destroy();
        grpc.drain();
        http.closeIdleConnections();
        isClosing = true;
        if (open.size > openPrefixed.size) await Promise.race([finished, world.clock.sleep(graceMs, timeout.signal).catch(() => {})]);
        timeout.abort();
      }
      grpc.cut();
      http.closeAllConnections();
      for (const connection of open) connection.destroy();
      await listener.close();
    })());
  return { port: listener.port, close, [Symbol.asyncDispose]: () => close() };
}

/** Applies the access rule to the requests of a connection, and logs its first refusal. */
function guards(world: World, access: AccessOptions, http: RequestListener): (peer: Peer) => Guard & { isRefused(): boolean } {
  const callerOf = accessRule(access);
  return (peer) => {
    const caller = callerOf(peer);
    let isLogged = false;
    const logged = (error: Error | null) => {
      if (error !== null && !isLogged) world.log.warn("a caller was refused", { peer: `${peer.address}:${peer.port}`, error });
      isLogged ||= error !== null;
      return error;
    };
    return {
      isRefused: () => logged(caller.refusal) !== null,
      refusalOf: (path) => logged(caller.refusalOfMethod(path)),
      http: (request, response) => {
        const error = logged(caller.refusalOfRequest(request));
        if (error === null) return http(request, response);
        response.writeHead(403, { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" });
        response.end(`${error.message}\n`);
      },
    };
  };
}

const preface = "PRI * HTTP/2.0";

/** `prefix`: empty when there is none. */
function protocolOf(first: Buffer, prefix: Buffer): "grpc" | "http" | "prefixed" | "unknown" {
  const shared = Math.min(first.length, prefix.length);
  if (shared > 0 && first.compare(prefix, 0, shared, 0, shared) === 0) return shared === prefix.length ? "prefixed" : "unknown";
  const text = first.toString("latin1", 0, preface.length);
  if (text === preface) return "grpc";
  return preface.startsWith(text) ? "unknown" : "http";
}

function httpServer(world: World, answer: RequestListener, limits: ServerLimits, isClosing: () => boolean): HttpServer {
  const unanswered = new WeakMap<Socket, number>();
  const server = createHttpServer({ maxHeaderSize: limits.headerBytesMax, keepAliveTimeout: limits.idleMs }, (request, response) => {
    const { socket } = request;
    const ahead = unanswered.get(socket) ?? 0;
    // Node emits all pipelined requests of a read together, so one connection could starve the others.
    if (ahead >= limits.pipelinedMax) socket.destroy();
    if (socket.destroyed) return;
    unanswered.set(socket, ahead + 1);
    response.once("close", () => unanswered.set(socket, (unanswered.get(socket) ?? 1) - 1));
    limitBody(world, request, limits.requestMs);
    if (isClosing()) response.setHeader("Connection", "close");
    response.once("finish", () => {
      if (isClosing()) request.socket.end();
    });
    answer(request, response);
  });
  server.timeout = limits.requestMs; // silence on the connection
  server.maxRequestsPerSocket = 10_000;
  server.on("clientError", (_error, socket) => {
    if (socket.writable) socket.end("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n");
    else socket.destroy();
  });
  return server;
}

const pieceBytes = 2048;

/**
 * Node's parser works through a whole read even after the connection was cut off. With thousands of pipelined requests in each, a few
 * connections would block the event loop for seconds, long enough for a leader to lose its lease.
 */
function parseInPieces(connection: Duplex): void {
  const [parse] = connection.listeners("data") as ((piece: Buffer) => void)[];
  assert(parse !== undefined, "Node's HTTP server listens for the connection's data");
  connection.on("data", (read: Buffer) => {
    for (let at = 0; at < read.length && !connection.destroyed; at += pieceBytes) {
      if (at > 0 && connection.isPaused()) return connection.unshift(read.subarray(at));
      parse(read.subarray(at, at + pieceBytes));
    }
  });
  connection.off("data", parse);
}

/** A body that trickles in holds a connection for `requestMs` at most. */
function limitBody(world: World, request: IncomingMessage, requestMs: number): void {
  const timer = world.clock.timer(requestMs, () => {
    if (!request.complete) request.destroy();
  });
  request.once("close", () => timer.cancel());
  request.once("end", () => timer.cancel());
}
