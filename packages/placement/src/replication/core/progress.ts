/** How many regions have confirmed a state: exact for a prefix of the key space, estimated from a sample for the rest. */
import { compareBytes } from "@skein/base";
import type { ClusterView, RegionId, RegionView } from "../../core/model.ts";

export interface Progress {
  /** All regions before this key have confirmed. They are not checked again, because splits and merges keep what they confirmed. */
  readonly key: Uint8Array;
  readonly confirmed: number;
  /** 1 only when every region was checked. */
  readonly fraction: number;
  /** Some regions that have not confirmed yet. */
  readonly waitingFor: readonly RegionId[];
}

const noKey = new Uint8Array();
export const noProgress: Progress = { key: noKey, confirmed: 0, fraction: 0, waitingFor: [] };

const batchesMax = 20;
const examplesMax = 5;

/** Continues from `before`, for a limited number of regions. */
export function advanceProgress(
  before: Progress,
  cluster: Pick<ClusterView, "scanRegions" | "regionCount">,
  stateId: number,
  sampleSize = 512,
): Progress {
  if (before.fraction === 1) return before;
  const hasConfirmed = (region: RegionView) => region.replicationStateId === stateId && region.replicationState === "integrityOverLabel";
  let { key, confirmed } = before;
  let sample = cluster.scanRegions(key, noKey, sampleSize);
  for (let batch = 0; batch < batchesMax; batch++) {
    const confirmedBefore = confirmed;
    for (const region of sample) {
      if (compareBytes(region.meta.startKey, key) > 0 || !hasConfirmed(region)) break;
      key = region.meta.endKey;
      confirmed++;
      if (key.length === 0) return { key, confirmed, fraction: 1, waitingFor: [] };
    }
    if (confirmed === confirmedBefore) break;
    sample = cluster.scanRegions(key, noKey, sampleSize);
  }
  const waiting = sample.filter((region) => !hasConfirmed(region));
  const good = sample.length - waiting.length;
  const sampled = Math.max(sample.length, good + 1);
  const unchecked = Math.max(cluster.regionCount - confirmed, sampled);
  const fraction = (confirmed + (unchecked * good) / sampled) / (confirmed + unchecked);
  return { key, confirmed, fraction, waitingFor: waiting.slice(0, examplesMax).map(({ meta }) => meta.id) };
}
