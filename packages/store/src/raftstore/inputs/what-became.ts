/** Looks up the region of a leaderless replica in the placement driver. */
import { compareBytes } from "@skein/base";
import { peerById, type Region, sameEpoch } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import type { PdLink } from "../pd-link.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly pd: PdLink;
  readonly centres: Centres;
  readonly lifecycle: Lifecycle;
}

/** More parts than a region can split into between two lookups. */
const ownersMax = 256;

/**
 * If the placement driver does not know the region and all its keys have newer owners, it was merged, and this replica may be replaced. It
 * stays until then, because a neighbour on this store may still need its log to absorb it.
 */
export async function askWhatBecame({ runtime, pd, lifecycle, centres }: Uses, peer: Peer): Promise<void> {
  const { region } = peer;
  let known: Region | null;
  let owner: Region | null = null;
  try {
    known = await pd.regionById(region.id);
    if (known === null) owner = await newerOwner(pd, region);
  } catch (error) {
    runtime.world.log.debug("cannot look up a region in the placement driver", { region: region.id, error }); // retried later
    return;
  }
  if (peer.isDestroyed || !sameEpoch(region, peer.region)) return;
  // After an outage, this answer may arrive before the order that freezes the store.
  if (centres.mayBePaused(runtime.world.clock)) return;
  if (known !== null && known.confVer > region.confVer && peerById(known, peer.id) === undefined) await lifecycle.destroy(peer);
  if (owner !== null) peer.mergedInto = owner.id;
}

/**
 * The region of the first key; null while any key is uncovered. The gap may still be this region's: after a split it is unknown between its
 * sibling's first report and its own, and a majority may need this replica.
 */
async function newerOwner(pd: PdLink, { id, startKey, endKey, version }: Region): Promise<Region | null> {
  let first: Region | null = null;
  let key = startKey;
  for (let asked = 0; asked < ownersMax; asked++) {
    const owner = await pd.regionByKey(key);
    if (owner === null || owner.id === id || owner.version <= version) return null;
    first ??= owner;
    if (owner.endKey.length === 0 || (endKey.length > 0 && compareBytes(owner.endKey, endKey) >= 0)) return first;
    key = owner.endKey;
  }
  return null;
}
