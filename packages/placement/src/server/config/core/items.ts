/**
 * The items of the dynamic configuration, in the order in which upstream PD prints them: one table for defaults, for the TOML file,
 * for what `/config` answers and takes, and for the typed object that the code reads.
 *
 * JSON and TOML differ: in JSON booleans are strings ("true"), durations are Go's ("1m0s"), lists of labels one text with commas.
 */

/** The schedulers that a new cluster runs. */
export const initialSchedulerTypes: readonly string[] = ["balance-region", "balance-leader", "hot-region"];

export type ItemType =
  "u64" | "int" | "float" | "bool" | "duration" | "text" | "list" | "storeLimits" | "schedulers" | "payload" | "jsonBool";

export interface Item<T extends ItemType = ItemType> {
  readonly type: T;
  readonly default: ItemValues[T];
  /** Not in the short form that `config show` prints. */
  readonly isHidden?: true;
  /** For docs/region-store/keys.md. An item without it is only stored and shown. */
  readonly about?: string;
}

export interface StoreLimit {
  /** Per minute. */
  readonly addPeer: number;
  readonly removePeer: number;
}

export interface SchedulerEntry {
  readonly type: string;
  readonly args: readonly string[] | null;
  readonly disable: boolean;
  readonly argsPayload: string;
}

export interface ItemValues {
  u64: number;
  int: number;
  float: number;
  bool: boolean;
  /** Encoded as a JSON boolean rather than a string. */
  jsonBool: boolean;
  /** Milliseconds. */
  duration: number;
  text: string;
  list: readonly string[];
  /** By the store's id. */
  storeLimits: Readonly<Record<string, StoreLimit>>;
  schedulers: readonly SchedulerEntry[];
  /** Scheduler state by name; shown only in `config show all`. */
  payload: null;
}

const item =
  <T extends ItemType>(type: T) =>
  (value: ItemValues[T]): Item<T> => ({ type, default: value });
const hidden =
  <T extends ItemType>(type: T) =>
  (value: ItemValues[T]): Item<T> => ({ type, default: value, isHidden: true });
const about = <T extends ItemType>(meaning: string, described: Item<T>): Item<T> => ({ ...described, about: meaning });

const u64 = item("u64");
const float = item("float");
const bool = item("bool");
const duration = item("duration");
const text = item("text");
const hour = 3_600_000;

export const scheduleItems = {
  "max-snapshot-count": about("a store with more snapshots in flight is not chosen for further moves", u64(64)),
  "max-pending-peer-count": about("a store with more lagging replicas is not chosen for further moves", u64(64)),
  "max-merge-region-size": about("MiB up to which a region is merged into a neighbour", u64(54)),
  "max-merge-region-keys": about("the same limit in keys; 0 for 10,000 per MiB", u64(0)),
  "split-merge-interval": about("how long after a split a region is not merged", duration(hour)),
  "switch-witness-interval": duration(hour),
  "enable-one-way-merge": about("merges a region only into the next one", hidden("bool")(false)),
  "enable-cross-table-merge": about("merges regions of different tables", bool(true)),
  "patrol-region-interval": about("the pause between rounds of checking regions", duration(10)),
  "max-store-down-time": about("silence after which a store's replicas are replaced", duration(hour / 2)),
  "max-store-preparing-time": about(
    "a new store is `Serving` after this time, or once it has nine tenths of its share of replicas",
    duration(48 * hour),
  ),
  "leader-schedule-limit": about("leader transfers at once", u64(4)),
  "leader-schedule-policy": about("balances leaders by `count` or by `size`", text("count")),
  "region-schedule-limit": about("moves of regions at once", u64(2048)),
  "witness-schedule-limit": u64(4),
  "replica-schedule-limit": about("repairs of replicas at once", u64(64)),
  "merge-schedule-limit": about("merges at once", u64(8)),
  "hot-region-schedule-limit": about("moves of hot regions at once", u64(4)),
  "hot-region-cache-hits-threshold": about("how often a region must be reported as busy to count as hot", u64(3)),
  "store-limit": about("`add-peer` and `remove-peer` per minute, by store id, as in `[schedule.store-limit.1]`", hidden("storeLimits")({})),
  "tolerant-size-ratio": about("the difference between stores that is left alone, in average regions; 0 chooses it", float(0)),
  "low-space-ratio": about(
    "the used share of a disk at which a store gets no more replicas. Below 50 GiB of free space, or what this leaves if that is more, balancing evens out free space first",
    float(0.8),
  ),
  "high-space-ratio": about("the used share of a disk from which free space counts in formula `v1`", float(0.7)),
  "region-score-formula-version": about("how stores are compared for balancing: `v1` or `v2`", text("v2")),
  "scheduler-max-waiting-operator": hidden("u64")(5),
  "enable-remove-down-replica": about("without placement rules: replaces replicas that are down", hidden("bool")(true)),
  "enable-replace-offline-replica": about(
    "without placement rules: moves replicas off stores that are being removed",
    hidden("bool")(true),
  ),
  "enable-make-up-replica": about("without placement rules: adds missing replicas", hidden("bool")(true)),
  "enable-remove-extra-replica": about("without placement rules: removes surplus replicas", hidden("bool")(true)),
  "enable-location-replacement": about("without placement rules: moves replicas to better locations", hidden("bool")(true)),
  "enable-debug-metrics": hidden("bool")(false),
  "enable-joint-consensus": about("changes several replicas of a region in one step", bool(true)),
  "enable-tikv-split-region": about("lets stores split regions", bool(true)),
  "schedulers-v2": about(
    "the schedulers, as tables with `type` and `args`",
    hidden("schedulers")(initialSchedulerTypes.map((type) => ({ type, args: null, disable: false, argsPayload: "" }))),
  ),
  "schedulers-payload": hidden("payload")(null),
  "hot-regions-write-interval": about(
    "how often hot regions are saved in `<data-dir>/hot-region`. A member has the history of its own terms as leader",
    duration(600_000),
  ),
  "hot-regions-reserved-days": about("days for which that history is kept; 0 turns it off", u64(7)),
  "max-movable-hot-peer-size": about("MiB up to which a hot replica is moved", item("int")(512)),
  "enable-diagnostic": about("allows requests for a scheduler's diagnosis", bool(true)),
  "enable-witness": about("witnesses are not supported; use learners", bool(false)),
  "slow-store-evicting-affected-store-ratio-threshold": about(
    "the share of stores that a slow one must affect before `evict-slow-trend-scheduler` acts",
    float(0.3),
  ),
  "store-limit-version": about("only `v1` is supported", text("v1")),
  "halt-scheduling": about("stops all scheduling", bool(false)),
} as const;

