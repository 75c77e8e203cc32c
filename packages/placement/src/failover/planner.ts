/** Checks a request against the cluster as the leader sees it, and changes nothing. */

import { isDisconnected } from "../cluster/core/store-state.ts";
import { pdErrors } from "../errors.ts";
import { reconnectMs } from "../recovery/exchange.ts";
import type { Measurement } from "../replication/core/measurement.ts";
import { type DrState, stateName } from "../replication/core/state.ts";
import { readRule, ruleJson } from "../rules/core/rule-json.ts";
import { rulesOfGroup, sortedGroups } from "../rules/core/rule-set.ts";
import { labelValue } from "../rules/core/store-labels.ts";
import { refusal } from "../server/http-routes.ts";
import type { Metadata } from "../server/services.ts";
import { ruleLines, shortages, withPrimary } from "./core/layouts.ts";
import { isCurrent, otherCentre, type Plan, promotionPlan, sidesOf, stepTexts, withOwnFailures } from "./core/plan.ts";
import {
  type Action,
  type Evidence,
  evidenceKey,
  type FailoverRecord,
  type FailoverRequest,
  type Layout,
  newRecord,
  nextStep,
} from "./core/record.ts";
import { addressesOf } from "./core/roster.ts";
import { failoverErrors } from "./errors.ts";
import { checkSides } from "./probe.ts";
import { lostStores, type Term } from "./steps.ts";

export interface Situation extends Term {
  readonly state: DrState;
  readonly lag: Measurement | null;
  readonly latest: FailoverRecord | null;
}

interface Planned {
  readonly plan: Plan;
  readonly record: FailoverRecord;
}

export const planners: Readonly<Record<Action, (situation: Situation, request: FailoverRequest) => Planned | Promise<Planned>>> = {
  promote,
  rejoin,
  demote,
};

export function currentLayout({ pd, rules: { set } }: Term): Layout {
  const bundles =
    set &&
    sortedGroups(set).map(({ id, index, isOverride }) => ({
      groupId: id,
      groupIndex: index,
      isGroupOverride: isOverride,
      rules: rulesOfGroup(set, id).map((rule) => readRule(ruleJson(rule))),
    }));
  return { config: pd.config.current.replicationMode.drAutoSync, bundles };
}

export async function readRecord<T>(metadata: Metadata, key: string): Promise<T | null> {
  const bytes = await metadata.get(key);
  try {
    return bytes === null ? null : (JSON.parse(new TextDecoder().decode(bytes)) as T);
  } catch (error) {
    throw pdErrors.malformedRecord([metadata.keyOf(key)], error);
  }
}

const refused = (why: string) => failoverErrors.refused([why]);

async function promote(situation: Situation, wanted: FailoverRequest): Promise<Planned> {
  const { pd, state, latest, recoveries } = situation;
  const isOff = state.phase === "majority";
  const failed = isOff && latest?.action === "promote" && latest.centre === wanted.centre ? latest : null;
  if (isOff && failed === null) throw refused("DR Auto-Sync is off; to give up lost stores, use: unsafe remove-failed-stores");
  const layout = failed?.layout ?? currentLayout(situation);
  const other = otherCentre(layout.config, wanted.centre);
  if (failed === null && wanted.centre === layout.config.primary)
    throw refused(`${wanted.centre} is the primary already; without ${other} it switches to async by itself`);
  // Tombstones too, since a repeated command may name a store that the first one removed.
  const stores = pd.cluster.stores().map((store) => ({ id: store.meta.id, centre: labelValue(store, layout.config.labelKey) }));
  const { alsoFailed } = withOwnFailures(stores, other, wanted);
  const removed = failed?.alsoFailed.filter((id) => recoveries.journal.removedStores.includes(id)) ?? [];
  const request = { ...wanted, alsoFailed: [...new Set([...removed, ...alsoFailed])] };
  const sides = sidesOf(addressesOf(pd.cluster.stores(), layout.config.labelKey), other, request);
  await checkSides(pd.world, sides, []);
  // After a quorum recovery, the metadata has only the last state that reached this member.
  const earlier = failed?.evidence ?? (await readRecord<Evidence>(pd.metadata, evidenceKey));
  const otherStores = lostStores(pd, { ...request, alsoFailed: [] }, layout);
  const lastHeardMs = Math.max(0, ...otherStores.map(({ meta }) => meta.lastHeartbeatMs));
  const evidence = earlier !== null && isCurrent(earlier, lastHeardMs) ? earlier : liveEvidence(situation);
  const record = { ...newRecord("promote", request, evidence, pd.cluster.nowMs), layout };
  return { record, plan: promotionPlan(record, other, sides) };
}

