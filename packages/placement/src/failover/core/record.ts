/** The durable record of the latest promotion, rejoin or demotion. Every step can be repeated, so a new leader resumes from it. */

import type { StoreId } from "../../core/model.ts";
import type { Measurement } from "../../replication/core/measurement.ts";
import type { BundleInput } from "../../rules/core/rule.ts";
import type { DrAutoSyncConfig } from "../../server/config/core/items.ts";

export const recordKey = "failover/latest";
/** The `Evidence` that a member had when it became a cluster of its own. */
export const evidenceKey = "failover/evidence";

export const steps = {
  promote: ["fence", "majority", "recover", "one-centre-rules", "leaders"],
  rejoin: ["two-centre-rules", "dr-auto-sync"],
  demote: ["two-centre-rules", "dr-auto-sync"],
} as const;
export type Action = keyof typeof steps;
export type Step = (typeof steps)[Action][number];

export interface FailoverRequest {
  readonly centre: string;
  /** Promotion: stores outside the lost centre that are lost too. */
  readonly alsoFailed: readonly StoreId[];
  /** Rejoin: the centre returns as the primary. */
  readonly asPrimary: boolean;
}

/** The settings of a cluster in two centres. */
export interface Layout {
  readonly config: DrAutoSyncConfig;
  /** Null while placement rules are off. */
  readonly bundles: readonly BundleInput[] | null;
}

/** The last known replication state. Times are ISO 8601. */
export interface Evidence {
  readonly primary: string;
  readonly state: string;
  readonly since: string;
  readonly isConsistent: boolean;
  readonly lag?: Measurement | null;
  /** Null when the placement driver kept its quorum, so that the state is certainly the latest. */
  readonly cutOff: { readonly lastContact: string; readonly syncUntil: string | null } | null;
  /** It says nothing about what the other centre did after this time. */
  readonly takenAtMs: number;
}

export interface FailoverRecord extends FailoverRequest {
  readonly action: Action;
  readonly startedMs: number;
  readonly stepsDone: number;
  readonly error: string | null;
  readonly evidence: Evidence;
  /** What a promotion replaced, or what the other actions install. Null until a leader has seen the record. */
  readonly layout: Layout | null;
}

export function newRecord(action: Action, request: FailoverRequest, evidence: Evidence, nowMs: number): FailoverRecord {
  return { ...request, action, startedMs: nowMs, stepsDone: 0, error: null, evidence, layout: null };
}

export function nextStep(record: FailoverRecord): Step | null {
  return steps[record.action][record.stepsDone] ?? null;
}

export function stateOf(record: FailoverRecord): "running" | "failed" | "finished" {
  if (record.error !== null) return "failed";
  return nextStep(record) === null ? "finished" : "running";
}

interface Recovery {
  readonly state: string;
  readonly startedMs: number;
  readonly failedStores: readonly StoreId[];
}

/** The lost stores that no finished recovery before this promotion removed. If there are none, all of them, since a recovery needs some. */
export function storesToRemove(lost: readonly StoreId[], recoveries: readonly Recovery[], promotedAtMs: number): readonly StoreId[] {
  const earlier = recoveries.filter(({ state, startedMs }) => state === "finished" && startedMs < promotedAtMs);
  const left = lost.filter((id) => !earlier.some(({ failedStores }) => failedStores.includes(id)));
  return left.length > 0 ? left : lost;
}
