/** The services that the placement driver offers to its components. */
import type { Logger, Random, World } from "@skein/base";
import type { pdpb } from "@skein/kvproto";
import type { Comparison, Operation } from "@skein/metastore";
import type { ClusterView, Label, RegionId, RegionView, StoreId, StoreView } from "../core/model.ts";
import type { RegionAction } from "../core/region-action.ts";
import type { DynamicConfig } from "./config/core/items.ts";

export interface PdServices {
  readonly world: World;
  readonly log: Logger;
  readonly random: Random;
  readonly clusterId: bigint;
  /** The current cluster, readable synchronously. Empty on a follower. */
  readonly cluster: ClusterView;
  readonly stores: StoreAdmin;
  readonly regions: RegionAdmin;
  readonly metadata: Metadata;
  readonly config: ConfigStore;
  readonly ids: IdAllocator;
  readonly operators: OperatorSink;
  /** True while this member leads and the cluster is bootstrapped. */
  readonly isServing: boolean;
  /** Wall time at which this member became the leader. */
  readonly leaderSinceMs: number;
  /** A folder of this member's own, for what may be lost with it; "" when it has none. */
  readonly folder: string;
  /** Writes a file to that folder on every member that can be reached, without waiting. */
  publishFile(name: "DR_STATE", text: string): void;
}

/** Metadata under `/pd/<cluster id>/`. Writes throw `pdErrors.notLeader` unless this member leads. */
export interface Metadata {
  /** Key without the root, for example `rules/7064-64656661756c74`. */
  get(key: string): Promise<Uint8Array | null>;
  /** In key order; keys come without the root. */
  list(prefix: string): Promise<readonly { readonly key: string; readonly value: Uint8Array }[]>;
  put(key: string, value: Uint8Array | string): Promise<void>;
  delete(key: string): Promise<void>;
  /** All or none. At most 128 at once go in one transaction; more are refused by an etcd of default limits. */
  write(changes: readonly { readonly key: string; readonly value: Uint8Array | string | null }[]): Promise<void>;
  /** For what needs more than that: whole keys, with the lead's guard put before the comparisons. False when a comparison fails. */
  transaction(compare: readonly Comparison[], success: readonly Operation[]): Promise<boolean>;
  /** The whole key. */
  keyOf(key: string): string;
}

export interface ConfigStore {
  /** Frozen; a new object after each change. */
  readonly current: DynamicConfig;
  /**
   * Takes values in the JSON form of `/config` (keys as there, sections before a dot when need be), checks them, makes them durable.
   * Throws `HttpRefusal` with the answer that upstream PD gives.
   */
  update(changes: Readonly<Record<string, unknown>>): Promise<void>;
  /** Replaces items of the typed form without the quirks of the HTTP interface: for parts that change what they own. */
  set(change: {
    readonly schedule?: Partial<DynamicConfig["schedule"]>;
    readonly replication?: Partial<DynamicConfig["replication"]>;
  }): Promise<void>;
  /** Listeners are called after each durable change, in registration order. Returns a function that unsubscribes. */
  onChange(listener: (now: DynamicConfig, before: DynamicConfig) => void): () => void;
  /** Called before a change of the replication section is made durable: it may refuse by throwing (rules follow `max-replicas`). */
  onReplicationChange(guard: (next: DynamicConfig["replication"], before: DynamicConfig["replication"]) => Promise<void>): () => void;
}

export interface IdAllocator {
  /** Allocates a unique id for a store, region, peer or state. */
  alloc(): Promise<number>;
  /** Allocates this many consecutive values and returns the last. */
  allocMany(count: number): Promise<number>;
}

export interface OperatorSink {
  /** Sends an action to the region's leader now; false when its store has no open stream. */
  push(region: RegionView, action: RegionAction): boolean;
}

/** Changes of stores. Each is durable when it resolves. Throws `pdErrors`. */
export interface StoreAdmin {
  /** Up → Offline. */
  remove(id: StoreId, isPhysicallyDestroyed: boolean): Promise<void>;
  /** Offline → Up. */
  up(id: StoreId): Promise<void>;
  /** Offline → Tombstone; forced also from Up when it is not connected. */
  bury(id: StoreId, isForced: boolean): Promise<void>;
  /** Merges labels by key; forced replaces all of them. Throws when their form or the configured labels forbid it. */
  setLabels(id: StoreId, labels: readonly Label[], isForced: boolean): Promise<void>;
  deleteLabel(id: StoreId, key: string): Promise<void>;
  setWeight(id: StoreId, leader: number, region: number): Promise<void>;
  /** Forgets tombstones; throws with the ids of those that still have regions. */
  removeTombstones(): Promise<void>;
  /** Schedulers stop leaders from going in or out; `by` is the scheduler's name, and the same one takes it back. */
  pauseLeader(id: StoreId, direction: "in" | "out", by: string): boolean;
  resumeLeader(id: StoreId, direction: "in" | "out", by: string): void;
  /** Called after each change of a store (put, state, labels, stats); for statistics and caches. */
  onChange(listener: (store: StoreView) => void): () => void;
}

export interface RegionAdmin {
  /** Drops what is known of a region (or of all), until its next heartbeat. */
  forget(id: RegionId): void;
  forgetAll(): void;
  /** Forgets regions on disk too, so that a restart does not bring them back. */
  drop(ids: readonly RegionId[]): void;
  /** Called for each region that appears or changes its range, peers or leader, and with null for one that is removed. */
  onChange(listener: (id: RegionId, region: RegionView | null) => void): () => void;
}

/** A refusal with the type of pdpb.Error that goes into an answer's header. */
export class HeaderRefusal extends Error {
  override readonly name = "HeaderRefusal";
  readonly type: Exclude<pdpb.ErrorType, "OK" | "unrecognized">;
  constructor(type: Exclude<pdpb.ErrorType, "OK" | "unrecognized">, message: string) {
    super(message);
    this.type = type;
  }
}
