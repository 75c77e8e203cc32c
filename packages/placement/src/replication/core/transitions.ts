/**
 * The state machine of DR Auto-Sync.
 *
 *                ┌───────── sync_recover ─────────┐
 *   majority ──▶ catch_up ──▶ enforce ──▶ verify ──▶ sync ◀──▶ async_wait
 *                  ▲ │           │          │                      │
 *                  │ └───────────┴──────────┴──────▶ async ◀───────┘
 *                  └───────────────────────────────────┘
 *
 * A region that has caught up can still elect a leader that commits by plain majority. So `sync` takes two more steps: every store
 * confirms that all its leaders commit in both centres (`enforce`), and after that every region confirms that both centres have all
 * it has committed (`verify`).
 *
 * In `async_wait` stores stop replicating to the DR centre before any of them commits without it, which keeps its copy consistent.
 */

import { dr } from "@skein/kvproto";
import type { StoreId } from "../../core/model.ts";
import {
  canCommitInBoth,
  canSync,
  type Facts,
  hasMajority,
  hasQuorum,
  isDown,
  isNotDown,
  isUp,
  oneSided,
  type StoreFilter,
  storeIds,
} from "./facts.ts";
import { type DrState, isLossless, majorityState, stateName } from "./state.ts";
import { storesText } from "./words.ts";

type Change = Partial<DrState> | null;

/** The state that follows, still with the old id; null when nothing changes. */
export function nextState(state: DrState, facts: Facts): DrState | null {
  return withChange(state, facts, reconfiguration(state, facts) ?? step(state, facts) ?? returnedStores(state, facts));
}

/** Like `nextState`, but only for changes that do not depend on which stores are up. */
export function reconfiguredState(state: DrState, facts: Facts): DrState | null {
  return withChange(state, facts, reconfiguration(state, facts));
}

function withChange(state: DrState, facts: Facts, change: Change): DrState | null {
  if (change === null) return null;
  const next = { ...state, ...change };
  return stateName(next.phase) === stateName(state.phase) ? next : { ...next, sinceMs: facts.nowMs };
}

function reconfiguration(state: DrState, facts: Facts): Change {
  if (facts.config.mode === "majority")
    return state.phase === "majority" ? null : { ...majorityState, reason: "replication-mode was set to majority" };
  const { labelKey, primary, dr } = facts.config.drAutoSync;
  const members = {
    centres: { labelKey, primary, dr },
    primaryStores: storeIds(facts, ({ centre }) => centre === "primary"),
    drStores: storeIds(facts, ({ centre }) => centre === "dr"),
  };
  if (state.phase === "majority" || labelKey !== state.centres.labelKey || primary !== state.centres.primary || dr !== state.centres.dr)
    return { ...members, ...recover(facts, "the configuration changed") };
  const moved = storeIds(
    facts,
    ({ id, centre }) => (state.primaryStores.includes(id) && centre !== "primary") || (state.drStores.includes(id) && centre !== "dr"),
  );
  if (moved.length > 0) return { ...members, ...recover(facts, `the label of ${storesText(moved)} changed`) };
  if (isLossless(state.phase) && oneSided(facts).length > 0)
    return { ...members, ...recover(facts, "some regions have voters in only one centre") };
  return isSame(members.primaryStores, state.primaryStores) && isSame(members.drStores, state.drStores) ? null : members;
}

function step(state: DrState, facts: Facts): Change {
  switch (state.phase) {
    case "majority":
      return null;
    case "catch_up":
      return fromCatchUp(state, facts);
    case "enforce":
    case "verify":
    case "sync":
      return canCommitInBoth(facts, isNotDown) ? towardsSync(state, facts) : stopEnforcing(state, facts);
    case "async_wait":
      return fromAsyncWait(state, facts);
    case "async":
      return fromAsync(state, facts);
  }
}

function fromCatchUp(state: DrState, facts: Facts): Change {
  if (!canSync(facts, isNotDown) && !isMisconfigured(facts) && hasMajority(facts, isUp)) return degrade("async", state, facts);
  // The new id releases regions that had caught up and now wait for the other centre in vain.
  const absent = storeIds(facts, isDown);
  const isStalled = facts.stores.some((store) => store.isStalled && store.stateId === state.id);
  if (isStalled || !absent.every((id) => state.absent.includes(id))) return { absent };
  return facts.isConfirmed && canCommitInBoth(facts, isUp) && oneSided(facts).length === 0 ? { phase: "enforce", absent } : null;
}

