/** Whether a leader of every key has reported to this placement driver. Until then it does not know where all voters are. */
import { compareBytes } from "@skein/base";
import type { ClusterView, StoreId } from "../../core/model.ts";
import type { Facts } from "./facts.ts";

/** An election and a region heartbeat. */
const overdueMs = 70_000;
const batchRegions = 256;
const batchesMax = 40;
const noKey = new Uint8Array();

export class Coverage {
  state: Facts["coverage"] = "partial";
  /** All keys before this one were reported. */
  #key: Uint8Array = noKey;
  #upStores: string | null = null;
  #waitingSinceMs = 0;

  advance(cluster: Pick<ClusterView, "scanRegions">, upStores: readonly StoreId[], nowMs: number): void {
    if (this.state === "complete") return;
    const before = this.#key;
    const isComplete = this.#scan(cluster);
    // A store that has just returned may bring the missing majority.
    if (this.#key !== before || upStores.join() !== this.#upStores) this.#waitingSinceMs = nowMs;
    this.#upStores = upStores.join();
    if (isComplete) this.state = "complete";
    else this.state = nowMs - this.#waitingSinceMs >= overdueMs ? "overdue" : "partial";
  }

  #scan(cluster: Pick<ClusterView, "scanRegions">): boolean {
    for (let batch = 0; batch < batchesMax; batch++)
      for (const { meta, leaderPeerId } of cluster.scanRegions(this.#key, noKey, batchRegions)) {
        if (leaderPeerId === 0 || compareBytes(meta.startKey, this.#key) > 0) return false;
        if (meta.endKey.length === 0) return true;
        this.#key = meta.endKey;
      }
    return false;
  }
}
