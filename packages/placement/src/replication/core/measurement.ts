/** What the DR centre lacks. Leaders measure it, so the figures must outlive them: they matter most when the primary is gone. */

import { dr } from "@skein/kvproto";
import type { RegionId, StoreId } from "../../core/model.ts";
import { type DrState, isLossless } from "./state.ts";
import { countText } from "./words.ts";

export interface Shortfall {
  readonly entries: number;
  readonly bytes: number;
  readonly seconds: number;
  /** More may be missing than was measured. */
  readonly partial: boolean;
}

/** What the DR centre lacks. */
export interface RecoveryPoint extends Shortfall {
  readonly regions_behind: number;
  readonly regions_unmeasured: number;
  /** Set when the figures are not current. ISO 8601. */
  readonly measured_at?: string;
}

export interface Measurement {
  readonly drStores: readonly StoreId[];
  readonly total: RecoveryPoint;
  /** Furthest behind first. */
  readonly regions: readonly (Shortfall & { readonly id: RegionId })[];
  /** Set when `regions` are older than `total`. ISO 8601. */
  readonly regionsMeasuredAt?: string | undefined;
}

const regionsKeptMax = 1000;

export function measure({ phase, drStores }: DrState, reported: readonly dr.StoreLag[], regionCount: number): Measurement {
  const lags = isLossless(phase) ? [] : reported;
  const sum = shortfall(dr.sumOfLags(lags.flatMap((lag) => lag.total ?? [])));
  // A new leader may not know any region yet, but there is at least one.
  const unmeasured = isLossless(phase) ? 0 : Math.max(0, Math.max(1, regionCount) - measuredRegions(lags));
  const behind = lags.flatMap(({ regions }) => regions).sort((a, b) => b.bytes - a.bytes);
  return {
    drStores,
    total: {
      ...sum,
      partial: sum.partial || unmeasured > 0,
      regions_behind: lags.reduce((count, lag) => count + lag.regions_behind, 0),
      regions_unmeasured: unmeasured,
    },
    regions: behind.map((lag) => ({ id: lag.region_id, ...shortfall(lag) })),
  };
}

export function measuredRegions(lags: readonly dr.StoreLag[]): number {
  return lags.reduce((count, lag) => count + lag.regions_measured, 0);
}

/** The form in which a measurement is kept for later. Writes may follow it, so its figures are partial. */
export function dated({ drStores, total, regions }: Measurement, at: string): Measurement {
  return {
    drStores,
    total: { measured_at: at, ...total, partial: true },
    regions: regions.slice(0, regionsKeptMax).map((region) => ({ ...region, partial: true })),
  };
}

/** Figures that fall because leaders stopped counting do not replace earlier ones. */
export function bestOf(current: Measurement, kept: Measurement | null): Measurement {
  return kept !== null && current.total.partial && current.total.entries < kept.total.entries ? kept : current;
}

export function recoveryPointText(point: RecoveryPoint): string {
  const amount = `${countText(point.entries, "entry", "entries")}, ${point.bytes} bytes, ${point.seconds} s`;
  const unmeasured = point.regions_unmeasured === 0 ? "" : `; ${countText(point.regions_unmeasured, "region")} not measured`;
  const when = point.measured_at === undefined ? "" : ` (last measured ${point.measured_at})`;
  return `the DR centre lacks ${atLeast(point)}${amount} in ${countText(point.regions_behind, "region")}${unmeasured}${when}`;
}

export const atLeast = ({ partial }: Shortfall) => (partial ? "at least " : "");

function shortfall({ entries, bytes, age_ms, is_partial }: dr.Lag): Shortfall {
  return { entries, bytes, seconds: seconds(age_ms), partial: is_partial };
}

export const seconds = (ms: number) => Math.round(ms / 100) / 10;
