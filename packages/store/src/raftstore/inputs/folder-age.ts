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

  /** Raises the age above both its current value and `known`. Durable when it resolves. */
  async raise(known = 0): Promise<void> {
    const next = Math.max(this.#now, known) + 1;
    await this.#engine.write([{ kind: "put", family: "local", key: folderAgeKey, value: new Encoder(8).varint(next).take() }], {
      sync: true,
    });
    this.#now = next;
  }
}
