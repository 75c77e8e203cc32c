/**
 * Gives added tables their history while the kept ones continue to replicate.
 *
 *   kept    ── replicate ───────────────────┐ both stop; the one that   one transaction      all tables
 *   added   ── copy ── replicate, catch up ─┘ is behind draws level  ─▶ joins their records ─▶ replicate
 *
 * Each side has its own checkpoint and fence, so a crash before that transaction resumes both, and one after it needs nothing.
 */
import { type CodedError, TaskGroup, type World } from "@skein/base";
import { currentPosition, type Position } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { asCodedError, dmErrors } from "../errors.ts";
import type { TableSelection } from "../filter/core/table-selection.ts";
import type { TaskSubtasks } from "../shard/key-collisions.ts";
import { LogOrder } from "../sync/log/core/log-order.ts";
import type { StreamGate } from "../sync/run/unit-parts.ts";
import type { SyncUnit } from "../sync/sync-unit.ts";
import { openTarget } from "../target/target.ts";
import type { SyncStatus, Unit } from "../unit.ts";
import { handOverStatements, prepareCopy } from "./added-records.ts";
import { type Split, splitTables } from "./core/scopes.ts";
import { createGate, type IsEnd } from "./gate.ts";
import { addedId, type SavedScope } from "./saved-scopes.ts";
import { connect } from "./servers.ts";
import { hasCheckpoint, type Servers } from "./survey.ts";
import type { Throttle } from "./throttle.ts";
import { streamEnded, type UnitRunner } from "./unit-runner.ts";

export interface StreamOptions {
  readonly gate: StreamGate;
  readonly selection?: TableSelection;
}

export interface ReplicationOptions {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly worker: string;
  readonly subtasks?: TaskSubtasks | undefined;
  readonly throttle: Throttle | null;
  /** The task's own stream. */
  readonly openMain: (options: StreamOptions) => Promise<SyncUnit>;
  /** A second stream from the source, under the ids in `config`. */
  readonly openAdded: (config: SubtaskConfig, options: StreamOptions) => Promise<SyncUnit>;
}

/** After this many failures of the added tables, the whole subtask pauses with the error. */
const failureCountMax = 20;
const retryMs = 3000;

export class Addition {
  /** The added tables' stream, if its last run failed: `binlog skip` and its relatives are meant for it. */
  failedStream: SyncUnit | null = null;
  readonly #options: ReplicationOptions;
  readonly #runner: UnitRunner;
  readonly #former: readonly SavedScope[];
  readonly #split: Split;
  readonly #order: LogOrder;
  readonly #addedConfig: SubtaskConfig;
  #unit: Unit | null = null;
  #isAhead = false;
  #failure: CodedError | null = null;
  #isRetrying = false;

  constructor(options: ReplicationOptions, runner: UnitRunner, former: readonly SavedScope[]) {
    const { world, config } = options;
    this.#options = options;
    this.#runner = runner;
    this.#former = former;
    this.#split = splitTables(former, config);
    this.#order = new LogOrder(config.enableGtid ? "gtid" : "file");
    // A source drops a stream when another uses its server id.
    const serverId = 2 ** 31 + (world.random.u32() >>> 1);
    this.#addedConfig = { ...config, sourceId: addedId(former, config), serverId };
  }

