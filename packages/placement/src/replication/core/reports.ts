/** The JSON documents that describe DR Auto-Sync: the standard status, the detailed status, and the `DR_STATE` file. */

import { storeTimeoutMs } from "./contacts.ts";
import { type Failure, failures, outlook, warnings } from "./explain.ts";
import { type Centre, canCommitInBoth, type Facts, isNotDown, type StoreFacts, storeIds } from "./facts.ts";
import { type Measurement, type RecoveryPoint, seconds } from "./measurement.ts";
import type { Progress } from "./progress.ts";
import { type DrState, isLossless, pausedStores, type StateName, stateName } from "./state.ts";

/** Everything that is known at one moment. */
export interface Situation {
  readonly state: DrState;
  readonly facts: Facts;
  readonly progress: Progress;
  readonly regionCount: number;
  readonly lag: Measurement;
}

interface Summary {
  readonly state: StateName;
  readonly state_id: number;
  readonly since: string;
  readonly label_key: string;
  readonly primary: string;
  readonly dr: string;
  readonly acid_consistent: boolean;
  readonly recovery_point: RecoveryPoint;
}

/** `GET /pd/api/v1/dr/status` */
export interface DrStatus extends Summary {
  readonly reason: string;
  readonly next: string;
  readonly warnings: readonly string[];
  readonly stores: readonly {
    readonly id: number;
    readonly centre: Centre | null;
    readonly health: StoreFacts["health"];
    readonly silent_seconds: number;
    readonly state_id: number;
    readonly paused: boolean;
  }[];
  readonly failures: readonly Failure[];
  readonly regions: Measurement["regions"];
}

/** `DR_STATE` in the data directory of each member. Times are ISO 8601, by the leader's clock. */
export interface DrStateFile extends Summary {
  readonly available_stores?: readonly number[];
  readonly recover_start?: string;
  readonly primary_stores: readonly number[];
  readonly dr_stores: readonly number[];
  /** When the leader wrote this. */
  readonly last_contact: string;
  /** In `sync` and `async_wait`: no failure can lead to `async` before this time. A change of configuration or rules can. */
  readonly sync_until?: string;
}

/** `GET /pd/api/v1/replication_mode/status` */
export function standardStatus({ state, progress, regionCount }: Situation): unknown {
  if (state.phase === "majority") return { mode: "majority", "dr-auto-sync": { label_key: "", state: "", acid_consistent: false } };
  const recovery = {
    recover_step: state.phase,
    total_regions: regionCount,
    synced_regions: progress.confirmed,
    recover_progress: progress.fraction,
  };
  return {
    mode: "dr-auto-sync",
    "dr-auto-sync": {
      label_key: state.centres.labelKey,
      "label-key": state.centres.labelKey,
      state: stateName(state.phase),
      state_id: state.id,
      acid_consistent: state.isConsistent,
      ...(stateName(state.phase) === "sync_recover" ? recovery : {}),
    },
  };
}

export function drStatus(situation: Situation): DrStatus {
  const { state, facts, progress, lag } = situation;
  const paused = pausedStores(
    state,
    storeIds(facts, () => true),
  );
  return {
    ...summary(situation),
    reason: state.reason,
    next: outlook(state, facts, progress),
    warnings: state.phase === "majority" ? [] : warnings(facts),
    stores: facts.stores.map(({ id, centre, health, silentMs, stateId }) => ({
      id,
      centre,
      health,
      silent_seconds: seconds(silentMs),
      state_id: stateId,
      paused: paused.includes(id),
    })),
    failures: failures(state, facts),
    regions: lag.regions,
  };
}

export function stateFile(situation: Situation): DrStateFile {
  const { state, facts } = situation;
  const longestSilenceMs = Math.max(0, ...facts.stores.filter(isNotDown).map(({ silentMs, stalledMs }) => silentMs + stalledMs));
  const safeMs = state.phase === "sync" && canCommitInBoth(facts, isNotDown) ? storeTimeoutMs(facts.config) - longestSilenceMs : 0;
  return {
    ...summary(situation),
    ...(state.available.length > 0 ? { available_stores: state.available } : {}),
    ...(stateName(state.phase) === "sync_recover" ? { recover_start: timeText(state.sinceMs) } : {}),
    primary_stores: state.primaryStores,
    dr_stores: state.drStores,
    last_contact: timeText(facts.nowMs),
    ...(isLossless(state.phase) ? { sync_until: timeText(facts.nowMs + safeMs) } : {}),
  };
}

function summary(situation: Situation): Summary {
  const { phase, id, sinceMs, centres, isConsistent } = situation.state;
  return {
    state: stateName(phase),
    state_id: id,
    since: timeText(sinceMs),
    label_key: centres.labelKey,
    primary: centres.primary,
    dr: centres.dr,
    acid_consistent: isConsistent,
    recovery_point: situation.lag.total,
  };
}

const timeText = (ms: number) => new Date(ms).toISOString();
