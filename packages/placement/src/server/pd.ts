/**
 * One member's term as the leader: loads the cluster, starts the components and passes heartbeats to them. A member that does not lead
 * has an empty one.
 *
 *   lead(…) ─▶ configuration, timestamps ─▶ bootstrapped? ─▶ stores, regions, parts ─▶ isServing ─▶ … ─▶ the lead's end: all forgotten
 */
import { type Logger, type Random, TaskGroup, type World } from "@skein/base";
import { dr, metapb, type pdpb, storeMessage } from "@skein/kvproto";
import type { Metastore } from "@skein/metastore";
import { LiveCluster } from "../cluster/live-cluster.ts";
import { peerStride } from "../cluster/region-record.ts";
import type { RegionId, RegionView } from "../core/model.ts";
import type { RegionAction } from "../core/region-action.ts";
import { pdErrors } from "../errors.ts";
import { leaderOf } from "../schedule/core/regions.ts";
import { createIdAllocator, type ResettableIds } from "../tso/id-allocator.ts";
import { startTso, type TsoSource } from "../tso/tso-driver.ts";
import type { PdComponent, StoreHeartbeatAnswer } from "./component.ts";
import { createConfigStore, type PdConfigStore } from "./config/config-store.ts";
import type { DynamicConfig } from "./config/core/items.ts";
import { regionOf, statsOf } from "./convert.ts";
import { bootstrapProblem } from "./core/bootstrap.ts";
import { GcStates } from "./gc-states.ts";
import type { Leadership } from "./leadership.ts";
import { createMetadata, u64Bytes, u64Of } from "./metadata.ts";
import type { RegionStorage } from "./region-storage.ts";
import { RegionStreams } from "./region-streams.ts";
import { HeaderRefusal, type Metadata, type PdServices, type RegionAdmin } from "./services.ts";
import { StoreRegistry, storeKey } from "./store-registry.ts";
import { Watermarks } from "./watermarks.ts";

export interface PdOptions {
  readonly world: World;
  readonly store: Metastore;
  readonly clusterId: bigint;
  readonly file: DynamicConfig;
  readonly storage: RegionStorage;
  /** Where components keep what may be lost; default: nowhere. */
  readonly folder?: string;
  readonly publishFile?: PdServices["publishFile"];
  readonly components: readonly PdComponent[];
  readonly tsoUpdateIntervalMs: number;
  readonly tsoWindowMs: number;
  /** The term cannot continue. */
  readonly onBroken: (error: unknown) => void;
}

export const checkStoresMs = 10_000;
const recoveringKey = "cluster/markers/snapshot-recovering";

export class Pd implements PdServices {
  readonly world: World;
  readonly log: Logger;
  readonly random: Random;
  readonly clusterId: bigint;
  readonly cluster: LiveCluster;
  readonly metadata: Metadata;
  readonly config: PdConfigStore;
  readonly ids: ResettableIds;
  readonly gc: GcStates;
  readonly regions: RegionAdmin;
  readonly stores: StoreRegistry;
  readonly operators: RegionStreams;
  readonly watermarks: Watermarks;
  readonly #options: PdOptions;
  readonly #regionListeners = new Set<(id: RegionId, region: RegionView | null) => void>();
  #leadership: Leadership | null = null;
  #isLeader = false;
  #isServing = false;
  #tso: TsoSource | null = null;
  #serving: { readonly group: TaskGroup; readonly controller: AbortController } | null = null;
  leaderSinceMs = 0;
  heartbeatCount = 0;
  refusedHeartbeatCount = 0;
  bootstrapTimeNs = 0n;

