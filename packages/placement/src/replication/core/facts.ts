/** The facts that determine the state of DR Auto-Sync, and the quorum arithmetic over them. */
import type { RegionId, StoreId, StoreView } from "../../core/model.ts";
import type { RuleSet } from "../../rules/core/rule-set.ts";
import { labelValue, matches } from "../../rules/core/store-labels.ts";
import type { DynamicConfig, ReplicationModeConfig } from "../../server/config/core/items.ts";
import type { Centres } from "./state.ts";

export type Centre = "primary" | "dr";

export interface StoreFacts {
  readonly id: StoreId;
  readonly centre: Centre | null;
  /** `silent`: it has missed reports, but for less than `wait-store-timeout`. No switch relies on it being either up or down. */
  readonly health: "up" | "silent" | "down";
  readonly silentMs: number;
  /** It is down and not expected back: it was deleted, or has been down for `max-store-down-time`. */
  readonly isWrittenOff: boolean;
  readonly hasReplicas: boolean;
  /** The id of the state that it follows. */
  readonly stateId: number;
  /** How long its writes have waited for the other centre: stores may reach the placement driver, but not each other. */
  readonly stalledMs: number;
  /** They have waited for `wait-store-timeout`. */
  readonly isStalled: boolean;
}

/** A number of voters of every region, and the stores that may hold them. */
export interface VoterRule {
  readonly count: number;
  readonly stores: readonly StoreId[];
}

/** All regions whose voters are on the same stores. */
export interface Placement {
  /** One list of stores, or two during a joint membership change. */
  readonly quorums: readonly (readonly StoreId[])[];
  readonly regions: ReadonlySet<RegionId>;
}

export interface Facts {
  readonly nowMs: number;
  readonly config: ReplicationModeConfig;
  /** By ascending id, without tombstones. */
  readonly stores: readonly StoreFacts[];
  readonly rules: readonly VoterRule[];
  readonly placements: readonly Placement[];
  /** `placements` lacks regions whose leaders have not reported yet. `overdue`: they probably cannot elect one. */
  readonly coverage: "complete" | "partial" | "overdue";
  /** Every region has confirmed the current state. */
  readonly isConfirmed: boolean;
}

export type StoreFilter = (store: StoreFacts) => boolean;
export const isUp: StoreFilter = ({ health }) => health === "up";
export const isDown: StoreFilter = ({ health }) => health === "down";
export const isNotDown: StoreFilter = ({ health }) => health !== "down";

export function storeIds(facts: Facts, filter: StoreFilter): StoreId[] {
  return facts.stores.filter(filter).map(({ id }) => id);
}

export function isComplete({ labelKey, primary, dr }: Centres): boolean {
  return labelKey !== "" && primary !== "" && dr !== "" && primary !== dr;
}

export function centreOf(store: StoreView, centres: Centres): Centre | null {
  if (!isComplete(centres)) return null;
  const value = labelValue(store, centres.labelKey);
  if (value === centres.primary) return "primary";
  return value === centres.dr ? "dr" : null;
}

/** The placement rules for all keys; without any, `primary-replicas` and `dr-replicas`; without those, `max-replicas`. */
export function voterRules(set: RuleSet | null, stores: readonly StoreView[], config: DynamicConfig): VoterRule[] {
  const on = (count: number, fits: (store: StoreView) => boolean) => ({ count, stores: stores.filter(fits).map(({ meta }) => meta.id) });
  const rules = [...new Set(set?.ranges.flatMap(({ effective }) => effective))].filter(
    ({ role, startKey, endKey }) => role !== "learner" && startKey.length === 0 && endKey.length === 0,
  );
  if (rules.length > 0) return rules.map(({ count, constraints }) => on(count, (store) => matches(store, constraints)));
  const { drAutoSync } = config.replicationMode;
  if (drAutoSync.primaryReplicas <= 0 || drAutoSync.drReplicas <= 0) return [on(config.replication.maxReplicas, () => true)];
  return [
    on(drAutoSync.primaryReplicas, (store) => centreOf(store, drAutoSync) === "primary"),
    on(drAutoSync.drReplicas, (store) => centreOf(store, drAutoSync) === "dr"),
  ];
}

/** The worst case: every lost store held one of the rule's voters. */
function votersLeft(rule: VoterRule, stores: readonly StoreFacts[], centre: Centre | null, isAlive: StoreFilter): number {
  const own = stores.filter((store) => store.centre === centre && rule.stores.includes(store.id));
  const alive = own.filter(isAlive).length;
  return Math.max(0, Math.min(alive, rule.count - (own.length - alive)));
}

/** By the rules, each centre has a live voter. Written-off stores are ignored, because replacing them needs replication to resume. */
export function canSync(facts: Facts, isAlive: StoreFilter): boolean {
  const stores = facts.stores.filter(({ isWrittenOff }) => !isWrittenOff);
  return (["primary", "dr"] as const).every((centre) => facts.rules.some((rule) => votersLeft(rule, stores, centre, isAlive) > 0));
}

/** By the rules, more than half of the voters are alive. */
export function hasMajority(facts: Facts, isAlive: StoreFilter): boolean {
  const stores = facts.stores.filter((store) => store.hasReplicas || isAlive(store));
  let margin = 0;
  for (const rule of facts.rules) {
    const left = (centre: Centre | null) => votersLeft(rule, stores, centre, isAlive);
    margin += 2 * Math.min(rule.count, left("primary") + left("dr") + left(null)) - rule.count;
  }
  return margin > 0;
}

export function hasQuorum({ quorums }: Placement, alive: readonly StoreId[]): boolean {
  return quorums.every((voters) => 2 * voters.filter((id) => alive.includes(id)).length > voters.length);
}

function centresOf(facts: Facts): (voters: readonly StoreId[]) => { readonly spansBoth: boolean; readonly hasOther: boolean } {
  const byId = new Map(facts.stores.map(({ id, centre }) => [id, centre]));
  return (voters) => {
    const centres = voters.map((id) => byId.get(id) ?? null);
    return { spansBoth: centres.includes("primary") && centres.includes("dr"), hasOther: centres.includes(null) };
  };
}

/** Regions that lack a voter in one of the centres. */
export function oneSided(facts: Facts): Placement[] {
  const centres = centresOf(facts);
  return facts.placements.filter(({ quorums }) => !quorums.every((voters) => centres(voters).spansBoth));
}

/** Regions that have a majority, but cannot commit while commit groups are on. */
export function blocked(facts: Facts, isAlive: StoreFilter): Placement[] {
  if (facts.stores.every(isAlive)) return [];
  const alive = storeIds(facts, isAlive);
  const centres = centresOf(facts);
  const waits = (voters: readonly StoreId[]) => {
    const left = voters.filter((id) => alive.includes(id));
    const { spansBoth, hasOther } = centres(voters);
    return spansBoth ? !centres(left).spansBoth : hasOther && left.length < voters.length;
  };
  return facts.placements.filter((placement) => hasQuorum(placement, alive) && placement.quorums.some(waits));
}

/** The rules and the actual regions allow commits in both centres, and no store reports otherwise. */
export function canCommitInBoth(facts: Facts, isAlive: StoreFilter): boolean {
  return canSync(facts, isAlive) && blocked(facts, isAlive).length === 0 && !facts.stores.some(({ isStalled }) => isStalled);
}
