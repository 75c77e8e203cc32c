/** Where keys are: regions as the placement driver and the stores reported them, kept until an answer shows that they changed. */
import { compareBytes, copyBytes, isInRange, type TlsFiles, type World } from "@skein/base";
import type { metapb } from "@skein/kvproto";
import type { PdClient, RegionInfo } from "@skein/kvproto/client";
import { encodeKey, userKeyFrom } from "@skein/kvproto/keys";
import { type CachedRegion, type RegionFacts, RegionIndex } from "../core/region-index.ts";
import { kvErrors } from "../errors.ts";
import type { RetryBudget } from "../retry-budget.ts";
import { StoreConnection } from "./store-connection.ts";

/** The format of region boundaries: transactional keys are encoded, raw keys are not. */
export type KeyMode = "raw" | "txn";

/** What a client asks a placement driver about where keys are. */
export type RegionDirectory = Pick<PdClient, "getRegion" | "getPrevRegion" | "scanRegions" | "getStore">;

const noBytes = new Uint8Array(0);
/** The most regions that one lookup fetches. */
const scanRegionsMax = 128;

/** The empty key is the start of the first region. It means the end only in a "before" lookup. */
function holds({ startKey, endKey }: RegionFacts, where: "at" | "before", key: Uint8Array): boolean {
  if (where === "at") return isInRange(key, startKey, endKey);
  if (key.length === 0) return endKey.length === 0;
  return compareBytes(startKey, key) < 0 && (endKey.length === 0 || compareBytes(key, endKey) <= 0);
}

export class RegionCache {
  readonly mode: KeyMode;
  private readonly world: World;
  private readonly pd: RegionDirectory;
  private readonly tls: TlsFiles | undefined;
  private readonly index = new RegionIndex();
  private readonly connections: Map<string, StoreConnection>;
  private readonly addresses = new Map<number, string>();
  private readonly looks = new Map<string, Promise<RegionInfo | null>>();

  /** `connections` are shared by a client's caches, by address, and closed by their creator. */
  constructor(world: World, pd: RegionDirectory, mode: KeyMode, connections: Map<string, StoreConnection>, tls?: TlsFiles) {
    this.world = world;
    this.pd = pd;
    this.mode = mode;
    this.connections = connections;
    this.tls = tls;
  }

  get regionCount(): number {
    return this.index.size;
  }

  async locate(key: Uint8Array, budget: RetryBudget): Promise<CachedRegion> {
    return this.index.find(key) ?? this.load("at", key, budget);
  }

  /** The region that holds the keys right before `key`; an empty one means the end of all keys. */
  async locateBefore(key: Uint8Array, budget: RetryBudget): Promise<CachedRegion> {
    return this.index.findBefore(key) ?? this.load("before", key, budget);
  }

  /** Groups by region, in the order of the items. */
  async group<T>(items: readonly T[], keyOf: (item: T) => Uint8Array, budget: RetryBudget): Promise<Map<CachedRegion, T[]>> {
    const groups = new Map<CachedRegion, T[]>();
    let region: CachedRegion | undefined;
    for (const item of items) {
      const key = keyOf(item);
      if (region === undefined || !isInRange(key, region.startKey, region.endKey))
        region = this.index.find(key) ?? (await this.load("at", key, budget));
      const group = groups.get(region);
      if (group === undefined) groups.set(region, [item]);
      else group.push(item);
    }
    return groups;
  }

  forget(region: CachedRegion): void {
    this.index.remove(region);
  }

  /** Updates the cache with the regions that a store reported. */
  learn(regions: readonly metapb.Region[], leaderStoreId: number): void {
    for (const region of regions) {
      if (this.isEmpty(region.start_key, region.end_key)) continue;
      this.index.put(
        {
          id: region.id,
          startKey: this.userKey(region.start_key),
          endKey: this.userKey(region.end_key),
          confVer: region.region_epoch?.conf_ver ?? 0,
          version: region.region_epoch?.version ?? 0,
          replicas: region.peers.map((peer) => ({
            id: peer.id,
            storeId: peer.store_id,
            isVoter: peer.role === "Voter" || peer.role === "IncomingVoter",
          })),
        },
        leaderStoreId,
      );
    }
  }

