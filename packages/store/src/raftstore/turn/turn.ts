/**
 * Inputs reach the replicas as they arrive and mark them dirty. Once per turn of the event loop their Readies are collected:
 *
 *   ├─ messages that depend on nothing durable ──▶ outbox
 *   ├─ entries, votes, terms ──▶ one write and one sync of the log for all ──▶ promises and acknowledgements ──▶ outbox
 *   └─ committed entries, read indexes, snapshots ──▶ the layers above
 */
import { assert } from "@skein/base";
import type { Entry, Ready } from "@skein/raft";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { LogWriter } from "./log-writer.ts";
import type { Outbox } from "./outbox.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly outbox: Outbox;
  readonly logWriter: LogWriter;
}

interface Events {
  /** The last chance to give Raft input for this turn. */
  readonly onVisit: (peer: Peer) => void;
  readonly onLead: (peer: Peer) => void;
  readonly onCommitted: (peer: Peer, entries: readonly Entry[]) => void;
  readonly onReadIndexes: (peer: Peer, reads: Ready["reads"]) => void;
  readonly onEnd: () => void;
}

export class Turn {
  #dirty: Peer[] = [];
  #isDue = false;
  readonly #uses: Uses;
  readonly #events: Events;

  constructor(uses: Uses, events: Events) {
    this.#uses = uses;
    this.#events = events;
  }

  markDirty(peer: Peer): void {
    this.include(peer);
    this.runSoon();
  }

  /** Adds a replica to the next turn without scheduling one. */
  include(peer: Peer): void {
    if (peer.isDirty) return;
    peer.isDirty = true;
    this.#dirty.push(peer);
  }

  runSoon(): void {
    const { runtime } = this.#uses;
    if (this.#isDue || runtime.isClosed) return;
    this.#isDue = true;
    runtime.world.clock.afterTurn(() => {
      this.#isDue = false;
      runtime.guard(() => this.run());
    });
  }

  run(): void {
    const { runtime, outbox, logWriter } = this.#uses;
    runtime.stats.turns++;
    const nowMs = runtime.world.clock.monotonicMs();
    const dirty = this.#dirty;
    this.#dirty = [];
    for (const peer of dirty) {
      peer.isDirty = false;
      if (peer.isDestroyed) continue;
      this.#events.onVisit(peer);
      const ready = this.takeReady(peer, nowMs);
      if (ready !== null) this.handle(peer, ready);
    }
    outbox.flush();
    logWriter.start();
    this.#events.onEnd();
  }

  /** Sends what may leave at once. The rest of the Ready is for `handle`. */
  takeReady(peer: Peer, nowMs: number): Ready | null {
    const { runtime, replicas, outbox } = this.#uses;
    this.noteLeadership(peer);
    if (!peer.raft.hasReady) return null;
    let ready = peer.raft.takeReady();
    this.noteLeadership(peer);
    if (peer.isLeader) peer.noteRound(nowMs);
    if (!peer.isRecorded) {
      // A leader's lease may rest on the answer: a store that forgot having given it would vote for another leader meanwhile.
      const held = ready.messages.filter(({ kind }) => kind === "heartbeatAnswer");
      const messages = ready.messages.filter(({ kind }) => kind !== "heartbeatAnswer");
      ready = { ...ready, messages, messagesAfterPersist: [...held, ...ready.messagesAfterPersist] };
    }
    for (const message of ready.messages) outbox.send(peer, message);
    replicas.coming.note(peer, ready.committed);
    if (peer.log.missing !== null) runtime.background(this.#loadEntries(peer));
    if (peer.raft.hasReady) this.markDirty(peer); // more than fits into one Ready
    return ready;
  }

  handle(peer: Peer, ready: Ready): void {
    assert(ready.snapshot === undefined, "the installer takes a Ready with a snapshot");
    if (peer.phase.kind === "installing") return void peer.phase.deferred.push(ready);
    this.#uses.logWriter.add(peer, ready);
    if (ready.committed.length > 0) this.#events.onCommitted(peer, ready.committed);
    if (ready.reads.length > 0 || peer.readsReady.length > 0) this.#events.onReadIndexes(peer, ready.reads);
  }

  noteLeadership(peer: Peer): void {
    if (peer.leadTerm === (peer.isLeader ? peer.raft.term : 0)) return;
    const { tick } = this.#uses.runtime;
    if (!peer.isLeader) return peer.endLeading(tick);
    peer.beginLeading(tick);
    this.#events.onLead(peer);
  }

  /** Brings entries that a follower needs back into memory; its answer to the next heartbeat asks for them again. */
  async #loadEntries(peer: Peer): Promise<void> {
    await this.#uses.runtime.log.load(peer.log);
    if (peer.isDestroyed) return;
    peer.raft.ping();
    this.markDirty(peer);
  }
}
