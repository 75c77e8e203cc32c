/** Identifies the owner of an engine's data, and bootstraps the cluster from the first store. */
import type { World } from "@skein/base";
import { pdClientErrors } from "@skein/kvproto/client";
import type { Engine, EngineReader, EngineWrite } from "../../engine/engine.ts";
import { applyStateKey, bootstrapKey, decodeRegionState, identKey, type RegionState, regionStateKey } from "../core/codec.ts";
import { raftstoreErrors } from "../errors.ts";
import type { PdLink } from "../pd-link.ts";
import { applyStateWrite, initialApplyState, regionStateWrite } from "../state/records.ts";

interface Founder {
  readonly engine: Engine;
  readonly pd: PdLink;
  readonly world: World;
}

export interface StoreIdent {
  readonly clusterId: bigint;
  readonly storeId: number;
}

/** The store that owns the engine's data; null for a new engine. */
export function identIn(engine: EngineReader): StoreIdent | null {
  const ident = engine.get("local", identKey);
  if (ident === null) return null;
  const view = new DataView(ident.buffer, ident.byteOffset, ident.byteLength);
  return { clusterId: view.getBigUint64(0), storeId: Number(view.getBigUint64(8)) };
}

/** Identifies the store, allocating an id for a new one. Rejects with `foreignCluster` or `dataWithoutIdent`. */
export async function identify({ engine, pd }: Founder): Promise<StoreIdent> {
  const clusterId = await pd.clusterId();
  const ident = identIn(engine);
  if (ident !== null) {
    if (ident.clusterId !== clusterId) throw raftstoreErrors.foreignCluster([String(ident.clusterId), String(clusterId)]);
    return ident;
  }
  for (const family of ["default", "lock", "write", "local"] as const)
    for await (const _block of engine.scan(family, { start: new Uint8Array(0), end: new Uint8Array(0) }, { limit: 1 }))
      throw raftstoreErrors.dataWithoutIdent([]);
  const storeId = await pd.allocId();
  const value = new Uint8Array(16);
  const view = new DataView(value.buffer);
  view.setBigUint64(0, clusterId);
  view.setBigUint64(8, BigInt(storeId));
  await engine.write([{ kind: "put", family: "local", key: identKey, value }], { sync: true });
  return { clusterId, storeId };
}

/** The first store creates the first region. It records the attempt first, so that it can look up the outcome after a crash. */
export async function bootstrap({ engine, pd, world }: Founder, storeId: number): Promise<void> {
  const prepared = engine.get("local", bootstrapKey);
  let region = prepared === null ? null : decodeRegionState(prepared).region;
  if (region === null) {
    if (await pd.isBootstrapped()) return;
    const id = await pd.allocId();
    const peerId = await pd.allocId();
    const none = new Uint8Array(0);
    region = { id, startKey: none, endKey: none, confVer: 1, version: 1, peers: [{ id: peerId, storeId, role: "voter" }] };
    const state: RegionState = { kind: "normal", region, peerId, merge: null, snapshot: null };
    const write = regionStateWrite(state) as Extract<EngineWrite, { kind: "put" }>;
    await engine.write([write, { ...write, key: bootstrapKey }, applyStateWrite(id, initialApplyState)], { sync: true });
  }
  const { id } = region;
  let isOurs = !(await pd.isBootstrapped()) && (await pd.bootstrap(storeId, region));
  if (!isOurs) isOurs = (await onceServed(world, () => pd.regionById(id)))?.peers.some((peer) => peer.id === region.peers[0]?.id) === true;
  // The placement driver may know of a bootstrap but not its region, which its members learn from heartbeats. This store has not registered
  // yet, so its record can only have come from the bootstrap.
  if (!isOurs) isOurs = (await pd.storeAddress(storeId)) !== null;
  const writes: EngineWrite[] = [{ kind: "delete", family: "local", key: bootstrapKey }];
  if (!isOurs)
    for (const key of [regionStateKey(region.id), applyStateKey(region.id)]) writes.push({ kind: "delete", family: "local", key });
  await engine.write(writes, { sync: true });
}

/** How long to wait for a placement driver to serve a newly bootstrapped cluster. */
const servedTriesMax = 100;
const servedTryMs = 100;

/** A placement driver that has just accepted another store's bootstrap rejects cluster requests until it starts serving. */
async function onceServed<T>({ clock }: Pick<World, "clock">, ask: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await ask();
    } catch (error) {
      if (tries >= servedTriesMax || !pdClientErrors.notBootstrapped.is(error)) throw error;
      await clock.sleep(servedTryMs);
    }
  }
}
