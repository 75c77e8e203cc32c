/** Two cluster-wide timestamps that only move forward: the minimum resolved timestamp and the external timestamp. */
import type { StoreId } from "../core/model.ts";
import { pdErrors } from "../errors.ts";
import type { TsoSource } from "../tso/tso-driver.ts";
import { u64Bytes, u64Of } from "./metadata.ts";
import type { PdServices } from "./services.ts";

interface Uses extends Pick<PdServices, "cluster" | "metadata"> {
  readonly tso: TsoSource;
}

const minResolvedKey = "raft/min_resolved_ts";
const externalKey = "external_timestamp";

export class Watermarks {
  readonly #pd: Uses;
  readonly #minResolved = new Map<StoreId, bigint>();
  #minResolvedTs = 0n;
  #settingExternal: Promise<unknown> = Promise.resolve();

  constructor(pd: Uses) {
    this.#pd = pd;
  }

  async load(): Promise<void> {
    this.#minResolvedTs = u64Of(minResolvedKey, await this.#pd.metadata.get(minResolvedKey));
  }

  clear(): void {
    this.#minResolved.clear();
    this.#minResolvedTs = 0n;
  }

  reportMinResolved(storeId: StoreId, ts: bigint): void {
    if (this.#pd.cluster.store(storeId) === null) throw pdErrors.storeNotFound([storeId]);
    const before = this.#minResolved.get(storeId) ?? 0n;
    if (ts > before) this.#minResolved.set(storeId, ts);
  }

  minResolvedOf(storeId: StoreId): bigint | null {
    return this.#pd.cluster.store(storeId) === null ? null : (this.#minResolved.get(storeId) ?? null);
  }

  /** The minimum over the stores that hold regions. It does not advance until all of them have reported. */
  minResolvedTs(): bigint {
    let least: bigint | null = null;
    for (const store of this.#pd.cluster.stores()) {
      if (store.meta.state === "tombstone" || store.regionCount === 0) continue;
      const own = this.#minResolved.get(store.meta.id);
      if (own === undefined) return this.#minResolvedTs;
      if (least === null || own < least) least = own;
    }
    return least !== null && least > this.#minResolvedTs ? least : this.#minResolvedTs;
  }

  /** A timestamp that clients set in order to read at a common time; initially 0. */
  async externalTimestamp(): Promise<bigint> {
    return u64Of(externalKey, await this.#pd.metadata.get(externalKey));
  }

  /** Only forward, and never beyond the time that timestamps have reached. */
  setExternalTimestamp(timestamp: bigint): Promise<void> {
    const result = this.#settingExternal.then(async () => {
      const now = this.#pd.tso.take(1);
      if (now === null) throw pdErrors.tsoTimeout([]);
      if (timestamp > (BigInt(now.physical) << 18n) + BigInt(now.logical))
        throw pdErrors.externalTimestamp(["should not be larger than global ts"]);
      if (timestamp <= (await this.externalTimestamp())) throw pdErrors.externalTimestamp(["should be larger than now"]);
      await this.#pd.metadata.put(externalKey, u64Bytes(timestamp));
    });
    this.#settingExternal = result.catch(() => {}); // the caller receives the error
    return result;
  }

  async saveMinResolved(): Promise<void> {
    const now = this.minResolvedTs();
    if (now === this.#minResolvedTs) return;
    await this.#pd.metadata.put(minResolvedKey, u64Bytes(now));
    this.#minResolvedTs = now;
  }
}
