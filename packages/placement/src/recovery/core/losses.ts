/** The losses of a recovery, as stored and printed in a dry run and a manifest. */

import type { RegionId, RegionView, StoreId } from "../../core/model.ts";
import type { Measurement } from "../../replication/core/measurement.ts";
import { byStart, gapsOf, holdsAllTables, holdsSqlMeta, type KeyRange, overlapsAny, type TableSpan, tablesOf } from "./key-ranges.ts";
import { storeForGap } from "./planner.ts";
import { ownPeer, type Survey, type SurvivingRegion } from "./survey.ts";

interface AffectedRange {
  readonly start_key: string;
  readonly end_key: string;
  readonly tables: TableSpan | null;
  /** Where the range is served afterwards. */
  readonly store_id: StoreId;
}

/** Continues from a surviving replica; writes that only failed stores had are lost. */
export interface RewoundRange extends AffectedRange {
  readonly outcome: "may lose writes";
  readonly region_id: RegionId;
  readonly is_learner: boolean;
  readonly last_index: number;
  /** Entries of the survivor that it did not know to be committed. They take effect. */
  readonly unconfirmed_entries: number;
  /** A lower bound, from the old leader's last heartbeat; null when unknown. Never 0: writes may have followed that heartbeat. */
  readonly missing_entries: number | null;
  /** If the survivor is in the DR centre: a lower bound of what that centre lacked. */
  readonly dr_lag?: { readonly entries: number; readonly bytes: number; readonly measured_at: string | null };
}

/** No replica is left; an empty region takes its place. */
export interface LostRange extends AffectedRange {
  readonly outcome: "lost";
  /** The id of the empty region; null in a dry run. */
  readonly region_id: RegionId | null;
  readonly former_region_ids: readonly RegionId[];
  /** From the last heartbeats; null when a former region's size is unknown. */
  readonly approximate_bytes: number | null;
  readonly approximate_keys: number | null;
}

export type Loss = RewoundRange | LostRange;

/** The regions in a range, as their leaders last reported them. */
export type LastKnown = (range: KeyRange) => readonly RegionView[];

/** How far a store lagged in these regions; null if unknown. */
export type DrLag = (storeId: StoreId, regionIds: readonly RegionId[]) => NonNullable<RewoundRange["dr_lag"]> | null;

export function drLagIn(measurement: Measurement | null): DrLag {
  const byId = new Map(measurement?.regions.map((lag) => [lag.id, lag]));
  const measuredAt = measurement?.regionsMeasuredAt ?? measurement?.total.measured_at ?? null;
  return (storeId, regionIds) => {
    const lags = measurement?.drStores.includes(storeId) ? [...new Set(regionIds)].flatMap((id) => byId.get(id) ?? []) : [];
    const sum = (of: "entries" | "bytes") => lags.reduce((total, lag) => total + lag[of], 0);
    return lags.length === 0 ? null : { entries: sum("entries"), bytes: sum("bytes"), measured_at: measuredAt };
  };
}

export const rangeOf = (loss: Loss): KeyRange => ({ start: loss.start_key, end: loss.end_key });

/** In key order. */
export function expectedLosses(survey: Survey, lastKnown: LastKnown, drLag = drLagIn(null)): Loss[] {
  return [
    ...survey.regions.filter(({ hasQuorum }) => !hasQuorum).map((region) => rewoundRange(region, lastKnown, drLag)),
    ...expectedGaps(survey, lastKnown),
  ].sort((a, b) => byStart(rangeOf(a), rangeOf(b)));
}

export function expectedGaps(survey: Survey, lastKnown: LastKnown): LostRange[] {
  return survey.gaps.map((gap) => lostRange(gap, storeForGap(survey, gap), lastKnown));
}

export function rewoundRange(region: SurvivingRegion, lastKnown: LastKnown, drLag: DrLag): RewoundRange {
  const { best } = region;
  const known = lastKnown(region);
  // The survivor also lacks the writes to regions that were split off without it.
  const lag = drLag(best.storeId, [best.regionId, ...known.map(({ meta }) => meta.id)]);
  const committed = known.find(({ meta }) => meta.id === best.regionId)?.committedIndex ?? 0;
  return {
    outcome: "may lose writes",
    region_id: best.regionId,
    start_key: region.start,
    end_key: region.end,
    tables: tablesOf(region),
    store_id: best.storeId,
    is_learner: ownPeer(best)?.role === "learner",
    last_index: best.lastIndex,
    unconfirmed_entries: best.lastIndex - best.commit,
    missing_entries: committed > best.lastIndex ? committed - best.lastIndex : null,
    ...(lag === null ? {} : { dr_lag: lag }),
  };
}

