/**
 * Replaces a replica's data and log with a snapshot, in steps that a crash may separate: record "applying", reset the log, replace the
 * data, record "normal". A store that finds "applying" at its start repeats all of them (SPEC S5).
 */
import type { HardState, Ready } from "@skein/raft";
import type { LogPosition } from "../../raftlog/region-log.ts";
import type { RegionState } from "../core/codec.ts";
import type { Installing } from "../core/phase.ts";
import { membershipOf, type Region, restsOf } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import { raftstoreErrors } from "../errors.ts";
import type { Peer } from "../state/peer.ts";
import type { ReadSnapshots } from "../state/read-snapshots.ts";
import { applyStateWrite, regionStateWrite, tombstoneWrites } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { LogWriter } from "../turn/log-writer.ts";
import type { Outbox } from "../turn/outbox.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import { readChunks, type SnapshotHeader, snapshotMessage } from "./format.ts";
import type { SnapshotFile, SnapshotFiles } from "./snapshot-files.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly readSnapshots: ReadSnapshots;
  readonly outbox: Outbox;
  readonly logWriter: LogWriter;
  readonly turn: Turn;
  readonly sleep: Sleep;
  readonly lifecycle: Lifecycle;
  readonly snapshotFiles: SnapshotFiles;
}

export class Installer {
  installing = 0;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** False when Raft has no use for it. */
  offer(peer: Peer, header: SnapshotHeader): boolean {
    const { runtime, turn, sleep } = this.#uses;
    sleep.wake(peer);
    peer.raft.step(snapshotMessage(header));
    const ready = turn.takeReady(peer, runtime.world.clock.monotonicMs());
    turn.markDirty(peer);
    if (ready === null) return false;
    if (ready.snapshot === undefined) turn.handle(peer, ready);
    else this.start(peer, header, ready);
    return ready.snapshot !== undefined;
  }

  /** `ready` is null for an installation that a crash interrupted. */
  start(peer: Peer, file: SnapshotFile, ready: Ready | null): void {
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    this.#uses.runtime.background(this.#install(peer, file, ready, { kind: "installing", deferred: [], ended }).finally(resolve));
  }

  async #install(peer: Peer, file: SnapshotFile, ready: Ready | null, phase: Installing): Promise<void> {
    const { runtime, readSnapshots, logWriter, lifecycle, snapshotFiles } = this.#uses;
    const { region, index, term } = file;
    const base = { index, term };
    const { swallowed, rests } = this.#takeRange(peer, region);
    peer.enter(phase);
    peer.applyQueue = [];
    peer.failProposals("a snapshot replaced the log", (_proposal, at) => at <= index);
    const state: RegionState = { kind: "applying", region, peerId: peer.id, merge: null, snapshot: base };
    const tombstones = swallowed.flatMap((other) => tombstoneWrites(other.region, other.id));
    const applyState = applyStateWrite(region.id, { applied: index, appliedTerm: term, truncated: base });
    await runtime.engine.write([...tombstones, regionStateWrite(state), applyState], { sync: true });
    for (const other of swallowed) lifecycle.dropLog(other);
    await logWriter.reset(peer, base, ready?.hardState ?? hardStateAt(peer, base));
    for (const { rest, release } of rests) {
      await lifecycle.clear(rest);
      release();
    }
    await lifecycle.clear(region);
    if (!(await this.#ingest(file))) return lifecycle.giveUp(peer);
    await runtime.engine.write([regionStateWrite({ ...state, kind: "normal", snapshot: null })], { sync: true });
    readSnapshots.forget();
    await snapshotFiles.remove(file);
    runtime.stats.snapshotsInstalled++;
    if (!peer.isDestroyed) this.#resume(peer, base, ready, phase.deferred);
  }

  /** Ranges that this replica and overlapping ones held outside the new range stay reserved, since their next owner may be arriving. */
  #takeRange(peer: Peer, region: Region) {
    const { replicas } = this.#uses;
    const swallowed = replicas.ranges.overlapping(region).filter((other) => other !== peer);
    for (const other of swallowed) replicas.remove(other);
    const rests = (peer.isInitialized ? [...swallowed, peer] : swallowed)
      .flatMap((owner) => restsOf(owner.region, region))
      .map((rest) => ({ rest, release: replicas.reserve(rest) }));
    replicas.resize(peer, region);
    return { swallowed, rests };
  }

  /** False when the file is damaged. */
  async #ingest(snapshot: SnapshotFile): Promise<boolean> {
    const { runtime, snapshotFiles } = this.#uses;
    this.installing++;
    try {
      await using file = await snapshotFiles.read(snapshot);
      for await (const writes of readChunks(file, snapshot.region)) await runtime.engine.write(writes);
      return true;
    } catch (error) {
      if (!raftstoreErrors.snapshotDamaged.is(error) || runtime.isClosed) throw error;
      runtime.world.log.error("a snapshot is damaged on disk; discarding its replica", { region: snapshot.region.id, error });
      return false;
    } finally {
      this.installing--;
    }
  }

  #resume(peer: Peer, base: LogPosition, ready: Ready | null, deferred: readonly Ready[]): void {
    const { outbox, turn } = this.#uses;
    peer.enter({ kind: "normal" });
    peer.setApplied(base);
    peer.truncated = base;
    peer.isMeasured = false;
    if (ready === null) peer.raft.setMembership(membershipOf(peer.region));
    else {
      peer.raft.snapshotPersisted(base.index);
      for (const message of ready.messagesAfterPersist) outbox.send(peer, message);
      turn.handle(peer, { ...ready, hardState: undefined, snapshot: undefined, messagesAfterPersist: [] });
    }
    for (const later of deferred) turn.handle(peer, later);
    turn.markDirty(peer);
  }
}

function hardStateAt({ log, raft }: Peer, base: LogPosition): HardState {
  const term = Math.max(raft.term, base.term);
  return term > log.hardState.term ? { term, vote: 0, commit: base.index } : { ...log.hardState, commit: base.index };
}
