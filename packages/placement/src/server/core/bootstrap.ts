/** Validates a bootstrap request: one store, and one region on it that covers all keys. */
import type { metapb } from "@skein/kvproto";

/** Null if the request is valid, otherwise the problem in upstream PD's wording. */
export function bootstrapProblem(store: metapb.Store | null, region: metapb.Region | null): string | null {
  if (store === null) return "missing store meta";
  if (store.id === 0) return "invalid zero store id";
  if (region === null) return "missing region meta";
  if (region.start_key.length > 0 || region.end_key.length > 0) return "invalid first region key range, must all be empty";
  if (region.id === 0) return "invalid zero region id";
  const [peer, ...others] = region.peers;
  if (peer === undefined || others.length > 0) return `invalid first region peer count ${region.peers.length}, must be 1`;
  if (peer.store_id !== store.id) return `invalid peer store id ${peer.store_id} != ${store.id}`;
  if (peer.id === 0) return "invalid zero peer id";
  return null;
}