function rejoin(situation: Situation, request: FailoverRequest): Planned {
  const { state, latest } = situation;
  if (state.phase !== "majority") throw refused("DR Auto-Sync is on, so a centre that returns catches up by itself; see: dr status");
  if (!latest?.layout || (latest.action !== "promote" && latest.error === null))
    throw refused("no centre was promoted; to switch DR Auto-Sync on, use: config set replication-mode dr-auto-sync");
  const other = otherCentre(latest.layout.config, request.centre);
  if (latest.action === "promote" && latest.centre === request.centre)
    throw refused(`${request.centre} is the centre that was promoted; the one to rejoin is ${other}`);
  return rearrange(situation, "rejoin", request, withPrimary(latest.layout, request.asPrimary ? request.centre : other));
}

function demote(situation: Situation, request: FailoverRequest): Planned {
  const { state, latest } = situation;
  if (state.phase !== "sync") {
    const next = state.phase === "majority" ? "after a promotion, use: dr rejoin" : "see what it waits for: dr status";
    throw refused(`the centres can exchange roles only in sync, and the state is ${stateName(state.phase)}; ${next}`);
  }
  // A demotion that failed halfway has exchanged the rules already.
  const isHalfDone = latest?.action === "demote" && nextStep(latest) === "dr-auto-sync";
  const layout = (isHalfDone ? latest.layout : null) ?? currentLayout(situation);
  const other = otherCentre(layout.config, request.centre);
  if (request.centre !== state.centres.primary) throw refused(`${request.centre} is the DR centre already`);
  return rearrange(situation, "demote", request, withPrimary(layout, other));
}

function rearrange(situation: Situation, action: Action, request: FailoverRequest, layout: Layout): Planned {
  const { cluster, leaderSinceMs } = situation.pd;
  const { labelKey } = layout.config;
  const serving = cluster.stores().filter(({ meta }) => meta.state === "up");
  const up = serving.filter(({ meta }) => !isDisconnected(meta, cluster.nowMs));
  if (up.length < serving.length && cluster.nowMs - leaderSinceMs < reconnectMs)
    throw refusal(503, "this pd-server has just begun to lead, and some stores have not reported to it yet");
  if (!up.some((store) => labelValue(store, labelKey) === request.centre)) {
    const isRegistered = serving.some((store) => labelValue(store, labelKey) === request.centre);
    const next = isRegistered ? "start them on their data" : "stores that a promotion removed must start with empty data directories";
    throw refused(`no store with ${labelKey}=${request.centre} is up; ${next}`);
  }
  const lacking = shortages(layout, up);
  if (lacking.length > 0) throw refused(`too few stores for the new rules (${lacking.join("; ")}); start more stores`);
  const record = { ...newRecord(action, request, liveEvidence(situation), cluster.nowMs), layout };
  const other = otherCentre(layout.config, request.centre);
  const findings = [...ruleLines(layout), "Clients keep working. The state is sync_recover until both centres confirm every region."];
  return { record, plan: { state: "new", other_centre: other, findings, steps: stepTexts(record, other) } };
}

function liveEvidence({ pd, state, lag }: Situation): Evidence {
  return {
    primary: state.centres.primary,
    state: stateName(state.phase),
    since: new Date(state.sinceMs).toISOString(),
    isConsistent: state.isConsistent,
    lag,
    cutOff: null,
    takenAtMs: pd.cluster.nowMs,
  };
}
