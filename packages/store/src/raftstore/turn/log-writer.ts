/** Group commit: one write of the Raft log is in flight at a time, and everything that arrives meanwhile shares the next (SPEC S1). */
import type { Entry, HardState, Message, Ready } from "@skein/raft";
import { LogBatch, type RaftLogStore } from "../../raftlog/raft-log-store.ts";
import type { LogPosition } from "../../raftlog/region-log.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Outbox } from "./outbox.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly outbox: Outbox;
}

interface Events {
  /** There is something to write, and no turn may be due. */
  readonly onPending: () => void;
  readonly onDurable: (peer: Peer) => void;
  /** After `onDurable` for each replica of a write. */
  readonly onWritten: () => void;
}

interface AfterWrite {
  readonly peer: Peer;
  readonly last: Entry | null;
  readonly messages: readonly Message[];
  /** It counts among the replica's `writesPending`. */
  readonly counts: boolean;
  readonly whenDurable: (() => void) | null;
}

export class LogWriter {
  #batch = new LogBatch();
  #spareBatch = new LogBatch();
  #after: AfterWrite[] = [];
  #isWriting = false;
  #isPaused = false;
  readonly #uses: Uses;
  readonly #events: Events;

  constructor(uses: Uses, events: Events) {
    this.#uses = uses;
    this.#events = events;
  }

  get isWriting(): boolean {
    return this.#isWriting;
  }

  /** Queues a Ready's entries, term and vote, and holds back the messages that depend on them. */
  add(peer: Peer, { hardState, entries, messagesAfterPersist: messages }: Ready): void {
    const { log } = this.#uses.runtime;
    const said = peer.saidHardState;
    const counts = entries.length > 0 || (hardState !== undefined && (hardState.term !== said.term || hardState.vote !== said.vote));
    // A commit index alone is not worth a write, but goes with the next one: it shows a leader that lacks entries (P8).
    if (hardState !== undefined) peer.saidHardState = hardState;
    if (counts) {
      // The first record of a region must say where its log starts.
      if (peer.log.stateSegment === 0 && peer.writesPending === 0) log.reset(this.#batch, peer.log, peer.log.base);
      log.hardState(this.#batch, peer.log, peer.saidHardState);
      log.entries(this.#batch, peer.log, entries);
      peer.writesPending++;
    }
    if (peer.writesPending === 0) for (const message of messages) this.#uses.outbox.send(peer, message);
    else if (counts || messages.length > 0) this.#after.push({ peer, last: entries.at(-1) ?? null, messages, counts, whenDurable: null });
  }

  /** A new log for an empty replica's successor, with its term and vote, ordered after any of its writes still in flight. */
  inherit(empty: Peer, base: LogPosition): void {
    const { log } = this.#uses.runtime;
    const renewed = log.renew(empty.regionId, base);
    renewed.hardState = empty.saidHardState;
    log.reset(this.#batch, renewed, renewed.base);
    log.hardState(this.#batch, renewed, renewed.hardState);
  }

  /** Empties a replica's log, which then starts at `base`. */
  reset(peer: Peer, base: LogPosition, hardState: HardState): Promise<void> {
    return this.#durably(peer, true, (log) => {
      log.reset(this.#batch, peer.log, base);
      peer.saidHardState = hardState;
      log.hardState(this.#batch, peer.log, hardState);
      peer.writesPending++;
    });
  }

  destroy(peer: Peer): Promise<void> {
    return this.#durably(peer, false, (log) => log.destroy(this.#batch, peer.log));
  }

  /** Runs `work` while nothing is written to the log. */
  async pauseFor(work: () => Promise<void>): Promise<void> {
    this.#isPaused = true;
    try {
      while (this.#isWriting) await this.#uses.runtime.turnEnd();
      await work();
    } finally {
      this.#isPaused = false;
    }
    this.#events.onPending();
  }

  start(): void {
    const { runtime } = this.#uses;
    if (this.#isWriting || this.#isPaused || runtime.isClosed || (this.#batch.isEmpty && this.#after.length === 0)) return;
    const batch = this.#batch;
    const after = this.#after;
    this.#batch = this.#spareBatch;
    this.#after = [];
    this.#isWriting = true;
    runtime.log.append(batch).then(
      () => {
        this.#isWriting = false;
        batch.clear();
        this.#spareBatch = batch;
        runtime.guard(() => this.#written(after));
      },
      (error: unknown) => {
        this.#isWriting = false;
        runtime.fatal(error);
      },
    );
  }

  #written(after: readonly AfterWrite[]): void {
    for (const { peer, last, messages, counts, whenDurable } of after) {
      if (counts) {
        peer.writesPending--;
        peer.isRecorded = true;
      }
      whenDurable?.();
      if (peer.isDestroyed) continue;
      if (last !== null) peer.raft.persisted(last.index, last.term);
      for (const message of messages) this.#uses.outbox.send(peer, message);
      this.#events.onDurable(peer);
    }
    this.#events.onWritten();
  }

  /** Rejects when the store stops first. */
  #durably(peer: Peer, counts: boolean, record: (log: RaftLogStore) => void): Promise<void> {
    const { signal, log } = this.#uses.runtime;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const stopped = () => reject(signal.reason);
      signal.addEventListener("abort", stopped, { once: true });
      record(log);
      const whenDurable = () => {
        signal.removeEventListener("abort", stopped);
        resolve();
      };
      this.#after.push({ peer, last: null, messages: [], counts, whenDurable });
      this.#events.onPending();
    });
  }
}
