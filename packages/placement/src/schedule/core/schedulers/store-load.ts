/** Which stores are the most loaded, and whether moving a peer between two of them brings them closer. */
import type { StoreView } from "../../../core/model.ts";
import { formulaOf, type ScheduleContext } from "../context.ts";
import { regionScore, sizeScore } from "../store-facts.ts";

const mib = 1024 ** 2;

/** How far a store's free space may be off: logs, compactions and other programs change it between heartbeats. */
const spaceNoiseMib = 1024;

/** A region counts as at least 1 MiB, so that the unmeasured regions of a new cluster are balanced by count. */
function counted(store: StoreView): StoreView {
  return store.regionSize >= store.regionCount ? store : { ...store, regionSize: store.regionCount };
}

export function scoreOf(context: ScheduleContext, store: StoreView, deltaMib: number): number {
  return regionScore(counted(store), formulaOf(context), deltaMib);
}

/** A store and the size that it would gain, or lose if negative. */
interface ChangedStore {
  readonly store: StoreView;
  readonly deltaMib: number;
}

/**
 * Whether the source would still be the more loaded one. Where space is scarce, a few KiB of it outweigh any size. So free space decides
 * only beyond its noise, and size decides within half of that. In between nothing moves, which keeps one rule from undoing the other.
 */
export function staysMoreLoaded(context: ScheduleContext, source: ChangedStore, target: ChangedStore): boolean {
  const formula = formulaOf(context);
  const score = ({ store, deltaMib }: ChangedStore, errorMib: number) =>
    scoreOf(context, withMoreSpace(store, errorMib - deltaMib), deltaMib);
  const holdsWith = (errorMib: number) => score(source, errorMib) > score(target, -errorMib);
  const size = ({ store, deltaMib }: ChangedStore) => sizeScore(counted(store), formula, deltaMib);
  return holdsWith(spaceNoiseMib) || (holdsWith(-spaceNoiseMib / 2) && size(source) > size(target));
}

function withMoreSpace(store: StoreView, moreMib: number): StoreView {
  const { stats } = store;
  if (stats === null) return store;
  // An entirely free disk is scored by size alone, however small it is.
  return { ...store, stats: { ...stats, available: Math.min(stats.available + moreMib * mib, stats.capacity - 1) } };
}