  constructor(options: PdOptions) {
    this.#options = options;
    this.world = options.world;
    this.log = options.world.log.with({ component: "pd" });
    this.random = options.world.random.fork("pd");
    this.clusterId = options.clusterId;
    this.cluster = new LiveCluster(() => options.world.clock.nowMs());
    this.metadata = createMetadata(
      options.store,
      () => this.root,
      () => this.#leadership,
      options.onBroken,
    );
    this.config = createConfigStore(this.metadata, options.file, this.log);
    this.ids = createIdAllocator(this.metadata);
    this.stores = new StoreRegistry(this, (id) => this.components.some((component) => component.isStoreBanned?.(id)));
    this.operators = new RegionStreams(options.clusterId);
    this.watermarks = new Watermarks(this);
    this.regions = {
      forget: (id) => {
        if (this.cluster.forgetRegion(id)) for (const listener of this.#regionListeners) listener(id, null);
      },
      forgetAll: () => this.cluster.forgetRegions(),
      drop: (ids) => {
        for (const id of ids) this.dropRegion(id);
        options.storage.flush();
      },
      onChange: (listener) => {
        this.#regionListeners.add(listener);
        return () => void this.#regionListeners.delete(listener);
      },
    };
    this.gc = new GcStates(this.metadata, () => this.world.clock.nowMs());
  }

  get root(): string {
    return `/pd/${this.clusterId}`;
  }
  get folder(): string {
    return this.#options.folder ?? "";
  }
  get isServing(): boolean {
    return this.#isServing;
  }
  /** This member is the leader and has loaded its state. */
  get isLeader(): boolean {
    return this.#isLeader && this.#leadership?.isValid() === true;
  }
  /** Skips the lease check, for work that is harmless just after the term has ended. */
  get isLikelyLeader(): boolean {
    return this.#isLeader;
  }
  get tso(): TsoSource {
    if (this.#tso === null) throw pdErrors.notLeader([]);
    return this.#tso;
  }
  get components(): readonly PdComponent[] {
    return this.#options.components;
  }

  publishFile(name: "DR_STATE", text: string): void {
    if (this.isLeader) this.#options.publishFile?.(name, text);
  }

  // ── the lead ──

  /** Resolves when requests are answered. */
  async lead(leadership: Leadership): Promise<void> {
    this.#leadership = leadership;
    await this.config.load();
    this.ids.drop();
    this.#tso = await startTso({
      world: this.world,
      metadata: this.metadata,
      lead: leadership,
      log: this.log,
      updateIntervalMs: this.#options.tsoUpdateIntervalMs,
      windowMs: this.#options.tsoWindowMs,
      onBroken: this.#options.onBroken,
    });
    this.leaderSinceMs = this.world.clock.nowMs();
    this.bootstrapTimeNs = u64Of("raft_bootstrap_time", await this.metadata.get("raft/status/raft_bootstrap_time"));
    if ((await this.metadata.get("raft")) !== null) await this.#serve(leadership.lost);
    leadership.lost.throwIfAborted();
    this.#isLeader = true;
  }

  /** Stops all tasks and drops the leader's state. */
  async stopLeading(): Promise<void> {
    this.#isLeader = false;
    this.#isServing = false;
    this.#tso?.[Symbol.dispose]();
    this.#tso = null;
    const serving = this.#serving;
    this.#serving = null;
    if (serving !== null) {
      serving.controller.abort(new DOMException("this member is no longer the leader", "AbortError"));
      await serving.group[Symbol.asyncDispose]();
    }
    this.#leadership = null;
    this.operators.clear();
    this.stores.clear();
    this.watermarks.clear();
    this.#regionListeners.clear();
    this.config.unload();
    this.ids.drop();
    this.cluster.clear();
    try {
      this.#options.storage.flush();
    } catch (error) {
      this.log.warn("cannot save the region cache", { error });
    }
  }

