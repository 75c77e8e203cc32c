/**
 * Services as tables of typed methods, their handlers, and what a call is to a handler.
 *
 *   export const echo = service("test.Echo", { Say: unary(Ask, Answer), Talk: duplex(Ask, Answer) });
 *   createServer(world, { …, services: [implement(echo, { Say: (ask) => ({ text: ask.text }), Talk: (call) => ({ message: (ask) => call.send(…) }) })] });
 *
 * A method without a handler answers `unimplemented`. Handlers of streams are called once for each message, without a promise.
 */
import type { Codec, Input } from "./codec/codec.ts";

/** One method, with its decoded request type `Q` and response type `A`. */
export interface Method<Q, A, K extends "unary" | "stream" = "unary" | "stream"> {
  readonly kind: K;
  /** `/package.Service/Method` */
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly request: Codec<Q>;
  readonly response: Codec<A>;
}
export type UnaryMethod<Q, A> = Method<Q, A, "unary">;
/** A method that streams in one or both directions. */
export type StreamMethod<Q, A> = Method<Q, A, "stream">;

/** One request, one answer. */
export function unary<Q, A>(request: Codec<Q>, response: Codec<A>): UnaryMethod<Q, A> {
  return { kind: "unary", path: "", requestStream: false, responseStream: false, request, response };
}

/** Independent message streams in both directions. */
export function duplex<Q, A>(request: Codec<Q>, response: Codec<A>): StreamMethod<Q, A> {
  return { kind: "stream", path: "", requestStream: true, responseStream: true, request, response };
}

/** One request, many answers. */
export function serverStream<Q, A>(request: Codec<Q>, response: Codec<A>): StreamMethod<Q, A> {
  return { kind: "stream", path: "", requestStream: false, responseStream: true, request, response };
}

/** Many requests, one answer. */
export function clientStream<Q, A>(request: Codec<Q>, response: Codec<A>): StreamMethod<Q, A> {
  return { kind: "stream", path: "", requestStream: true, responseStream: false, request, response };
}

// Method types are invariant in their messages, so a table of them can only be bounded this loosely.
// oxlint-disable-next-line typescript/no-explicit-any
export type Methods = Readonly<Record<string, Method<any, any>>>;

/** A table of methods under their names on the wire. */
export interface Service<M> {
  /** `package.Service` */
  readonly name: string;
  readonly methods: M;
}

/** Gives the methods their paths. */
export function service<M extends Methods>(name: string, methods: M): Service<M> {
  const named = Object.fromEntries(Object.entries(methods).map(([method, value]) => [method, { ...value, path: `/${name}/${method}` }]));
  return { name, methods: named as M };
}

/** Details of a call for its handler. */
export interface CallContext {
  /** Aborts when the caller gave up, its deadline passed, or its connection broke. */
  readonly signal: AbortSignal;
  /** `host:port` of the caller. */
  readonly peer: string;
  /** A header of the call, by its lower-case name. */
  metadata(name: string): string | null;
}

/** Throws or rejects with an `RpcError` to answer with that status; any other error is answered as `unknown`. */
export type UnaryCall<Q, A> = (request: Q, context: CallContext) => Input<A> | Promise<Input<A>>;

/** The answering side of a stream. After its end, or when the caller is gone, sending does nothing. */
export interface StreamCall<A> {
  readonly context: CallContext;
  /**
   * False when the send buffer is full: wait for `drained`. A listener without that callback receives no more messages until the caller
   * catches up.
   */
  send(message: Input<A>): boolean;
  /** Ends with status ok. */
  end(): void;
  /** Ends with the status of an `RpcError`, or `unknown`. */
  fail(error: unknown): void;
  /** Ends at once and drops unread messages. For callers that stopped reading. */
  cutOff(): void;
  /** Takes no more messages until `resume`. */
  pause(): void;
  resume(): void;
}

/** A callback that throws ends the stream like `fail`. */
export interface StreamListener<Q> {
  message(message: Q): void;
  /** The caller sends no more. Without it the stream is ended. */
  end?(): void;
  /** There is room again after `send` was false. */
  drained?(): void;
  /** Called exactly once, after the stream has ended for any reason. */
  gone?(): void;
}

/** Called when a stream opens. Throwing ends the stream like `fail`. */
export type StreamStart<Q, A> = (call: StreamCall<A>) => StreamListener<Q>;

/** Handlers by the names of the methods; those that are missing answer `unimplemented`. */
export type Handlers<M> = {
  readonly [K in keyof M]?: M[K] extends Method<infer Q, infer A, infer Kind>
    ? Kind extends "unary"
      ? UnaryCall<Q, A>
      : StreamStart<Q, A>
    : never;
};

/** A method of any messages with its handler. */
export interface Route {
  readonly method: Method<unknown, unknown>;
  readonly unary: UnaryCall<unknown, unknown> | null;
  readonly stream: StreamStart<unknown, unknown> | null;
}

/** A service with its handlers. */
export interface Implementation {
  readonly name: string;
  readonly routes: readonly Route[];
}

/** Binds handlers to their methods, checking their types. */
export function implement<M extends Methods>(service: Service<M>, handlers: Handlers<M>): Implementation {
  const routes: Route[] = [];
  for (const [name, method] of Object.entries(service.methods)) {
    const handler = handlers[name];
    if (handler === undefined) continue;
    routes.push({
      method: method as Method<unknown, unknown>,
      unary: method.kind === "unary" ? (handler as UnaryCall<unknown, unknown>) : null,
      stream: method.kind === "stream" ? (handler as StreamStart<unknown, unknown>) : null,
    });
  }
  return { name: service.name, routes };
}
