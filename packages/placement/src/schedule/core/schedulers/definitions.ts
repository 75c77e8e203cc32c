/** Every type of scheduler. The HTTP routes, the stored configuration and `pd-ctl scheduler` all work from this list. */
import { balanceLeaderScheduler } from "./balance-leader.ts";
import { balanceRegionScheduler } from "./balance-region.ts";
import type { SchedulerDefinition } from "./definition.ts";
import { evictLeaderScheduler } from "./evict-leader.ts";
import { evictSlowStoreScheduler } from "./evict-slow-store.ts";
import { evictSlowTrendScheduler } from "./evict-slow-trend.ts";
import { evictStoppingStoreScheduler } from "./evict-stopping-store.ts";
import { grantHotRegionScheduler } from "./grant-hot-region.ts";
import { grantLeaderScheduler } from "./grant-leader.ts";
import { hotRegionScheduler } from "./hot-region.ts";
import { labelScheduler } from "./label.ts";
import { randomMergeScheduler } from "./random-merge.ts";
import { scatterRangeScheduler } from "./scatter-range.ts";
import { shuffleHotRegionScheduler } from "./shuffle-hot-region.ts";
import { shuffleLeaderScheduler } from "./shuffle-leader.ts";
import { shuffleRegionScheduler } from "./shuffle-region.ts";
import { splitBucketScheduler } from "./split-bucket.ts";

export const schedulerDefinitions: readonly SchedulerDefinition[] = [
  balanceLeaderScheduler,
  balanceRegionScheduler,
  hotRegionScheduler,
  evictLeaderScheduler,
  grantLeaderScheduler,
  evictSlowStoreScheduler,
  evictSlowTrendScheduler,
  evictStoppingStoreScheduler,
  grantHotRegionScheduler,
  shuffleHotRegionScheduler,
  splitBucketScheduler,
  labelScheduler,
  randomMergeScheduler,
  shuffleLeaderScheduler,
  shuffleRegionScheduler,
  scatterRangeScheduler,
];

/** Upstream PD's schedulers for witnesses (replicas without data), which Skein does not have. Adding one is refused with advice. */
export const witnessSchedulers = [
  { name: "balance-witness-scheduler", purpose: "balance witness" },
  { name: "transfer-witness-leader-scheduler", purpose: "transfer witness leader" },
];

export function definitionOfType(type: string): SchedulerDefinition | null {
  return schedulerDefinitions.find((each) => each.type === type) ?? null;
}

export function definitionNamed(name: string): SchedulerDefinition | null {
  return (
    schedulerDefinitions.find((each) => each.name === name || (each.instance !== undefined && name.startsWith(`${each.name}-`))) ?? null
  );
}