  async #serve(lost: AbortSignal): Promise<void> {
    const startedMs = this.world.clock.monotonicMs();
    this.cluster.clear();
    await this.stores.load();
    await this.#options.storage.load((region) => {
      this.ids.heardOf(region.id);
      for (let at = 0; at < region.peers.length; at += peerStride) this.ids.heardOf(region.peers[at] as number);
      this.cluster.loadRegion(region);
    }, lost);
    await this.watermarks.load();
    const controller = new AbortController();
    const group = new TaskGroup();
    this.#serving = { group, controller };
    for (const component of this.components) await component.start(this, controller.signal);
    group.spawn((signal) => this.#maintain(AbortSignal.any([signal, controller.signal])));
    void group.join().catch((error: unknown) => {
      if (!controller.signal.aborted) this.#options.onBroken(error);
    });
    this.#isServing = true;
    this.log.info("serving the cluster", {
      stores: this.cluster.storeCount,
      regions: this.cluster.regionCount,
      ms: Math.round(this.world.clock.monotonicMs() - startedMs),
    });
  }

  // ── bootstrap ──

  isBootstrapped(): boolean {
    return this.#isServing;
  }

  /** Throws `HeaderRefusal` ALREADY_BOOTSTRAPPED, `invalidBootstrap`. */
  async bootstrap(store: metapb.Store | null, region: metapb.Region | null): Promise<void> {
    if (this.#isServing) throw new HeaderRefusal("ALREADY_BOOTSTRAPPED", "cluster is already bootstrapped");
    const problem = bootstrapProblem(store, region);
    if (problem !== null || store === null || region === null)
      throw pdErrors.invalidBootstrap([problem ?? "missing store meta", this.clusterId]);
    const now = this.world.clock.nowMs();
    const meta = this.stores.firstStore(store);
    const raftKey = this.metadata.keyOf("raft");
    const bootstrapTimeNs = BigInt(Math.floor(now)) * 1_000_000n;
    const isFirst = await this.metadata.transaction(
      [{ key: raftKey, target: "createRevision", is: "=", value: 0 }],
      [
        {
          op: "put",
          key: raftKey,
          value: metapb.Cluster.encode({ id: this.clusterId, max_peer_count: this.config.current.replication.maxReplicas }),
        },
        { op: "put", key: this.metadata.keyOf("raft/status/raft_bootstrap_time"), value: u64Bytes(bootstrapTimeNs) },
        { op: "put", key: this.metadata.keyOf(storeKey(meta.id)), value: metapb.Store.encode(storeMessage(meta)) },
      ],
    );
    if (!isFirst) throw new HeaderRefusal("ALREADY_BOOTSTRAPPED", "cluster is already bootstrapped");
    this.bootstrapTimeNs = bootstrapTimeNs;
    // Leftovers of an older cluster must not reappear.
    this.#options.storage.clear();
    this.#options.storage.save(regionOf(region));
    this.#options.storage.flush();
    this.log.info("the cluster is bootstrapped", { store: meta.id, region: region.id });
    if (this.#leadership === null) throw pdErrors.notLeader([]);
    await this.#serve(this.#leadership.lost);
    await this.stores.raiseClusterVersion();
  }

  async #maintain(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.world.clock.sleep(checkStoresMs, signal);
      await this.stores.advanceStates(signal);
      await this.watermarks.saveMinResolved();
    }
  }

  // ── heartbeats ──

  /** Throws `HeaderRefusal` STORE_TOMBSTONE, `storeNotFound`. */
  storeHeartbeat(request: pdpb.StoreHeartbeatRequest): StoreHeartbeatAnswer {
    const { stats } = request;
    const id = stats?.store_id ?? 0;
    this.stores.refuseBanned(id);
    const meta = this.cluster.storeMeta(id);
    if (stats !== null && meta === null) for (const component of this.components) component.onUnknownStoreHeartbeat?.(id);
    if (stats === null || meta === null) throw pdErrors.storeNotFound([id]);
    if (meta.state === "tombstone") throw new HeaderRefusal("STORE_TOMBSTONE", "store is tombstone");
    this.operators.heard(id);
    // A heartbeat with a report says nothing else: its numbers are not filled in.
    if (request.store_report === null) {
      this.cluster.takeStats(id, statsOf(stats), this.world.clock.nowMs());
      const store = this.cluster.store(id);
      if (store !== null) for (const component of this.components) component.onStoreHeartbeat?.(store, stats);
      this.stores.heard(id);
    }
    const answer: StoreHeartbeatAnswer = { replicationStatus: this.replicationStatus(), recoveryPlan: null };
    for (const component of this.components) component.answerStoreHeartbeat?.(request, answer);
    return answer;
  }

  replicationStatus(): StoreHeartbeatAnswer["replicationStatus"] {
    for (const component of this.components) {
      const status = component.replicationStatus?.();
      if (status !== undefined && status !== null) return status;
    }
    return { mode: "MAJORITY", dr_auto_sync: null };
  }

  exchangeReplication(report: dr.Report): dr.Order {
    return this.components.find((each) => each.exchangeReplication !== undefined)?.exchangeReplication?.(report) ?? dr.majorityOrder;
  }

  /** Returns the next action for the leader, if any. Throws `pdErrors`. */
  regionHeartbeat(region: RegionView): RegionAction | null {
    const leader = leaderOf(region);
    if (leader === null) throw pdErrors.invalidRegion(["its leader is not one of its peers"]);
    const store = this.cluster.storeMeta(leader.storeId);
    if (store === null) throw pdErrors.storeNotFound([leader.storeId]);
    if (store.state === "tombstone") throw new HeaderRefusal("STORE_TOMBSTONE", "store is tombstone");
    const result = this.cluster.heartbeat(region);
    this.heartbeatCount++;
    if (result.isMetaChanged) {
      this.ids.heardOf(region.meta.id);
      for (const { id, storeId } of region.meta.peers) this.ids.heardOf(Math.max(id, storeId));
      this.#options.storage.save(region.meta);
      for (const id of result.removed) {
        this.#options.storage.delete(id);
        for (const listener of this.#regionListeners) listener(id, null);
      }
    }
    if (result.isMetaChanged || result.isLeaderChanged) for (const listener of this.#regionListeners) listener(region.meta.id, region);
    for (const component of this.components) {
      const action = component.onRegionHeartbeat?.(region) ?? null;
      if (action !== null) return action;
    }
    return null;
  }

  // ── administration ──

  /** Set while the cluster is restored from disk snapshots. Stores wait until it is cleared. */
  async isSnapshotRecovering(): Promise<boolean> {
    return (await this.metadata.get(recoveringKey)) !== null;
  }

  async markSnapshotRecovering(isRecovering: boolean): Promise<void> {
    if (isRecovering) await this.metadata.put(recoveringKey, "on");
    else await this.metadata.delete(recoveringKey);
  }

  /** Forgets a region, both in memory and on disk. Returns false if it is unknown. */
  dropRegion(id: RegionId): boolean {
    const isKnown = this.cluster.region(id) !== null;
    this.#options.storage.delete(id);
    this.regions.forget(id);
    return isKnown;
  }
}