export function lostRange(gap: KeyRange, storeId: StoreId, lastKnown: LastKnown): LostRange {
  const former = lastKnown(gap);
  const isMeasured = former.length > 0 && former.every(({ approximateSize }) => approximateSize > 0);
  const sum = (of: (region: RegionView) => number) => (isMeasured ? former.reduce((total, region) => total + of(region), 0) : null);
  return {
    outcome: "lost",
    region_id: null,
    start_key: gap.start,
    end_key: gap.end,
    tables: tablesOf(gap),
    store_id: storeId,
    former_region_ids: former.map(({ meta }) => meta.id),
    approximate_bytes: sum(({ approximateSize }) => approximateSize * 2 ** 20),
    approximate_keys: sum(({ approximateKeys }) => approximateKeys),
  };
}

/** The input of a plan's hash. It omits the store of an empty region, which follows a healthy neighbour and may change. */
export function decisionOf(loss: Loss): string {
  return `${loss.start_key}-${loss.end_key} ${loss.outcome === "lost" ? "lost" : `${loss.region_id}@${loss.store_id}`}`;
}

/**
 * Figures come from the earliest entry of a range, because a later placement driver never heard from the failed stores. An empty region
 * that had to be ordered again has the id of the last order.
 */
export function manifestOf(expected: readonly Loss[], recorded: readonly Loss[]): Loss[] {
  const earliest = new Map([...expected, ...recorded].reverse().map((loss) => [decisionOf(loss), loss]));
  return [...new Map(recorded.map((loss) => [decisionOf(loss), loss]))].map(([decision, last]) => {
    const first = earliest.get(decision) ?? last;
    return first.outcome === "lost" ? { ...first, region_id: last.region_id, store_id: last.store_id } : first;
  });
}

/** The first loss that is worse than what the operator approved. `approved` is in key order. */
export function beyondPlan(approved: readonly Loss[], losses: readonly Loss[]): Loss | undefined {
  const untouched = gapsOf(approved.map(rangeOf));
  const kept = gapsOf(approved.filter(({ outcome }) => outcome === "lost").map(rangeOf));
  return losses.find((loss) => overlapsAny(loss.outcome === "lost" ? kept : untouched, rangeOf(loss)));
}

export function idList(ids: Iterable<number>): string {
  return [...new Set(ids)].sort((a, b) => a - b).join(", ");
}

export function tablesText({ first, last }: TableSpan): string {
  if (first === null) return `up to ${last}`;
  if (last === null) return `${first} and above`;
  return first === last ? `${first}` : `${first} to ${last}`;
}

export function isInSummary(loss: Loss): boolean {
  return loss.outcome === "lost" || loss.tables !== null || holdsSqlMeta(rangeOf(loss));
}

/** The details of the last stage. */
export function lossSummary(losses: readonly Loss[]): string[] {
  const spans = losses.flatMap(({ tables }) => tables ?? []);
  const wider = new Set(spans.filter(({ first, last }) => first !== last).map(tablesText));
  const regionIds = (test: (loss: Loss) => boolean) => idList(losses.filter(test).flatMap(({ region_id }) => region_id ?? []));
  const lines = {
    "Affected table ids": idList(spans.flatMap(({ first }) => first ?? [])),
    "Affected meta regions": regionIds((loss) => holdsSqlMeta(rangeOf(loss))),
    "Affected regions also span table ids": losses.map(rangeOf).some(holdsAllTables) ? "all" : [...wider].join(", "),
  };
  const created = regionIds(({ outcome }) => outcome === "lost");
  return [
    ...Object.entries(lines).flatMap(([title, ids]) => (ids === "" ? [] : `${title}: ${ids}`)),
    created === "" ? "No newly created empty regions" : `Newly created empty regions: ${created}`,
  ];
}