  /** Rejects when the placement driver does not know the store. */
  async connection(storeId: number): Promise<StoreConnection> {
    let address = this.addresses.get(storeId);
    if (address === undefined) {
      const store = await this.pd.getStore(storeId);
      if (store === null || store.state === "tombstone") throw kvErrors.refused([`a request to store ${storeId}`, "the store is gone"]);
      address = store.address;
      this.addresses.set(storeId, address);
    }
    return this.connectionTo(address);
  }

  connectionTo(address: string): StoreConnection {
    let connection = this.connections.get(address);
    if (connection === undefined) {
      connection = new StoreConnection(this.world, address, this.tls);
      this.connections.set(address, connection);
    }
    return connection;
  }

  /** The store may have moved: its address is asked for again. */
  forgetStore(storeId: number): void {
    this.addresses.delete(storeId);
  }

  /** A boundary in the user's form. */
  userKey(boundary: Uint8Array): Uint8Array {
    return this.mode === "raw" ? copyBytes(boundary) : userKeyFrom(boundary);
  }

  /** Between two raw boundaries there may be no key of a transaction. Such a region is not cached. */
  private isEmpty(start: Uint8Array, end: Uint8Array): boolean {
    return end.length > 0 && compareBytes(this.userKey(start), this.userKey(end)) >= 0;
  }

  /** A user's key in the form of boundaries. */
  boundary(key: Uint8Array): Uint8Array {
    return this.mode === "raw" || key.length === 0 ? key : encodeKey(key);
  }

  private async load(where: "at" | "before", key: Uint8Array, budget: RetryBudget): Promise<CachedRegion> {
    for (;;) {
      budget.throwIfAborted();
      const info = await budget.race(this.look(where, key));
      if (info !== null && info.meta.peers.length > 0) {
        const region = this.take(info);
        // Right after a split, the cache may be newer than the placement driver.
        if (holds(region, where, key)) return region;
      }
      await budget.wait("placement", kvErrors.refused(["a region lookup", "the placement driver has no region for the key"]));
    }
  }

  /** Concurrent lookups of one key share a request. */
  private look(where: "at" | "before", key: Uint8Array): Promise<RegionInfo | null> {
    const name = `${where} ${Buffer.from(key).toString("latin1")}`;
    const known = this.looks.get(name);
    if (known !== undefined) return known;
    const look = this.ask(where, key).finally(() => this.looks.delete(name));
    this.looks.set(name, look);
    return look;
  }

  private async ask(where: "at" | "before", key: Uint8Array): Promise<RegionInfo | null> {
    const encoded = this.mode === "txn" && (where === "at" || key.length > 0) ? encodeKey(key) : key;
    if (where === "at") {
      // Prefetch the following regions, which are likely to be needed next.
      const regions = await this.pd.scanRegions(encoded, noBytes, scanRegionsMax);
      const first = regions[0];
      // If the key is in a gap (only half of a split has been reported), the list starts after it. Using the first region would skip the
      // gap.
      const isThere = first !== undefined && compareBytes(first.meta.startKey, encoded) <= 0;
      for (const region of regions.slice(isThere ? 1 : 0)) {
        const { peers, startKey, endKey } = region.meta;
        if (peers.length > 0 && region.leader !== null && !this.isEmpty(startKey, endKey)) this.take(region);
      }
      return isThere ? first : this.pd.getRegion(encoded);
    }
    if (key.length === 0) {
      // There is no greatest key, but 0xFF… sorts after any realistic one.
      return this.pd.getRegion(new Uint8Array(1024).fill(0xff));
    }
    let holder = await this.pd.getRegion(encoded);
    while (holder !== null && compareBytes(this.userKey(holder.meta.startKey), key) >= 0)
      holder = await this.pd.getPrevRegion(holder.meta.startKey);
    return holder;
  }

  private take({ meta, leader }: RegionInfo): CachedRegion {
    const facts: RegionFacts = {
      id: meta.id,
      startKey: this.userKey(meta.startKey),
      endKey: this.userKey(meta.endKey),
      confVer: meta.epoch.confVer,
      version: meta.epoch.version,
      replicas: meta.peers.map((peer) => ({
        id: peer.id,
        storeId: peer.storeId,
        isVoter: peer.role === "voter" || peer.role === "incomingVoter",
      })),
    };
    return this.index.put(facts, leader?.storeId ?? 0);
  }
}
