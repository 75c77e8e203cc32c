/** All region replicas of a store, as the rest of the server sees them. `layers.ts` shows the parts. */
import type { World } from "@skein/base";
import type { Engine } from "../engine/engine.ts";
import { openRaftLog, type RaftLogStore } from "../raftlog/raft-log-store.ts";
import type { RegionContext, RegionDescription, RegionKv, RegionSnapshot, RegionWrite } from "../region-kv.ts";
import type { PeerChange, Region } from "./core/region.ts";
import type { ReplicaReadListener } from "./data/replica-reads.ts";
import { bootstrap, identify } from "./inputs/founding.ts";
import type { SnapshotCounts } from "./inputs/reports.ts";
import { buildLayers, type Layers, type RaftStoreConfig } from "./layers.ts";
import type { Peer } from "./state/peer.ts";
import type { RaftStoreStats } from "./state/runtime.ts";
import type { TransportHandlers } from "./transport/transport.ts";

/** Opens a store: identifies it, bootstraps the cluster if nobody has, loads its regions, and starts serving. */
export async function createRaftStore(world: World, config: RaftStoreConfig): Promise<RaftStore> {
  const store = new RaftStore(world, config);
  try {
    await store.open();
  } catch (error) {
    await store[Symbol.asyncDispose]();
    throw error;
  }
  return store;
}

export class RaftStore implements RegionKv, AsyncDisposable {
  /** For simulations, which inspect individual parts and inject faults into them. */
  readonly layers: Layers;
  readonly #config: RaftStoreConfig;
  readonly #leadListeners: ((region: RegionDescription, term: number) => void)[] = [];
  #isDisposed = false;

  constructor(world: World, config: RaftStoreConfig) {
    this.#config = config;
    this.layers = buildLayers(world, config, ({ region, raft }) => {
      for (const listener of this.#leadListeners) listener(region, raft.term);
    });
  }

  async open(): Promise<void> {
    const { runtime, pd, transport, startup, inbox, snapshotReceiver, pdActions, reports, duties } = this.layers;
    const { world, engine } = runtime;
    const identity = await identify({ world, engine, pd });
    runtime.storeId = identity.storeId;
    await bootstrap({ world, engine, pd }, identity.storeId);
    const { segmentBytes, segmentsMax, cacheBytes, repairDamagedLog } = this.#config;
    runtime.log = await openRaftLog(world, {
      folder: `${this.#config.folder}/log`,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
      ...(segmentsMax === undefined ? {} : { segmentsMax }),
      ...(cacheBytes === undefined ? {} : { cacheBytes }),
      salvage: repairDamagedLog ?? false,
    });
    await runtime.log.ready();
    await this.layers.drExchange.start();
    await this.layers.copied.open(() => pd.allocId());
    await startup.load(this.#config.damagedSpans ?? []);
    const handlers: TransportHandlers = {
      onMessage: (envelope) => inbox.deliver(envelope),
      onSnapshot: (header, chunks) => snapshotReceiver.receive(header, chunks),
      onUnreachable: (storeId) => inbox.unreachable(storeId),
    };
    await transport.start(handlers, identity);
    pd.onRegionAction((action) => pdActions.carryOut(action));
    pd.onConnected(() => reports.all());
    pd.onRoom(() => reports.sendWaiting());
    startup.findLeaders();
    this.layers.liveness.start();
    runtime.every(runtime.options.tickMs, () => duties.tick());
  }

  /** Also after a failure: what the store has open is closed here, and only here. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { runtime, transport, logWriter, applier, readSnapshots } = this.layers;
    runtime.stop(new DOMException("the store is closing", "AbortError"), "the store is closing");
    if (this.#isDisposed) return;
    this.#isDisposed = true;
    await transport[Symbol.asyncDispose]();
    await runtime.close(() => logWriter.isWriting || applier.isWriting);
    readSnapshots.forget();
  }

  get storeId(): number {
    return this.layers.runtime.storeId;
  }
  get isClosed(): boolean {
    return this.layers.runtime.isClosed;
  }
  get hasRoom(): boolean {
    return this.layers.runtime.hasRoom;
  }
  set hasRoom(hasRoom: boolean) {
    this.layers.runtime.hasRoom = hasRoom;
  }
  get engine(): Engine {
    return this.layers.runtime.engine;
  }
  get log(): RaftLogStore {
    return this.layers.runtime.log;
  }
  get stats(): RaftStoreStats {
    return this.layers.runtime.stats;
  }
  get peers(): ReadonlyMap<number, Peer> {
    return this.layers.replicas.peers;
  }
  get awakeCount(): number {
    return this.layers.replicas.awake.size;
  }
  get snapshots(): SnapshotCounts {
    return this.layers.reports.snapshots;
  }

  snapshot(context: RegionContext): Promise<RegionSnapshot> {
    return this.layers.reads.snapshot(context);
  }
  write(context: RegionContext, term: number, writes: readonly RegionWrite[]): Promise<void> {
    return this.layers.writes.write(context, term, writes);
  }
  noteSafePoint(context: RegionContext, safePoint: bigint): Promise<void> {
    return this.layers.orders.noteSafePoint(context, safePoint);
  }
  onLead(listener: (region: RegionDescription, term: number) => void): void {
    this.#leadListeners.push(listener);
  }
  onReplicaRead(listener: ReplicaReadListener): void {
    this.layers.replicaReads.listen(listener);
  }
  onSafePoint(listener: (safePoint: bigint) => void): void {
    this.layers.safePoint.listen(listener);
  }

  regions(): RegionDescription[] {
    return [...this.layers.replicas.ranges].map(({ region }) => region);
  }
  split(regionId: number, keys: readonly Uint8Array[]): Promise<RegionDescription[]> {
    return this.layers.orders.split(regionId, keys);
  }
  changePeers(regionId: number, changes: readonly PeerChange[]): Promise<void> {
    return this.layers.orders.changePeers(regionId, changes);
  }
  transferLeader(regionId: number, peerId: number): boolean {
    return this.layers.orders.transferLeader(regionId, peerId);
  }
  merge(regionId: number, target: Region): Promise<void> {
    return this.layers.orders.merge(regionId, target);
  }
  checkConsistency(regionId: number): Promise<void> {
    return this.layers.orders.checkConsistency(regionId);
  }
}
