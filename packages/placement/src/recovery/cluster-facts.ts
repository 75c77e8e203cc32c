/** Facts from the placement driver's view of the cluster that a recovery needs. */
import type { ClusterView, RegionId, StoreId } from "../core/model.ts";
import type { LastKnown } from "./core/losses.ts";
import type { StoreReport, Survey } from "./core/survey.ts";

export interface Failure {
  readonly failedStores: readonly StoreId[];
  /** Stores that the placement driver does not know have failed. */
  readonly isAutoDetect: boolean;
}

function listedStores(reports: ReadonlyMap<StoreId, StoreReport>): StoreId[] {
  const listed = new Set<StoreId>();
  for (const { replicas } of reports.values()) for (const { peers } of replicas) for (const { storeId } of peers) listed.add(storeId);
  return [...listed].sort((a, b) => a - b);
}

/** Stores that replicas list and the placement driver does not know, as after it was restored from a backup. */
export function unknownStoresOf(cluster: ClusterView, reports: ReadonlyMap<StoreId, StoreReport>): StoreId[] {
  return listedStores(reports).filter((id) => cluster.store(id) === null);
}

/** The named stores, and others that replicas still list although they are buried, destroyed or detected as failed. */
export function failedStoresOf(cluster: ClusterView, failure: Failure, reports: ReadonlyMap<StoreId, StoreReport>): StoreId[] {
  const others = listedStores(reports).filter((id) => {
    const meta = cluster.store(id)?.meta;
    return meta === undefined ? failure.isAutoDetect : meta.state === "tombstone" || meta.isPhysicallyDestroyed;
  });
  return [...new Set([...failure.failedStores, ...others])].sort((a, b) => a - b);
}

export function lastKnownIn(cluster: ClusterView): LastKnown {
  return ({ start, end }) => cluster.scanRegions(Buffer.from(start, "hex"), Buffer.from(end, "hex"), Number.POSITIVE_INFINITY);
}

/** Records of a future that was lost with the failed stores. They would make the heartbeats of recovered regions look stale. */
export function recordsAhead(cluster: ClusterView, survey: Survey, isRecovered: (id: RegionId) => boolean): RegionId[] {
  const lastKnown = lastKnownIn(cluster);
  return survey.regions.flatMap((region) => {
    const { regionId, version, confVer, term } = region.newest;
    if (!isRecovered(regionId)) return [];
    // After a split that was lost, the region's id may be recorded with keys that it does not hold here.
    return [...lastKnown(region), cluster.region(regionId)].flatMap((known) => {
      if (known === null) return [];
      const { id, epoch, peers } = known.meta;
      const isFromSurvivor = peers.some((peer) => peer.id === known.leaderPeerId && survey.reports.has(peer.storeId));
      if (region.hasQuorum && isFromSurvivor) return [];
      return epoch.version > version || (id === regionId && (epoch.confVer > confVer || known.term > term)) ? id : [];
    });
  });
}
