/** Replication figures for `query-status`: throughput, lag and blockers. */
import type { Logger, World } from "@skein/base";
import { currentPosition, formatPosition, type Position } from "@skein/mysql";
import type { Target } from "../target/target.ts";
import { unreachableBlocker } from "../target/unreachable-blocker.ts";
import type { Blocker, SyncStatus } from "../unit.ts";
import { LagMeter } from "./core/lag.ts";
import type { LogOrder } from "./log/core/log-order.ts";
import type { Applier } from "./rows/applier.ts";
import { type SourceLink, sourceSeconds } from "./source-link.ts";

type Positions = Pick<Applier, "applied" | "flushed" | "oldestPendingMs">;
type Retries = Pick<Target, "retries">;

const pollMs = 1000;
/** A position of the source that is older proves nothing: two polls were missed. */
const lagStaleMs = 2000;
const confirmMsMax = 1000;

export class Progress {
  readonly #world: World;
  readonly #log: Logger;
  readonly #source: SourceLink;
  readonly #order: LogOrder;
  readonly #lag = new LagMeter();
  readonly #startedMs: number;
  #rates = { events: 0, rows: 0, bytes: 0, transactions: 0, rowsPerSecond: 0, bytesPerSecond: 0, transactionsPerSecond: 0, atMs: 0 };
  #target: Retries | null = null;
  #applier: Positions | null = null;
  #last: { applied: Position | null; flushed: Position | null } = { applied: null, flushed: null };
  #master: Position | null = null;
  /** When the source said so, by the local clock; null when it did not answer since. */
  #masterAtMs: number | null = null;
  #firstBinlog = "";
  #hasEnded = false;
  #polling: AbortSignal | null = null;
  // Counted by the reader.
  binlogType: "remote" | "local" = "remote";
  events = 0;
  rows = 0;
  transactions = 0;
  bytes = 0;
  /** The known blocker, or null. */
  blocker: Blocker | null = null;
  /** The DDL that is running in the target. */
  executingDdl: string | null = null;

  constructor(world: World, log: Logger, source: SourceLink, order: LogOrder) {
    this.#order = order;
    this.#world = world;
    this.#log = log;
    this.#source = source;
    this.#startedMs = world.clock.monotonicMs();
  }

  begin(master: Position, target: Retries, applier: Positions): void {
    this.#master = master;
    this.#target = target;
    this.#firstBinlog = formatPosition(applier.applied);
    this.#applier = applier;
  }

  end(): void {
    this.#last = { applied: this.#applier?.applied ?? null, flushed: this.#applier?.flushed ?? null };
    this.#hasEnded = true;
  }

