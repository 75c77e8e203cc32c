/** Services of both forms as routes: tables of typed methods, and handlers that take a stream's messages as an `AsyncIterable`. */
import type { Codec } from "../codec/codec.ts";
import type { Message, MethodCodec, ServiceCodec } from "../schema.ts";
import type { CallContext, Implementation, Method, Route, StreamCall, StreamListener } from "../service.ts";

/** One request, one answer; an `RpcError` that it rejects with is answered as it is, any other as `unknown`. */
export type UnaryHandler = (request: Message, context: CallContext) => Promise<Message>;

/** Both directions; the stream ends when the handler returns. */
export type StreamHandler = (stream: ServerStream, context: CallContext) => Promise<void>;

/** The answering side of a stream, for handlers with promises. */
export interface ServerStream {
  readonly messages: AsyncIterable<Message>;
  /** Resolves when there is room for the next. */
  send(message: Message): Promise<void>;
}

/** Handlers by method name. A method without one answers `unimplemented`. */
export interface ServiceRegistration {
  readonly service: ServiceCodec;
  readonly unary?: Readonly<Record<string, UnaryHandler>>;
  readonly streams?: Readonly<Record<string, StreamHandler>>;
}

/** The maximum number of unread messages per stream. */
const unreadMax = 16;

/** Methods without a handler are left out: their calls are answered with `unimplemented`. */
export function routesOf(registration: ServiceRegistration | Implementation): readonly Route[] {
  if ("routes" in registration) return registration.routes;
  const { service, unary = {}, streams = {} } = registration;
  const routes: Route[] = [];
  for (const codec of service.methods.values()) {
    const handleUnary = unary[codec.name];
    const handleStream = streams[codec.name];
    if (handleUnary !== undefined)
      routes.push({ method: methodOf(codec), unary: (request, context) => handleUnary(request as Message, context), stream: null });
    else if (handleStream !== undefined)
      routes.push({ method: methodOf(codec), unary: null, stream: (call) => startStream(call, handleStream) });
  }
  return routes;
}

function methodOf(codec: MethodCodec): Method<unknown, unknown> {
  const { path, requestStream, responseStream } = codec;
  return {
    kind: requestStream || responseStream ? "stream" : "unary",
    path,
    requestStream,
    responseStream,
    request: { name: path, decode: codec.decodeRequest, encode: codec.encodeRequest } as unknown as Codec<unknown>,
    response: { name: path, decode: codec.decodeResponse, encode: codec.encodeResponse } as unknown as Codec<unknown>,
  };
}

function startStream(call: StreamCall<unknown>, handle: StreamHandler): StreamListener<unknown> {
  const unread: Message[] = [];
  let isEnded = false;
  let onMessage = () => {};
  /** A handler may send from several places, so there can be several waiters. */
  let onRoom: (() => void)[] = [];
  const tellRoom = () => {
    const waiting = onRoom;
    onRoom = [];
    for (const resolve of waiting) resolve();
  };
  const next = async (): Promise<IteratorResult<Message, void>> => {
    for (;;) {
      const message = unread.shift();
      if (message !== undefined) {
        if (unread.length === unreadMax - 1) call.resume();
        return { done: false, value: message };
      }
      if (isEnded) return { done: true, value: undefined };
      await new Promise<void>((resolve) => {
        onMessage = resolve;
      });
    }
  };
  const stream: ServerStream = {
    // A handler that stops listening may still have to answer: leaving the loop does nothing.
    messages: { [Symbol.asyncIterator]: () => ({ next }) },
    send: (message) =>
      new Promise((resolve, reject) => {
        const { signal } = call.context;
        if (signal.aborted) reject(signal.reason as Error);
        else if (call.send(message)) resolve();
        else onRoom.push(resolve);
      }),
  };
  handle(stream, call.context).then(
    () => call.end(),
    (error: unknown) => call.fail(error),
  );
  return {
    message: (message) => {
      unread.push(message as Message);
      if (unread.length >= unreadMax) call.pause();
      onMessage();
    },
    end: () => {
      isEnded = true;
      onMessage();
    },
    drained: tellRoom,
    gone: () => {
      isEnded = true;
      onMessage();
      tellRoom();
    },
  };
}
