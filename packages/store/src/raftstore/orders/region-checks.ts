/** Whole-region scans: size, split points and replica consistency. */
import { sameEpoch } from "../core/region.ts";
import { raftstoreErrors } from "../errors.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import { replicaHash } from "./hash.ts";
import type { Orders } from "./orders.ts";
import { measureRegion } from "./split-check.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly orders: Orders;
}

export class RegionChecks {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  tick(leader: Peer): void {
    const { runtime, orders } = this.#uses;
    const { tick, options } = runtime;
    if (tick % options.splitCheckTicks === 0 && this.#needsMeasuring(leader)) runtime.background(this.#splitIfLarge(leader));
    const every = options.consistencyCheckTicks;
    if (every > 0 && tick % every === leader.regionId % every) orders.attempt(leader, { kind: "computeHash" });
  }

  /** A region that stays just under its limits is not read again and again. */
  #needsMeasuring(peer: Peer): boolean {
    const { splitCheckDiffBytes, maxKeys } = this.#uses.runtime.options;
    if (peer.phase.kind !== "normal") return false;
    if (!peer.isMeasured || peer.bytesSinceCheck >= splitCheckDiffBytes) return true;
    return peer.approximateKeys >= maxKeys && peer.keysSinceCheck >= maxKeys / 16;
  }

  async #splitIfLarge(peer: Peer): Promise<void> {
    const { runtime, orders } = this.#uses;
    if (peer.isChecking) return;
    peer.isChecking = true;
    try {
      const { region } = peer;
      const since = peer.bytesSinceCheck;
      if (!peer.isMeasured) {
        const range = { start: region.startKey, end: region.endKey };
        const sizes = await Promise.all(
          (["default", "lock", "write"] as const).map((family) => runtime.engine.approximateSize(family, range)),
        );
        peer.approximateBytes = Math.max(
          1,
          sizes.reduce((sum, size) => sum + size),
        );
      } else peer.approximateBytes += since;
      peer.bytesSinceCheck -= since;
      peer.keysSinceCheck = 0;
      peer.isMeasured = true;
      const { maxBytes, maxKeys, splitBytes, splitKeys, batchSplitMax } = runtime.options;
      // Estimates include overwritten data, so the region is scanned in full only if they show it to be large.
      if (peer.approximateBytes < maxBytes && peer.approximateKeys < maxKeys) return;
      using snapshot = runtime.engine.snapshot();
      const measured = await measureRegion(snapshot, region, { bytes: splitBytes, keys: splitKeys });
      if (peer.isDestroyed || !sameEpoch(region, peer.region)) return;
      peer.approximateBytes = measured.bytes;
      peer.approximateKeys = measured.keys;
      const isLarge = measured.bytes >= maxBytes || measured.keys >= maxKeys;
      if (!isLarge || !peer.isLeader || peer.phase.kind !== "normal" || runtime.isClosed) return;
      const keys = measured.boundaries.slice(0, batchSplitMax);
      // A remainder of less than half a region stays with the preceding part.
      if (keys.length > 1 && measured.rest < 0.5 && keys.length === measured.boundaries.length) keys.pop();
      if (keys.length > 0) await orders.split(peer.regionId, keys).catch(() => {}); // the next check finds it again
    } finally {
      peer.isChecking = false;
    }
  }

  async splitInMiddle(peer: Peer): Promise<void> {
    const { runtime, orders } = this.#uses;
    using snapshot = runtime.engine.snapshot();
    const keys = Number.POSITIVE_INFINITY;
    const { bytes } = await measureRegion(snapshot, peer.region, { bytes: Number.POSITIVE_INFINITY, keys });
    const { boundaries } = await measureRegion(snapshot, peer.region, { bytes: Math.max(1, Math.floor(bytes / 2)), keys });
    const middle = boundaries[0];
    if (middle !== undefined) await orders.split(peer.regionId, [middle]);
  }

  computeHash(peer: Peer, index: number): void {
    const { runtime, orders } = this.#uses;
    const snapshot = runtime.engine.snapshot();
    const { region } = peer;
    const work = async (): Promise<void> => {
      using held = snapshot;
      const hash = await replicaHash(held, region);
      if (peer.isDestroyed || runtime.isClosed) return;
      peer.hash = { index, hash };
      if (peer.isLeader) orders.attempt(peer, { kind: "verifyHash", index, hash });
    };
    runtime.background(work());
  }

  verifyHash(peer: Peer, index: number, hash: number): void {
    if (peer.hash === null || peer.hash.index !== index || peer.hash.hash === hash) return;
    this.#uses.runtime.fatal(raftstoreErrors.replicasDiffer([peer.regionId, index]));
  }
}
