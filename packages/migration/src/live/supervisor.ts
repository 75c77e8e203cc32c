/**
 * Runs beside a unit: throttles it, and finds out what holds it up and when it will be done. A unit that keeps up and has no
 * `throttle` causes no queries.
 */

import { TaskGroup, type World } from "@skein/base";
import { type DurationSample, withSample } from "@skein/dashboard/page";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Blocker, ProgressStatus, SyncStatus, Unit, UnitStatus } from "../unit.ts";
import { BacklogMeter, backlogBytes } from "./core/backlog.ts";
import { findPreparedWait, findSourceWait, findTargetWait } from "./lock-waits.ts";
import { Probe } from "./servers.ts";
import { Throttle } from "./throttle.ts";

const lookMs = 1000;
const looksPerLogLine = 10;
/** Less lag is the normal state of a busy task. */
const behindMsMin = 2000;

export class Supervisor {
  readonly throttle: Throttle | null;
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #backlog = new BacklogMeter();
  #lagHistory: readonly DurationSample[] = [];
  #wait: Blocker | null = null;

  constructor(world: World, config: SubtaskConfig) {
    this.#world = world;
    this.#config = config;
    this.throttle = config.throttle ? new Throttle(world, config, config.throttle) : null;
  }

  supervise(unit: Unit): Unit {
    return {
      get kind() {
        return unit.kind;
      },
      get epoch() {
        return unit.epoch ?? 0;
      },
      run: async (signal) => {
        await using beside = new TaskGroup(signal);
        beside.spawn(async (own) => this.throttle?.watch(own));
        beside.spawn((own) => this.#watch(unit, own));
        await unit.run(beside.signal);
      },
      stop: (graceMs) => {
        const stopped = unit.stop(graceMs);
        this.throttle?.release();
        return stopped;
      },
      status: () => this.#amend(unit.status()),
      [Symbol.asyncDispose]: () => unit[Symbol.asyncDispose](),
    };
  }

  async #watch(unit: Unit, signal: AbortSignal): Promise<void> {
    using source = new Probe(this.#world, this.#config.from);
    using target = new Probe(this.#world, this.#config.to);
    let before: string | number | null = null;
    for (let look = 1; ; look++) {
      await this.#world.clock.sleep(lookMs, signal);
      const status = unit.status();
      const mark = markOf(status);
      const isStalled = mark !== null && mark === before;
      const isCopying = status.kind !== "Sync" || status.sync.addedTables !== undefined;
      const inSource = isStalled && isCopying ? await findSourceWait(source, signal) : null;
      const locked = inSource ?? (isStalled ? await findTargetWait(target, this.#config, signal) : null);
      this.#wait = locked ?? (isStalled && isCopying ? await findPreparedWait(source, signal) : null);
      before = mark;
      if (status.kind !== "Sync") {
        if (look % looksPerLogLine === 0) this.#logProgress(status);
        continue;
      }
      this.#lagHistory = withSample(this.#lagHistory, this.#world.clock.nowMs(), status.sync.lagMs / 1000);
      this.#backlog.note(this.#world.clock.monotonicMs(), await readBacklog(source, status.sync, signal));
    }
  }

  #logProgress(status: Exclude<UnitStatus, { readonly kind: "Sync" }>): void {
    const { finishedRows, finishedBytes, etaSeconds, blocker } = this.#withHold(status.kind === "Dump" ? status.dump : status.load);
    const totalRows = status.kind === "Dump" ? status.dump.estimateTotalRows : status.load.totalRows;
    const { name: task, sourceId: source } = this.#config;
    this.#world.log.info("progress", {
      task,
      source,
      unit: status.kind,
      finishedRows,
      totalRows,
      finishedBytes,
      etaSeconds,
      blocker: blocker?.what,
    });
  }

  #amend(status: UnitStatus): UnitStatus {
    if (status.kind === "Dump") return { ...status, dump: this.#withHold(status.dump) };
    if (status.kind === "Load") return { ...status, load: this.#withHold(status.load) };
    return { ...status, sync: this.#withHold(this.#withBacklog({ ...status.sync, lagHistory: this.#lagHistory })) };
  }

  /** Nobody knows how long a hold lasts, so there is no end time during one. */
  #withHold<T extends ProgressStatus>(progress: T): T {
    const blocker = this.throttle?.blocker ?? this.#wait;
    return blocker === null ? progress : { ...progress, blocker, etaSeconds: null };
  }

  #withBacklog(sync: SyncStatus): SyncStatus {
    const { bytes, outlook } = this.#backlog;
    if (sync.lagMs < behindMsMin) return sync.blocker === null && sync.syncerBinlog !== "" ? { ...sync, etaSeconds: 0 } : sync;
    if (sync.blocker !== null || outlook === "unknown") return { ...sync, backlogBytes: bytes };
    if (outlook !== "never") return { ...sync, backlogBytes: bytes, etaSeconds: outlook };
    const blocker = {
      what: "the source writes faster than the target applies, so the backlog grows",
      nextStep: "Check the target's load. If it has room, raise `worker-count` and run `dmctl update-task`.",
    };
    return { ...sync, backlogBytes: bytes, blocker };
  }
}

/** Changes whenever the unit makes progress; null while it has nothing to write. */
function markOf(status: UnitStatus): string | number | null {
  if (status.kind !== "Sync")
    return status.kind === "Load" ? (status.load.sentBytes ?? status.load.finishedBytes) : status.dump.finishedBytes;
  const { lagMs, syncerBinlog, addedTables } = status.sync;
  return lagMs >= behindMsMin ? syncerBinlog : (addedTables?.reduce((sum, { finishedRows }) => sum + finishedRows, 0) ?? null);
}

async function readBacklog(source: Probe, sync: SyncStatus, signal: AbortSignal): Promise<number | null> {
  if (sync.lagMs < behindMsMin) return null;
  const rows = await source.ask("SHOW BINARY LOGS", signal);
  if (rows instanceof Error) return null;
  const files = rows.map(([name = "", bytes]) => ({ name, bytes: Number(bytes) }));
  return backlogBytes(files, sync.syncerBinlog);
}
