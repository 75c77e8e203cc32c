/** Receives snapshots into files, and offers them to their replicas when their ranges are free (SPEC S10). */
import type { Region } from "../core/region.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { SafePoint } from "../state/safe-point.ts";
import type { RollCall } from "../turn/roll-call.ts";
import type { Turn } from "../turn/turn.ts";
import { decodeHeader, type SnapshotHeader, snapshotMessage, writeChunks } from "./format.ts";
import type { Installer } from "./installer.ts";
import type { Pace } from "./pace.ts";
import type { SnapshotFiles } from "./snapshot-files.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly safePoint: SafePoint;
  readonly turn: Turn;
  readonly rollCall: RollCall;
  readonly pace: Pace;
  readonly snapshotFiles: SnapshotFiles;
  readonly installer: Installer;
}

export class SnapshotReceiver {
  receiving = 0;
  /** Snapshots waiting for a slot. */
  readonly #arriving: (() => void)[] = [];
  /** One file is placed at a time: two of the same position have the same name. */
  #placing: Promise<void> = Promise.resolve();
  #next = 0;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  async receive(headerBytes: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { runtime, pace, snapshotFiles } = this.#uses;
    const { disk } = runtime.world;
    const header = decodeHeader(headerBytes);
    if (!runtime.removedStores.has(header.from.storeId)) this.#answerOld(header);
    this.#check(header);
    await this.#arrive();
    const temporary = `${snapshotFiles.pathOf(header)}.${header.raftTerm}-${this.#next++}.tmp`;
    try {
      {
        await using file = await disk.open(temporary, { create: true });
        await writeChunks(file, header.region.id, chunks, pace);
      }
      const place = () => this.#place(header, temporary);
      this.#placing = this.#placing.then(place, place);
      await this.#placing;
    } finally {
      this.#leave();
      await disk.remove(temporary);
    }
  }

  async #place(header: SnapshotHeader, temporary: string): Promise<void> {
    const { runtime, replicas, safePoint, snapshotFiles, installer } = this.#uses;
    const { from, to, region } = header;
    this.#check(header);
    if (header.safePoint > safePoint.value) await runtime.engine.write([safePoint.raise(header.safePoint)]);
    await snapshotFiles.place(header, temporary, async () => {
      while (replicas.peers.get(region.id)?.isApplying === true && !runtime.isClosed) await runtime.turnEnd();
      this.#check(header);
      const peer = replicas.peers.get(region.id) ?? replicas.addEmpty(region.id, to.id);
      peer.storeOf.set(from.id, from.storeId);
      for (const member of region.peers) peer.storeOf.set(member.id, member.storeId);
      return installer.offer(peer, header);
    });
  }

  /** Acquires a receive slot. Each waiter holds a connection and its first chunks, so the queue is limited. */
  async #arrive(): Promise<void> {
    const { snapshotsReceivedMax } = this.#uses.runtime.options;
    if (this.receiving < snapshotsReceivedMax) this.receiving++;
    else if (this.#arriving.length < snapshotsReceivedMax * 2) await new Promise<void>((go) => this.#arriving.push(go));
    else throw new Error("too many incoming snapshots");
  }

  /** The slot passes to the oldest waiter. */
  #leave(): void {
    const next = this.#arriving.shift();
    if (next === undefined) this.receiving--;
    else next();
  }

  /** Answering an outdated snapshot shows its leader how far this replica is. */
  #answerOld(header: SnapshotHeader): void {
    const { replicas, turn } = this.#uses;
    const peer = replicas.peers.get(header.region.id);
    if (peer?.id !== header.to.id || !peer.hasData || peer.applied < header.index) return;
    peer.raft.step(snapshotMessage(header));
    turn.markDirty(peer);
  }

  /** Throws when this store has no place for it (now). */
  #check({ from, to, region, index }: SnapshotHeader): void {
    const { runtime, replicas, rollCall } = this.#uses;
    const refuse = (reason: string): never => {
      throw new Error(`the snapshot of region ${region.id} is refused: ${reason}`);
    };
    if (runtime.isClosed || to.storeId !== runtime.storeId) refuse("it is for another store");
    if (runtime.removedStores.has(from.storeId)) refuse("an unsafe recovery removed its sender");
    if (!runtime.hasRoom) refuse("the disk is full");
    const peer = replicas.peers.get(region.id);
    if (peer === undefined) {
      if (!replicas.mayCreate(region.id, to.id)) refuse("the peer was destroyed");
    } else {
      if (peer.id !== to.id) refuse("it is for another peer");
      if (peer.isInstalling) refuse("another is being installed");
      if (peer.isInitialized && peer.applied >= index) refuse("it is old");
    }
    const reserved = replicas.reservedIn(region);
    if (reserved !== undefined) refuse(`region ${reserved.id} overlaps it`);
    for (const other of replicas.ranges.overlapping(region)) {
      if (other === peer || this.#isSwallowed(other, region)) continue;
      const isCatchingUp = other.isInstalling || other.applied < other.raft.committed;
      if (!isCatchingUp) rollCall.ask(other); // it may have missed its end
      refuse(`region ${other.regionId} overlaps it`);
    }
  }

  /**
   * Whether installing `region` may end a replica that is in its way. Owners of a key have ever higher versions, so that replica is
   * outdated; but its region may live on with a smaller range, or a neighbour here may still have to absorb it.
   */
  #isSwallowed(other: Peer, region: Region): boolean {
    if (other.isApplying || other.isInstalling || region.version <= other.region.version) return false;
    const { phase } = other;
    if (phase.kind === "merging" && phase.merge.target.id === region.id) return region.version > phase.merge.target.version;
    if (other.mergedInto === 0) return false;
    const target = this.#uses.replicas.peers.get(other.mergedInto);
    return target === undefined || !target.isInitialized || target.mergedInto !== 0 || target.regionId === region.id;
  }
}
