import { type IncomingMessage, request } from "node:http";
import { type TlsFiles, timeLimit, unlessAborted, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { callGrpc } from "./grpc-call.ts";

export interface MemberRequest {
  readonly method?: "POST" | "PUT" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  /** Makes the request a gRPC call with this encoded message. Only its status is returned. */
  readonly grpcMessage?: Uint8Array;
  /** The text of a failure that means the work is already done. */
  readonly tolerate?: RegExp;
  /** Monitoring servers are asked in plain HTTP even in a cluster with TLS. */
  readonly plain?: boolean;
}

export interface MemberHttp {
  /**
   * Returns the first successful response of one of the `host:port` addresses, as `decode` reads it. A read goes to all of them
   * at once, so dead members cost no time; a change goes to one after the other.
   */
  ask<T>(addresses: readonly string[], request: MemberRequest, decode: (text: string) => T): Promise<T>;
}

export interface MemberHttpOptions {
  /** For each address, from connecting to the end of the response. */
  readonly timeoutMs: number;
  readonly tls?: TlsFiles | undefined;
  readonly signal?: AbortSignal | undefined;
}

const responseBytesMax = 64 * 1024 * 1024;
const connectMsMax = 2000;

export function createMemberHttp(world: World, options: MemberHttpOptions): MemberHttp {
  return {
    ask: async (addresses, asked, decode) => {
      const done = new AbortController();
      const signal = AbortSignal.any([done.signal, ...(options.signal === undefined ? [] : [options.signal])]);
      const askOne = async (address: string) => {
        const { status, text } = await send(world, address, asked, { ...options, signal });
        try {
          if (status >= 400 && !asked.tolerate?.test(text)) throw new Error(`HTTP ${status}: ${text.trim().slice(0, 500)}`);
          return decode(text);
        } catch (error) {
          throw hostErrors.memberRefused([address, `${asked.method ?? "GET"} ${asked.path}`], error);
        }
      };
      try {
        return await (asked.method === undefined ? Promise.any(addresses.map(askOne)) : firstToSucceed(addresses, askOne));
      } catch (error) {
        options.signal?.throwIfAborted();
        const failures: unknown[] = (error as AggregateError).errors;
        throw failures.find(hostErrors.memberRefused.is) ?? hostErrors.memberUnreachable([addresses.join(", ")], failures[0]);
      } finally {
        done.abort();
      }
    },
  };
}

async function firstToSucceed<T>(addresses: readonly string[], ask: (address: string) => Promise<T>): Promise<T> {
  const failures: unknown[] = [];
  for (const address of addresses) {
    try {
      return await ask(address);
    } catch (error) {
      failures.push(error);
    }
  }
  throw new AggregateError(failures);
}

async function send(world: World, address: string, asked: MemberRequest, options: MemberHttpOptions & { signal: AbortSignal }) {
  using cleanup = new DisposableStack();
  using limit = timeLimit(
    world.clock,
    options.timeoutMs,
    [options.signal],
    () => new Error(`timed out after ${options.timeoutMs / 1000} s`),
  );
  const { signal } = limit;
  const colon = address.lastIndexOf(":");
  const peer = { host: address.slice(0, colon).replaceAll(/[[\]]/g, ""), port: Number(address.slice(colon + 1)), signal };
  const plain = await world.network.connect({ ...peer, timeoutMs: connectMsMax });
  cleanup.defer(() => plain.destroy());
  // The kernel accepts a connection at once, but a busy server is as slow to shake hands as it is to respond.
  const { tls } = options;
  const protocol = asked.grpcMessage && { alpn: ["h2"] };
  const socket = tls === undefined || asked.plain ? plain : await world.network.connect({ ...peer, tls, ...protocol, over: plain });
  cleanup.defer(() => socket.destroy());
  if (asked.grpcMessage !== undefined) return await unlessAborted(callGrpc(socket, address, asked.path, asked.grpcMessage), signal);
  const response = new Promise<IncomingMessage>((resolve, reject) => {
    // Members refuse a name that they do not advertise, such as their `manage_host`.
    const headers = { host: asked.plain ? address : "localhost", "content-type": "application/json" };
    request({ method: asked.method, path: asked.path, headers, createConnection: () => socket }, resolve)
      .on("error", reject)
      .end(JSON.stringify(asked.body));
  });
  return await unlessAborted(response.then(read), signal);
}

async function read(response: IncomingMessage): Promise<{ status: number; text: string }> {
  const parts: Buffer[] = [];
  let sizeBytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    sizeBytes += part.length;
    if (sizeBytes > responseBytesMax) throw new Error(`the response exceeds ${responseBytesMax} bytes`);
    parts.push(part);
  }
  return { status: response.statusCode ?? 0, text: Buffer.concat(parts).toString() };
}
