/** A transport that drops the traffic with some stores, as if the link to them were cut. */
import type { StoreTransport } from "./transport.ts";

export function pausableTransport(transport: StoreTransport, isPaused: (storeId: number) => boolean): StoreTransport {
  return {
    start: (handlers, identity) =>
      transport.start(
        {
          ...handlers,
          onMessage: (envelope) => {
            if (!isPaused(envelope.from.storeId)) handlers.onMessage(envelope);
          },
        },
        identity,
      ),
    send: (envelope) => {
      if (!isPaused(envelope.to.storeId)) transport.send(envelope);
    },
    flush: () => transport.flush(),
    sendSnapshot: (storeId, ...snapshot) =>
      isPaused(storeId)
        ? Promise.reject(new Error(`replication to store ${storeId} is paused`))
        : transport.sendSnapshot(storeId, ...snapshot),
    [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
  };
}
