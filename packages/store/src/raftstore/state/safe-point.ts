/** The timestamp up to which versions were, or are being, removed from some region of this store (SPEC S12). */
import type { Engine, EngineWrite } from "../../engine/engine.ts";
import { decodeSafePoint, encodeSafePoint, safePointKey } from "../core/codec.ts";

export class SafePoint {
  readonly #engine: Engine;
  readonly #listeners: ((safePoint: bigint) => void)[] = [];
  #value = 0n;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  get value(): bigint {
    return this.#value;
  }

  listen(listener: (safePoint: bigint) => void): void {
    this.#listeners.push(listener);
    if (this.#value > 0n) listener(this.#value);
  }

  load(): void {
    const bytes = this.#engine.get("local", safePointKey);
    if (bytes !== null) this.raise(decodeSafePoint(bytes));
  }

  /** Takes effect in memory at once. Returns the write that stores it. */
  raise(safePoint: bigint): EngineWrite {
    if (safePoint > this.#value) {
      this.#value = safePoint;
      for (const listener of this.#listeners) listener(safePoint);
    }
    return { kind: "put", family: "local", key: safePointKey, value: encodeSafePoint(this.#value) };
  }
}