  async run(signal: AbortSignal): Promise<void> {
    const ends = await this.#runSideBySide(signal);
    const [behind, goal] = this.#order.reaches(ends.kept, ends.added) ? (["added", ends.kept] as const) : (["kept", ends.added] as const);
    this.#isAhead = behind === "kept";
    const unit = await this.#open(behind, (position) => this.#order.reaches(position, goal));
    await this.#runner.run(unit, signal);
    const end = this.#endOf(unit);
    if (!this.#order.reaches(end, goal) || !this.#order.reaches(goal, end)) throw streamEnded(this.#options.config);
    await this.#handOver(signal);
  }

  /** The kept tables' status, with the added ones as what the task waits for. */
  amend(sync: SyncStatus): SyncStatus {
    const status = this.#unit?.status();
    const load = status?.kind === "Load" ? status.load : null;
    let what = "added tables are being copied";
    if (load !== null) what += `: ${load.finishedRows} of about ${load.totalRows} rows`;
    if (status?.kind === "Sync") what = `added tables are catching up, ${status.sync.secondsBehindMaster} s behind`;
    if (this.#isAhead) what = "added tables are waiting for the others to reach their position";
    if (this.#isRetrying) what += `; the previous attempt failed: ${this.#failure?.message}`;
    const blocker =
      this.#failure === null || this.#isRetrying
        ? { what, nextStep: "Wait. The other tables continue to replicate." }
        : {
            what: `added tables failed: ${this.#failure.message}`,
            nextStep: "Fix the cause, or remove them with `dmctl update-task`. The worker retries.",
          };
    return {
      ...sync,
      synced: false,
      warnings: [...(this.#failure === null ? [] : [this.#failure]), ...(sync.warnings ?? [])],
      blocker: sync.blocker ?? blocker,
      etaSeconds: load?.etaSeconds ?? null,
      addedTables: load?.tables ?? [],
    };
  }

  /** Returns where the two streams stopped. */
  async #runSideBySide(signal: AbortSignal): Promise<Record<keyof Split, Position>> {
    const kept = await this.#open("kept", null);
    let added: SyncUnit | null = null;
    await using group = new TaskGroup(signal);
    // On a stop, the side that ends first must not abort the other's last transaction.
    const spawn = (work: (own: AbortSignal) => Promise<void>) =>
      group.spawn((own) => work(own).catch((error: unknown) => (this.#runner.isStopping ? undefined : Promise.reject(error))));
    spawn(async (own) => {
      if (!(await this.#runner.run(kept, own, () => added !== null && kept.flushed !== null))) throw streamEnded(this.#options.config);
    });
    spawn(async (own) => {
      added = await this.#retrying(() => this.#bringUp(kept, own), own);
    });
    await group.join();
    return { kept: this.#endOf(kept), added: this.#endOf(added) };
  }

  async #retrying<T>(attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (let count = 1; ; count++) {
      try {
        const result = await attempt();
        [this.#failure, this.#isRetrying] = [null, false];
        return result;
      } catch (error) {
        if (signal.aborted || this.#runner.isStopping || count === failureCountMax || dmErrors.fenced.is(error)) throw error;
        [this.#failure, this.#isRetrying] = [asCodedError(error), false];
        const { world, config } = this.#options;
        world.log.warn("added tables failed", { task: config.name, source: config.sourceId, count, error: this.#failure });
        await world.clock.sleep(retryMs, signal);
        this.#isRetrying = true;
      }
    }
  }

  async #bringUp(kept: SyncUnit, signal: AbortSignal): Promise<SyncUnit> {
    const { world, config, worker, throttle, subtasks } = this.#options;
    const id = this.#addedConfig.sourceId;
    if (!(await this.#ask((servers) => hasCheckpoint(servers, id), signal))) {
      await this.#ask((servers) => prepareCopy(servers, this.#split, id), signal);
      this.#unit = createCopyUnit(world, this.#addedConfig, { worker, subtasks, selection: this.#split.added, pace: throttle?.pace });
      await this.#runner.run(this.#unit, signal);
    }
    await world.faults.at("live:copied");
    // Beyond this position, neither the copy nor an earlier run has left anything that needs safe mode.
    const settled = await this.#ask(({ source }) => currentPosition(source, signal), signal);
    const unit = await this.#open("added", null);
    let keptBefore = kept.applied;
    const isClose = () => {
      const marks = [settled, keptBefore];
      keptBefore = kept.applied;
      return marks.every((mark) => mark !== null && unit.applied !== null && this.#order.reaches(unit.applied, mark));
    };
    try {
      this.failedStream = null;
      if (!(await this.#runner.run(unit, signal, isClose))) throw streamEnded(config);
      return unit;
    } catch (error) {
      if (!signal.aborted && !this.#runner.isStopping) this.failedStream = unit;
      throw error;
    }
  }

  async #open(side: keyof Split, isEnd: IsEnd | null): Promise<SyncUnit> {
    const options = { gate: createGate(this.#options.throttle, isEnd), selection: this.#split[side] };
    if (side === "kept") return this.#options.openMain(options);
    const unit = await this.#options.openAdded(this.#addedConfig, options);
    this.#unit = unit;
    return unit;
  }

  #endOf(unit: SyncUnit | null): Position {
    if (this.#runner.isStopping) throw new DOMException("replication is asked to stop", "AbortError");
    if (unit === null || unit.flushed === null) throw streamEnded(this.#options.config);
    return unit.flushed;
  }

  async #handOver(signal: AbortSignal): Promise<void> {
    const { world, config, worker } = this.#options;
    const { name: task, sourceId, metaSchema, to } = config;
    const statements = await this.#ask(
      (servers) => handOverStatements(servers, this.#split, this.#addedConfig.sourceId, this.#former),
      signal,
    );
    const place = { endpoint: endpointOf(to), task, sourceId, metaSchema, connectionsMax: 1, session: to.session };
    await using target = await openTarget(world, place, { role: "sync", worker, signal });
    await target.takeOver(signal);
    await world.faults.at("live:level");
    const lastScope = `SELECT 1 FROM ${target.metaTable("former_scope")} WHERE number = ${this.#former.at(-1)?.number}`;
    await target.transaction(statements, {
      signal,
      wasApplied: async (connection) => (await connection.query(lastScope)).rows.length === 0,
    });
    await world.faults.at("live:joined");
    world.log.info("added tables have caught up", { component: "sync", task, source: sourceId });
  }

  async #ask<T>(question: (servers: Servers) => Promise<T>, signal: AbortSignal): Promise<T> {
    const { world, config } = this.#options;
    await using source = await connect(world, config.from, signal);
    await using target = await connect(world, config.to, signal);
    return await question({ source, target, config, signal });
  }
}
