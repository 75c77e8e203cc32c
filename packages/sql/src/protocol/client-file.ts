import type { ByteString } from "@skein/mysql";
import type { PacketStream } from "./packet-stream.ts";

/** The file of a LOAD DATA LOCAL statement. The client sends all of it, then an empty packet, before it reads the answer. */
export class ClientFile {
  readonly #stream: PacketStream;
  readonly #timeoutMs: number;
  #hasEnded = false;
  #reading: Promise<unknown> = Promise.resolve();

  constructor(stream: PacketStream, name: ByteString, timeoutMs: number) {
    this.#stream = stream;
    this.#timeoutMs = timeoutMs;
    stream.write(`\xfb${name}`);
    stream.flush();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for (let piece = await this.#next(); piece !== null; piece = await this.#next()) yield piece;
  }

  /** What a failed statement left unread must not be taken for commands. */
  async skipRest(): Promise<void> {
    while (!this.#hasEnded) await this.#next();
  }

  /** One read at a time, even if the statement failed while it was reading ahead. */
  #next(): Promise<Uint8Array | null> {
    const next = this.#reading.then(async () => {
      if (this.#hasEnded) return null;
      const piece = await this.#stream.read(this.#timeoutMs);
      this.#hasEnded = piece.length === 0;
      return this.#hasEnded ? null : piece;
    });
    this.#reading = next;
    return next;
  }
}
