/** The contract of the transport between stores; run over TCP and in simulations. */
import { expect, test } from "vitest";
import type { Envelope } from "../raftstore/core/codec.ts";
import type { StoreTransport, TransportHandlers } from "../raftstore/transport/transport.ts";

export interface TransportBench extends AsyncDisposable {
  /** Starts a store's transport. Omitted handlers do nothing. */
  start(storeId: number, handlers?: Partial<TransportHandlers>): Promise<StoreTransport>;
  /** Waits for the work; lets simulated time pass. */
  complete<T>(work: Promise<T>): Promise<T>;
}

const messageTo = (storeId: number, index: number, data: Uint8Array): Envelope => ({
  regionId: 5,
  from: { id: 11, storeId: 1 },
  to: { id: 12, storeId },
  epoch: { confVer: 3, version: 4 },
  content: {
    kind: "raft",
    term: 5,
    sleep: false,
    body: { kind: "append", prevIndex: index - 1, prevTerm: 5, commit: 4, entries: [{ index, term: 5, kind: "normal", data }] },
  },
});

async function* chunksOf(...parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}
const forever = () => new AbortController().signal;

export function transportContract(open: () => Promise<TransportBench>): void {
  test("a message is as it was when it was sent, and comes to the store that it is for", async () => {
    await using bench = await open();
    const got: Envelope[] = [];
    const all = Promise.withResolvers<void>();
    await bench.start(2, { onMessage: (message) => void (got.push(message) === 20 && all.resolve()) });
    await bench.start(3, { onMessage: () => all.reject(new Error("it is not for this store")) });
    const one = await bench.start(1);
    const data = Buffer.alloc(3);
    for (let index = 1; index <= 20; index++) {
      data.fill(index);
      one.send(messageTo(2, index, data));
    }
    one.flush();
    data.fill(0);
    await bench.complete(all.promise);
    const sorted = got.map(({ content }) => (content.kind === "raft" && content.body.kind === "append" ? content.body.prevIndex + 1 : 0));
    expect(sorted.sort((a, b) => a - b)).toEqual(Array.from({ length: 20 }, (_, at) => at + 1));
    for (const message of got) {
      const { content } = message;
      const index = content.kind === "raft" && content.body.kind === "append" ? content.body.prevIndex + 1 : 0;
      expect(message).toEqual(messageTo(2, index, new Uint8Array(3).fill(index)));
    }
  });

  test("a snapshot is taken whole before its sender gets the acknowledgement", async () => {
    await using bench = await open();
    const taken: string[] = [];
    await bench.start(2, {
      onSnapshot: async (header, chunks) => {
        let text = Buffer.from(header).toString();
        for await (const chunk of chunks) text += ` ${Buffer.from(chunk).toString()}`;
        await Promise.resolve();
        taken.push(text);
      },
    });
    const one = await bench.start(1);
    await bench.complete(one.sendSnapshot(2, Buffer.from("head"), chunksOf(Buffer.from("a"), Buffer.from("b")), forever()));
    expect(taken).toEqual(["head a b"]);
  });

  test("a refused, interrupted or undeliverable snapshot is reported to its sender", async () => {
    await using bench = await open();
    const read = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const _ of chunks);
    };
    const broken: unknown[] = [];
    await bench.start(2, {
      onSnapshot: async (header, chunks) => {
        await read(chunks).catch((error: unknown) => {
          broken.push(error);
          throw error;
        });
        if (Buffer.from(header).toString() === "refuse") throw new Error("no room");
      },
    });
    const one = await bench.start(1);
    const failing = async function* () {
      yield Buffer.from("a");
      throw new Error("its disk failed");
    };
    await expect(bench.complete(one.sendSnapshot(2, Buffer.from("refuse"), chunksOf(Buffer.from("a")), forever()))).rejects.toThrow();
    await expect(bench.complete(one.sendSnapshot(2, Buffer.from("head"), failing(), forever()))).rejects.toThrow();
    await expect(bench.complete(one.sendSnapshot(9, Buffer.from("head"), chunksOf(), forever()))).rejects.toThrow();
    const stopped = new AbortController();
    const stopping = async function* () {
      yield Buffer.from("a");
      stopped.abort(new Error("the store is closing"));
      yield Buffer.from("b");
    };
    await expect(bench.complete(one.sendSnapshot(2, Buffer.from("head"), stopping(), stopped.signal))).rejects.toThrow();
  });
}
