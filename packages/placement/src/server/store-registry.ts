/** The records of the stores. Every change is durable before it becomes visible. */

import { metapb, storeMessage } from "@skein/kvproto";
import { compareVersions, plainVersion } from "../cluster/core/semver.ts";
import {
  buryStore,
  checkLabelForm,
  checkLabels,
  dueChange,
  mergeLabels,
  persistHeartbeatMs,
  putStore,
  removeStore,
  upStore,
} from "../cluster/core/store-state.ts";
import type { LiveCluster } from "../cluster/live-cluster.ts";
import type { Label, StoreId, StoreMeta, StoreView } from "../core/model.ts";
import { pdErrors } from "../errors.ts";
import type { ResettableIds } from "../tso/id-allocator.ts";
import type { PdConfigStore } from "./config/config-store.ts";
import { storeOf } from "./convert.ts";
import type { PdServices, StoreAdmin } from "./services.ts";

interface Uses extends Pick<PdServices, "world" | "log" | "metadata"> {
  readonly cluster: LiveCluster;
  readonly config: PdConfigStore;
  readonly ids: ResettableIds;
}

export const storeKey = (id: StoreId) => `raft/s/${String(id).padStart(20, "0")}`;
const weightKey = (id: StoreId, what: "leader" | "region") => `schedule/store_weight/${String(id).padStart(20, "0")}/${what}`;

export class StoreRegistry implements StoreAdmin {
  readonly #pd: Uses;
  readonly #isBanned: (id: StoreId) => boolean;
  readonly #listeners = new Set<(store: StoreView) => void>();
  readonly #persistedHeartbeatMs = new Map<StoreId, number>();
  /** Changes run one at a time, because each is checked against the result of the previous one. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(pd: Uses, isBanned: (id: StoreId) => boolean) {
    this.#pd = pd;
    this.#isBanned = isBanned;
  }

  async load(): Promise<void> {
    const weights = new Map<string, number>();
    for (const { key, value } of await this.#pd.metadata.list("schedule/store_weight/"))
      weights.set(key, Number(new TextDecoder().decode(value)));
    for (const { key, value } of await this.#pd.metadata.list("raft/s/")) {
      let meta: StoreMeta;
      try {
        meta = storeOf(metapb.Store.decode(value));
      } catch (error) {
        throw pdErrors.malformedRecord([key], error);
      }
      this.#pd.cluster.putStore(meta, {
        leader: weights.get(weightKey(meta.id, "leader")) ?? 1,
        region: weights.get(weightKey(meta.id, "region")) ?? 1,
      });
      this.#persistedHeartbeatMs.set(meta.id, meta.lastHeartbeatMs);
    }
  }

  clear(): void {
    this.#listeners.clear();
    this.#persistedHeartbeatMs.clear();
  }

  /** Checks the store that bootstraps the cluster. The caller saves it. */
  firstStore(store: metapb.Store): StoreMeta {
    return putStore([], storeOf(store), this.#rules());
  }

  refuseBanned(id: StoreId): void {
    if (this.#isBanned(id)) throw pdErrors.storeTombstone([]);
  }

  /** Throws `pdErrors`. */
  register(store: metapb.Store): Promise<void> {
    return this.#exclusively(async () => {
      this.refuseBanned(store.id);
      const others = this.#pd.cluster.stores().map(({ meta }) => meta);
      const meta = putStore(others, storeOf(store), this.#rules());
      const before = this.#pd.cluster.storeMeta(meta.id);
      this.#pd.ids.heardOf(meta.id);
      await this.#save(meta);
      // A running store registers again and again to report its folder's age.
      if (before?.startTimestampS !== meta.startTimestampS || before.address !== meta.address)
        this.#pd.log.info("a store has registered", { store: meta.id, address: meta.address, version: meta.version });
      await this.raiseClusterVersion();
    });
  }

  /** The cluster's version is that of its oldest store; it never goes back. */
  async raiseClusterVersion(): Promise<void> {
    const versions = this.#pd.cluster
      .stores()
      .filter(({ meta }) => meta.state !== "tombstone")
      .map(({ meta }) => meta.version)
      .sort(compareVersions);
    const oldest = plainVersion(versions[0] ?? "0.0.0");
    if (compareVersions(oldest, this.#pd.config.current.clusterVersion) <= 0) return;
    await this.#pd.config.replace({ ...this.#pd.config.current, clusterVersion: oldest });
    this.#pd.log.info("the cluster's version has changed", { version: oldest });
  }

  remove(id: StoreId, isPhysicallyDestroyed: boolean): Promise<void> {
    return this.#exclusively(async () => {
      const meta = removeStore(this.#pd.cluster.stores(), id, {
        isPhysicallyDestroyed,
        replicas: this.#pd.config.current.replication.maxReplicas,
      });
      if (meta === null) return;
      await this.#save(meta);
      this.#pd.log.warn("a store is going offline", { store: id, isPhysicallyDestroyed });
    });
  }

