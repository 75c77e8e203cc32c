/**
 * Stores that an unsafe recovery gave up. Among themselves they may still be a quorum of the old membership, and their leader would
 * overwrite the recovered log, so nothing is exchanged with them ever again.
 */
import type { Engine } from "../../engine/engine.ts";
import { removedStoresKey } from "../core/codec.ts";

export class RemovedStores {
  readonly #engine: Engine;
  readonly #ids: Set<number>;

  constructor(engine: Engine) {
    this.#engine = engine;
    const saved = engine.get("local", removedStoresKey);
    this.#ids = new Set(saved === null ? [] : new TextDecoder().decode(saved).split(",").map(Number));
  }

  has(storeId: number): boolean {
    return this.#ids.has(storeId);
  }

  async add(storeIds: readonly number[]): Promise<void> {
    if (storeIds.every((id) => this.#ids.has(id))) return;
    for (const id of storeIds) this.#ids.add(id);
    const value = new TextEncoder().encode([...this.#ids].join(","));
    await this.#engine.write([{ kind: "put", family: "local", key: removedStoresKey, value }], { sync: true });
  }
}
