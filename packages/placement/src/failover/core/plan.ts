/** The texts shown before confirmation and while the plan runs. */

import type { StoreId } from "../../core/model.ts";
import { recoveryPointText } from "../../replication/core/measurement.ts";
import type { Centres } from "../../replication/core/state.ts";
import { storesText } from "../../replication/core/words.ts";
import { failoverErrors } from "../errors.ts";
import { type Evidence, type FailoverRecord, type FailoverRequest, type Step, type stateOf, steps } from "./record.ts";

export interface Plan {
  /** `running` and `finished`: the same request was confirmed earlier. */
  readonly state: "new" | "running" | "finished";
  readonly other_centre: string;
  readonly findings: readonly string[];
  readonly steps: readonly string[];
}

/** `GET /pd/api/v1/dr/failover` */
export interface FailoverStatus {
  readonly action: string;
  readonly centre: string;
  readonly state: ReturnType<typeof stateOf>;
  readonly started: string;
  readonly steps: readonly string[];
  readonly steps_done: number;
  readonly error: string | null;
  readonly findings: readonly string[];
  readonly warnings: readonly string[];
}

export interface StoreAddress {
  readonly id: StoreId;
  readonly address: string;
  /** The value of the label that separates the centres. */
  readonly centre: string;
}

export const storeName = ({ id, address }: StoreAddress) => `store ${id} (${address})`;

export function otherCentre({ primary, dr }: Omit<Centres, "labelKey">, centre: string): string {
  if (centre !== primary && centre !== dr)
    throw failoverErrors.refused([`there is no centre "${centre}": the primary is "${primary}" and the DR centre is "${dr}"`]);
  return centre === primary ? dr : primary;
}

export interface Sides {
  readonly lost: readonly StoreAddress[];
  readonly surviving: readonly StoreAddress[];
}

export function sidesOf(stores: readonly StoreAddress[], lostCentre: string, { centre, alsoFailed }: FailoverRequest): Sides {
  const isLost = (store: StoreAddress) => store.centre === lostCentre || alsoFailed.includes(store.id);
  const surviving = stores.filter((store) => !isLost(store));
  if (!surviving.some((store) => store.centre === centre)) throw failoverErrors.refused([`no store would be left in ${centre}`]);
  return { lost: stores.filter(isLost), surviving };
}

/** Drops the lost centre's stores from `alsoFailed`: they go anyway, and say nothing about the surviving copy. Refuses unknown ids. */
export function withOwnFailures(
  stores: readonly Omit<StoreAddress, "address">[],
  lostCentre: string,
  request: FailoverRequest,
): FailoverRequest {
  const centres = new Map(stores.map(({ id, centre }) => [id, centre]));
  const unknown = request.alsoFailed.filter((id) => !centres.has(id));
  if (unknown.length > 0) throw failoverErrors.refused([`--also-failed: the cluster has no ${storesText(unknown)}`]);
  return { ...request, alsoFailed: request.alsoFailed.filter((id) => centres.get(id) !== lostCentre) };
}

export function promotionPlan(record: FailoverRecord, other: string, { lost, surviving }: Sides): Plan {
  const list = (stores: readonly StoreAddress[]) => stores.map(storeName).join(", ") || "none";
  return {
    state: "new",
    other_centre: other,
    findings: [`Surviving: ${list(surviving)}`, `To remove for good: ${list(lost)}`, ...dataFindings(record, other)],
    steps: stepTexts(record, other),
  };
}

export function stepTexts({ action, centre, layout }: FailoverRecord, other: string): string[] {
  const texts: Record<Step, string> = {
    fence: `Check that the stores in ${other} stay silent`,
    majority: "Switch replication-mode to majority",
    recover: `Remove the lost stores and recover their regions in ${centre} (unsafe recovery)`,
    "one-centre-rules": `Place all replicas in ${centre}; keep the current rules for dr rejoin`,
    leaders: "Wait until every region has a leader",
    "two-centre-rules": "Replace the placement rules",
    "dr-auto-sync": `Set dr-auto-sync with primary ${layout?.config.primary} and DR centre ${layout?.config.dr}`,
  };
  return steps[action].map((step) => texts[step]);
}

/** What the surviving centre can prove about its data. */
export function dataFindings(record: FailoverRecord, other: string): string[] {
  const { state, since, cutOff } = record.evidence;
  return [
    `Last known state: ${state} since ${since}${cutOff === null ? "" : `; last contact ${cutOff.lastContact}`}`,
    `Data: ${verdict(record, other)}`,
    ...lagFindings(record),
  ];
}

export function lagFindings({ centre, evidence: { lag, primary } }: FailoverRecord): string[] {
  return lag && centre !== primary ? [`Recovery point: ${recoveryPointText(lag.total)}`] : [];
}

function verdict({ centre, alsoFailed, evidence }: FailoverRecord, other: string): string {
  const { state, since, cutOff } = evidence;
  const isLossless = state === "sync" || state === "async_wait";
  if (alsoFailed.length > 0) return `NOT PROVEN. Writes and whole key ranges may be lost with ${storesText(alsoFailed)}.`;
  if (isLossless && cutOff === null) return `COMPLETE. ${centre} has every acknowledged write.`;
  if (centre === evidence.primary) return `COMPLETE IF ${centre}, the primary, held a majority of the voters of every region.`;
  if (isLossless)
    return (
      `COMPLETE IF ${other} stopped before ${cutOff?.syncUntil}. ` +
      "If it ran longer, writes that it acknowledged after that time may be lost. " +
      `This assumes that nobody changed its replication settings after ${cutOff?.lastContact}.`
    );
  const caveat = cutOff === null ? "" : ` If its stores began to catch up after ${cutOff.lastContact}, the copy may be inconsistent.`;
  if (state === "async" && evidence.isConsistent)
    return `INCOMPLETE. ${centre} has a consistent copy as of ${since}. Later writes are lost.${caveat}`;
  return (
    "INCOMPLETE AND POSSIBLY INCONSISTENT. Regions may be at different points in time, so transactions may be partly applied. " +
    `Unless its stores are already removed, repair ${other} instead if you can.`
  );
}

/** Old evidence is void once the other centre has been heard from again. */
export function isCurrent(evidence: Evidence, lastHeardMs: number): boolean {
  // A lost leader recorded heartbeats by its own clock, and until shortly after its last DR_STATE arrived.
  const byLostLeaderMs = evidence.cutOff === null ? 0 : Date.parse(evidence.cutOff.lastContact) + 5000;
  return lastHeardMs <= Math.max(evidence.takenAtMs, byLostLeaderMs);
}