  up(id: StoreId): Promise<void> {
    return this.#exclusively(async () => {
      const meta = upStore(this.#pd.cluster.stores(), id);
      if (meta === null) return;
      await this.#save(meta);
      this.#pd.log.warn("a store is up again", { store: id });
    });
  }

  bury(id: StoreId, isForced: boolean): Promise<void> {
    return this.#exclusively(async () => {
      const meta = buryStore(this.#pd.cluster.stores(), id, isForced, this.#pd.world.clock.nowMs());
      if (meta === null) return;
      await this.#save(meta);
      this.#pd.log.warn("a store is a tombstone now", { store: id, isForced });
    });
  }

  setLabels(id: StoreId, labels: readonly Label[], isForced: boolean): Promise<void> {
    return this.#exclusively(async () => {
      const meta = this.#pd.cluster.storeMeta(id);
      if (meta === null) throw pdErrors.invalidStoreId([id]);
      checkLabelForm(labels);
      const next = isForced ? labels : mergeLabels(meta.labels, labels);
      checkLabels(next, this.#rules());
      await this.#save({ ...meta, labels: next });
    });
  }

  deleteLabel(id: StoreId, key: string): Promise<void> {
    return this.#exclusively(async () => {
      const meta = this.#pd.cluster.storeMeta(id);
      if (meta === null) throw pdErrors.invalidStoreId([id]);
      const labels = meta.labels.filter((label) => label.key.toLowerCase() !== key.toLowerCase());
      checkLabels(labels, this.#rules());
      await this.#save({ ...meta, labels });
    });
  }

  setWeight(id: StoreId, leader: number, region: number): Promise<void> {
    return this.#exclusively(async () => {
      const meta = this.#pd.cluster.storeMeta(id);
      if (meta === null) throw pdErrors.storeNotFound([id]);
      await this.#pd.metadata.write([
        { key: weightKey(id, "leader"), value: String(leader) },
        { key: weightKey(id, "region"), value: String(region) },
      ]);
      this.#pd.cluster.putStore(this.#pd.cluster.storeMeta(id) ?? meta, { leader, region });
      this.#notify(id);
    });
  }

  removeTombstones(): Promise<void> {
    return this.#exclusively(async () => {
      const failed: StoreId[] = [];
      for (const store of this.#pd.cluster.stores()) {
        if (store.meta.state !== "tombstone") continue;
        if (store.regionCount > 0) failed.push(store.meta.id);
        else await this.#forgetStore(store.meta.id);
      }
      if (failed.length > 0) throw pdErrors.tombstonesInUse([failed.join(", ")]);
    });
  }

  async #forgetStore(id: StoreId): Promise<void> {
    await this.#pd.metadata.write([
      { key: storeKey(id), value: null },
      { key: weightKey(id, "leader"), value: null },
      { key: weightKey(id, "region"), value: null },
    ]);
    this.#pd.cluster.forgetStore(id);
    this.#persistedHeartbeatMs.delete(id);
    this.#pd.log.info("removed a tombstone store", { store: id });
  }

  pauseLeader(id: StoreId, direction: "in" | "out", by: string): boolean {
    return this.#pd.cluster.pauseLeader(id, direction, by);
  }

  resumeLeader(id: StoreId, direction: "in" | "out", by: string): void {
    this.#pd.cluster.resumeLeader(id, direction, by);
  }

  onChange(listener: (store: StoreView) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Ends the preparation of new stores, buries emptied ones and forgets old tombstones. */
  async advanceStates(signal: AbortSignal): Promise<void> {
    await this.#exclusively(async () => {
      const stores = this.#pd.cluster.stores();
      const up = stores.filter(({ meta }) => meta.state === "up");
      const facts = {
        nowMs: this.#pd.world.clock.nowMs(),
        regionCount: this.#pd.cluster.regionCount,
        preparingMaxMs: this.#pd.config.current.schedule.maxStorePreparingTimeMs,
        storeCount: up.length,
        wholeSizeMib: up.reduce((sum, store) => sum + store.regionSize, 0),
      };
      for (const store of stores) {
        signal.throwIfAborted();
        const due = dueChange(store, facts);
        if (due === "forget") await this.#forgetStore(store.meta.id);
        else if (due !== null) await this.#save(due);
      }
    });
  }

  /** After a heartbeat. Its time is saved now and then, in the background. */
  heard(id: StoreId): void {
    this.#notify(id);
    const nowMs = this.#pd.world.clock.nowMs();
    if (nowMs - (this.#persistedHeartbeatMs.get(id) ?? 0) <= persistHeartbeatMs) return;
    this.#persistedHeartbeatMs.set(id, nowMs);
    void this.#exclusively(async () => {
      const meta = this.#pd.cluster.storeMeta(id);
      if (meta !== null) await this.#save(meta);
    }).catch((error: unknown) => this.#pd.log.warn("cannot save a store's heartbeat time", { store: id, error }));
  }

  #rules() {
    const { replication, clusterVersion } = this.#pd.config.current;
    return { locationLabels: replication.locationLabels, strictlyMatchLabel: replication.strictlyMatchLabel, clusterVersion };
  }

  #exclusively<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(run);
    this.#queue = result.catch(() => {});
    return result;
  }

  async #save(meta: StoreMeta): Promise<void> {
    await this.#pd.metadata.put(storeKey(meta.id), metapb.Store.encode(storeMessage(meta)));
    this.#persistedHeartbeatMs.set(meta.id, meta.lastHeartbeatMs);
    // Heartbeats may have come while it was made durable.
    const present = this.#pd.cluster.storeMeta(meta.id);
    this.#pd.cluster.putStore({ ...meta, lastHeartbeatMs: Math.max(meta.lastHeartbeatMs, present?.lastHeartbeatMs ?? 0) });
    this.#notify(meta.id);
  }

  #notify(id: StoreId): void {
    const store = this.#pd.cluster.store(id);
    if (store !== null) for (const listener of this.#listeners) listener(store);
  }
}
