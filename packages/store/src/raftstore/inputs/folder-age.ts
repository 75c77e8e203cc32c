/**
 * How old a data folder is, as a number that only grows: raised with each start of its store and each heartbeat interval, in the folder
 * first, and then reported to the placement driver. A folder with a smaller number than that is a copy that was made before, and lacks
 * what the store promised and acknowledged since.
 */
import type { Engine } from "../../engine/engine.ts";
import { Decoder, Encoder } from "../../raftlog/core/encoder.ts";
import { folderAgeKey } from "../core/codec.ts";

export class FolderAge {
  readonly #engine: Engine;
  #now: number;

  constructor(engine: Engine) {
    this.#engine = engine;
    const bytes = engine.get("local", folderAgeKey);
    this.#now = bytes === null ? 0 : new Decoder(bytes).varint();
  }

  /** Returns 0 if it was never raised. */
  get now(): number {
    return this.#now;
  }

  /** For a running store: one above the reported age, so that it is never further ahead. Durable when it resolves. */
  async grow(reported: number): Promise<void> {
    if (this.#now <= reported) await this.#set(reported + 1);
  }

  /** For a store that starts: above any age that a frozen predecessor may still report. Durable when it resolves. */
  async overtake(reported: number): Promise<void> {
    await this.#set(Math.max(this.#now + 1, reported + 2));
  }

  async #set(next: number): Promise<void> {
    await this.#engine.write([{ kind: "put", family: "local", key: folderAgeKey, value: new Encoder(8).varint(next).take() }], {
      sync: true,
    });
    this.#now = next;
  }
}