export const replicationItems = {
  "max-replicas": about("replicas of each region, unless placement rules say otherwise", u64(3)),
  "location-labels": about("the labels over which replicas are spread, the widest first", item("list")([])),
  "strictly-match-label": about("refuses stores whose labels are not those of `location-labels`", bool(false)),
  "enable-placement-rules": about("places replicas by [rules](operating.md#placement-rules)", bool(true)),
  "enable-placement-rules-cache": bool(false),
  "isolation-level": about("a location label in which the replicas of a region must differ", text("")),
} as const;

export const pdServerItems = {
  "use-region-storage": bool(true),
  "max-gap-reset-ts": about("how far timestamps may be set ahead", duration(24 * hour)),
  "key-type": about("the kind of keys in the cluster: `table`, `raw` or `txn`", text("table")),
  "runtime-services": item("list")([]),
  "metric-storage": about("the Prometheus server to which `/pd/api/v1/metric/query` and `query_range` are forwarded", text("")),
  "dashboard-address": text("auto"),
  "flow-round-by-digit": item("int")(3),
  "min-resolved-ts-persistence-interval": duration(1000),
  "server-memory-limit": float(0),
  "server-memory-limit-gc-trigger": float(0.7),
  "enable-gogc-tuner": bool(false),
  "gc-tuner-threshold": float(0.6),
  "block-safe-point-v1": bool(false),
} as const;

export const drAutoSyncItems = {
  "label-key": about("the label that separates the two centres. Changing it, `primary` or `dr` restarts `sync_recover`", text("")),
  primary: about("its value in the primary centre", text("")),
  dr: about("its value in the DR centre", text("")),
  "primary-replicas": about(
    "voters in the primary centre. Placement rules take precedence, and a contradiction is reported",
    item("int")(0),
  ),
  "dr-replicas": about("voters in the DR centre", item("int")(0)),
  "wait-store-timeout": about(
    "how long writes wait for a lost centre; at least 2 s. A restart of the placement driver does not reset it",
    duration(60_000),
  ),
  "wait-recover-timeout": about("the shortest stay in `async`; useful with an unstable link", duration(0)),
  "pause-region-split": about("refuses splits outside `sync`", bool(false)),
} as const;

export type Items = Readonly<Record<string, Item>>;

type Camel<S extends string> = S extends `${infer Head}-${infer Rest}` ? `${Head}${Capitalize<Camel<Rest>>}` : S;
type Property<K, I> = K extends string ? (I extends Item<"duration"> ? `${Camel<K>}Ms` : Camel<K>) : never;
export type Section<T extends Items> = {
  readonly [K in keyof T as Property<K, T[K]>]: T[K] extends Item<infer U> ? ItemValues[U] : never;
};

export type ScheduleConfig = Section<typeof scheduleItems>;
export type ReplicationConfig = Section<typeof replicationItems>;
export type PdServerConfig = Section<typeof pdServerItems>;
export type DrAutoSyncConfig = Section<typeof drAutoSyncItems>;

export interface ReplicationModeConfig {
  /** Always in this spelling, however it was written. */
  readonly mode: "majority" | "dr-auto-sync";
  readonly drAutoSync: DrAutoSyncConfig;
}

export interface LabelProperty {
  readonly key: string;
  readonly value: string;
}

/** Settings that can change at run time. They are kept in the metadata. */
export interface DynamicConfig {
  readonly schedule: ScheduleConfig;
  readonly replication: ReplicationConfig;
  readonly pdServer: PdServerConfig;
  /** By type, for example `reject-leader`. */
  readonly labelProperty: Readonly<Record<string, readonly LabelProperty[]>>;
  readonly clusterVersion: string;
  readonly replicationMode: ReplicationModeConfig;
}

/** `max-store-down-time` → `maxStoreDownTimeMs` */
export function propertyOf(key: string, type: ItemType): string {
  const camel = key.replace(/-([a-z0-9])/g, (_all, letter: string) => letter.toUpperCase());
  return type === "duration" ? `${camel}Ms` : camel;
}