function towardsSync(state: DrState, facts: Facts): Change {
  if (state.phase === "sync") return null;
  if (oneSided(facts).length > 0) return recover(facts, "some regions have voters in only one centre");
  if (state.phase === "verify")
    return facts.isConfirmed ? { phase: "sync", isConsistent: true, reason: "every region is complete in both centres" } : null;
  const absent = storeIds(facts, (store) => isDown(store) || state.absent.includes(store.id));
  if (!isSame(absent, state.absent)) return { absent };
  return allFollow(state, facts, ({ id }) => !absent.includes(id)) ? { phase: "verify" } : null;
}

function stopEnforcing(state: DrState, facts: Facts): Change {
  if (isMisconfigured(facts)) return recover(facts, noVoterByRules);
  // Without a majority nothing could be written anyway, and staying keeps the DR copy complete.
  if (!hasMajority(facts, isUp)) return null;
  return degrade(state.phase === "sync" ? "async_wait" : "async", state, facts);
}

function fromAsyncWait(state: DrState, facts: Facts): Change {
  if (canCommitInBoth(facts, isUp)) return { phase: "sync", available: [], reason: "the stores returned before any write missed them" };
  if (isMisconfigured(facts)) return recover(facts, noVoterByRules);
  const available = availableStores(state, facts);
  if (!isSame(available, state.available)) return { available };
  // A paused store must know it, or its lease must be over even if its clock is slow.
  const mustFollow: StoreFilter = ({ id, silentMs }) => available.includes(id) || silentMs < 1.5 * dr.orderLeaseMs;
  const isReady = hasMajority(facts, isUp) && allFollow(state, facts, mustFollow);
  return isReady && !canCommitInBoth(facts, isNotDown) ? degrade("async", state, facts) : null;
}

function fromAsync(state: DrState, facts: Facts): Change {
  if (isMisconfigured(facts)) return recover(facts, noVoterByRules);
  if (canSync(facts, isUp) && facts.nowMs - state.sinceMs >= facts.config.drAutoSync.waitRecoverTimeoutMs)
    return recover(facts, "both centres have stores for their voters again");
  const available = availableStores(state, facts);
  if (isSame(available, state.available) || !allFollow(state, facts, ({ id }) => available.includes(id))) return null;
  return { available, isConsistent: staysConsistent(state, available) };
}

/** An absent store takes part again once it follows the current state. */
function returnedStores(state: DrState, facts: Facts): Change {
  const absent = storeIds(facts, (store) => state.absent.includes(store.id) && !(isUp(store) && store.stateId === state.id));
  return isSame(absent, state.absent) ? null : { absent };
}

const noVoterByRules = "the placement rules put no voter on the stores of one centre";

/** `sync` would be impossible even with every store up. Pausing the DR centre would then only stop replicas from moving. */
export function isMisconfigured(facts: Facts): boolean {
  return !canSync({ ...facts, stores: facts.stores.map((store) => ({ ...store, isWrittenOff: false })) }, () => true);
}

function recover(facts: Facts, reason: string): Change {
  return { phase: "catch_up", available: [], absent: storeIds(facts, isDown), isConsistent: false, reason };
}

function degrade(phase: "async_wait" | "async", state: DrState, facts: Facts): Change {
  const available = availableStores(state, facts);
  const down = storeIds(facts, isDown);
  const reason = `${down.length > 0 ? `${storesText(down)} did not report` : "writes did not reach the other centre"} for wait-store-timeout`;
  if (phase === "async_wait") return { phase, available, reason };
  return { phase, available, reason, absent: [], isConsistent: staysConsistent(state, available) };
}

function staysConsistent(state: DrState, available: readonly StoreId[]): boolean {
  return state.isConsistent && available.every((id) => !state.drStores.includes(id));
}

/** The live stores outside the DR centre; all live stores if some region needs the DR centre for its majority. */
function availableStores(state: DrState, facts: Facts): StoreId[] {
  const isOutside: StoreFilter = (store) => isNotDown(store) && store.centre !== "dr";
  const [outside, all] = [storeIds(facts, isOutside), storeIds(facts, isNotDown)];
  const needsDr =
    (hasMajority(facts, isNotDown) && !hasMajority(facts, isOutside)) ||
    facts.placements.some((placement) => hasQuorum(placement, all) && !hasQuorum(placement, outside));
  // A region that needs a paused voter has no leader to say so. Resuming ends the consistency of the DR copy, so it is the last resort.
  const mayNeedDr =
    (facts.coverage !== "complete" && state.available.some((id) => state.drStores.includes(id))) ||
    (facts.coverage === "overdue" && hasMajority(facts, isOutside));
  return needsDr || mayNeedDr ? all : outside;
}

function allFollow(state: DrState, facts: Facts, filter: StoreFilter): boolean {
  return facts.stores.filter(filter).every(({ stateId }) => stateId === state.id);
}

function isSame(a: readonly StoreId[], b: readonly StoreId[]): boolean {
  return a.length === b.length && a.every((id, at) => id === b[at]);
}