  /** The applier took something in, or has done it. */
  notePending(): void {
    if (this.#applier !== null) this.#lag.setPending(this.#applier.oldestPendingMs);
  }

  /** Polls the source's position, the only way to know that replication has caught up. */
  async poll(signal: AbortSignal): Promise<void> {
    this.#polling = signal;
    for (;;) {
      await this.#ask(signal);
      this.#measure();
      await this.#world.clock.sleep(pollMs, signal);
    }
  }

  /** Users stop their writes and switch over as soon as they see `synced`, so it must not rest on the last poll. */
  async confirmSynced(): Promise<void> {
    if (this.#polling === null || !this.status().synced) return;
    const late = Promise.withResolvers<never>();
    const timer = this.#world.clock.timer(confirmMsMax, late.reject);
    await Promise.race([this.#ask(this.#polling), late.promise]).catch(() => this.#noteSilence());
    timer.cancel();
  }

  status(): SyncStatus {
    const applied = this.#applier?.applied ?? this.#last.applied;
    const flushed = this.#applier?.flushed ?? this.#last.flushed;
    const asked = this.#master;
    // The source must be at least as far as the applied position.
    const master = asked !== null && applied !== null && this.#order.reaches(applied, asked) ? applied : asked;
    // Include changes read or applied since the source was last polled.
    this.notePending();
    if (applied !== null && asked !== null && this.#masterAtMs !== null && this.#order.reaches(applied, asked))
      this.#lag.observeSource(this.#masterAtMs, false);
    const lagMs = this.#hasEnded
      ? Math.max(1, this.#lag.lagMs(this.#world.clock.nowMs(), 0))
      : this.#lag.lagMs(this.#world.clock.nowMs(), lagStaleMs);
    const seconds = Math.max(1, (this.#world.clock.monotonicMs() - this.#startedMs) / 1000);
    const { rowsPerSecond, bytesPerSecond, transactionsPerSecond } = this.#rates;
    return {
      rowsPerSecond,
      bytesPerSecond,
      etaSeconds: null, // live/supervisor.ts measures the backlog
      blocker: this.#currentBlocker(),
      totalEvents: this.events,
      totalTps: Math.round(this.transactions / seconds),
      recentTps: transactionsPerSecond,
      totalRows: this.rows,
      totalRps: Math.round(this.rows / seconds),
      recentRps: rowsPerSecond,
      masterBinlog: master === null ? "" : formatPosition(master),
      masterBinlogGtid: master?.gtidSet?.toString() ?? "",
      syncerBinlog: applied === null ? "" : formatPosition(applied),
      syncerBinlogGtid: applied?.gtidSet?.toString() ?? "",
      firstBinlog: this.#firstBinlog,
      flushedBinlog: flushed === null ? "" : formatPosition(flushed),
      flushedBinlogGtid: flushed?.gtidSet?.toString() ?? "",
      synced: applied !== null && master !== null && lagMs === 0,
      binlogType: this.binlogType,
      secondsBehindMaster: Math.ceil(lagMs / 1000),
      lagMs,
      blockingDdls: this.executingDdl === null ? [] : [this.executingDdl],
      unresolvedGroups: [],
      blockDdlOwner: "",
      conflictMessage: "",
      ioTotalBytes: this.bytes,
    };
  }

  async #ask(signal: AbortSignal): Promise<void> {
    try {
      const source = await this.#source.get(signal);
      const beforeMs = this.#world.clock.nowMs();
      const seconds = await sourceSeconds(source, signal);
      const appliedBefore = this.#applier?.applied ?? null;
      this.#master = await currentPosition(source, signal);
      const nowMs = this.#world.clock.nowMs();
      this.#lag.setClockOffset(seconds * 1000 - (beforeMs + nowMs) / 2);
      this.#masterAtMs = beforeMs;
      this.#lag.observeSource(beforeMs, appliedBefore === null || !this.#order.reaches(appliedBefore, this.#master));
    } catch (error) {
      signal.throwIfAborted();
      // The stream has its own connection and its own errors; until the source answers again the lag grows.
      this.#noteSilence();
      this.#log.debug("the source did not answer", { error });
    }
  }

  #noteSilence(): void {
    this.#masterAtMs = null;
    this.#lag.observeSource(this.#world.clock.nowMs(), true);
  }

  #measure(): void {
    const nowMs = this.#world.clock.monotonicMs();
    const last = this.#rates;
    const seconds = (nowMs - last.atMs) / 1000;
    const counts = { events: this.events, rows: this.rows, bytes: this.bytes, transactions: this.transactions, atMs: nowMs };
    if (last.atMs === 0 || seconds <= 0) {
      this.#rates = { ...last, ...counts };
      return;
    }
    this.#rates = {
      ...counts,
      rowsPerSecond: Math.round((this.rows - last.rows) / seconds),
      bytesPerSecond: Math.round((this.bytes - last.bytes) / seconds),
      transactionsPerSecond: Math.round((this.transactions - last.transactions) / seconds),
    };
  }

  #currentBlocker(): Blocker | null {
    const retries = this.#target?.retries;
    const known = (retries && unreachableBlocker(retries)) ?? this.blocker;
    if (known !== null) return known;
    if (this.executingDdl !== null) {
      return {
        what: `a DDL is running in the target: ${this.executingDdl}`,
        nextStep: "Wait, or look at SHOW PROCESSLIST in the target.",
      };
    }
    if (retries !== undefined && retries.count > 0 && (this.#applier?.oldestPendingMs ?? null) !== null) {
      return {
        what: `a transaction is blocked in the target: ${retries.last}`,
        nextStep: "Look for long transactions in the target (SHOW PROCESSLIST).",
      };
    }
    return null;
  }
}
