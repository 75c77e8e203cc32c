/** Continuous validation of one subtask: follows replication through the source's log and compares the rows that changed. */
import { parseSize, type World } from "@skein/base";
import { comparePositions, gtidSetContains, openConnection, type Position, parseGtidSet, parsePosition } from "@skein/mysql";
import { appliedUpTo } from "../compare/applied.ts";
import { type LogMark, logEnd, markOf, positionOf } from "../compare/change-log.ts";
import { scopeOfTask } from "../compare/core/scope.ts";
import { type LiveComparison, openLiveComparison } from "../compare/live-comparison.ts";
import { createServers, type Servers } from "../compare/servers.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { positionAtTime } from "../sync/log/start-time.ts";
import { openTarget, type Target } from "../target/target.ts";
import type { SyncStatus } from "../unit.ts";
import { type Counts, checkpointStatements, loadCheckpoint, loadPending } from "./checkpoint.ts";
import { countErrors, type ErrorCount, recordErrors, totalOf } from "./error-rows.ts";
import { createValidatorTables } from "./validator-tables.ts";

export interface ValidatorRun {
  readonly world: World;
  readonly worker: string;
  readonly config: SubtaskConfig;
  readonly mode: "fast" | "full";
  /** Used if there is no checkpoint: a position, or a time in the source's zone. */
  readonly start: Position | string;
  readonly sharesTarget: boolean;
  readonly replication: () => SyncStatus | null;
}

/** While replication is catching up, validation rests this many times as long as it has worked. */
const restFactor = 9;
const restMsMax = 20_000;
const catchingUpLagMs = 2000;
const intervalMsMin = 20;

/** Its figures outlive a run, so a stopped validator still shows them. */
export class Validator {
  live: LiveComparison | null = null;
  processed: Counts = { insert: 0, update: 0, delete: 0 };
  errors: readonly ErrorCount[] = [];
  /** From this position on, differences become errors without `row-error-delay`. */
  cutover = { position: "", gtids: "" };

  /** New, ignored, resolved. */
  get errorCounts(): readonly number[] {
    return ["NewErr", "IgnoredErr", "ResolvedErr"].map((wanted) => totalOf(this.errors.filter(({ status }) => status === wanted)));
  }

  get pending(): Counts {
    const counts = { insert: 0, update: 0, delete: 0 };
    for (const { ledger } of this.live?.open ?? []) for (const { action } of ledger.rows.values()) counts[action]++;
    return counts;
  }

  /** Ends only by throwing. The next run repeats what came after the last checkpoint. */
  async run(run: ValidatorRun, signal: AbortSignal): Promise<never> {
    const { world, config, worker } = run;
    const { validator: settings, name: task, metaSchema } = config;
    await using servers = createServers(world, [config.from], config.to, Math.max(1, settings.workerCount));
    // A fence of its own keeps a replaced worker from overwriting the checkpoint, without disturbing replication.
    const fenced = { endpoint: servers.target.endpoint, task, metaSchema, sourceId: `${config.sourceId} validator`, connectionsMax: 1 };
    await using target = await openTarget(world, fenced, { role: "validator", worker, signal });
    await target.ensure(createValidatorTables(config), signal);
    await target.takeOver(signal);
    const live = await this.#resume(run, servers, signal);
    await this.#save(config, live, target, [], signal);
    this.live = live;
    let savedMs = world.clock.monotonicMs();
    for (;;) {
      const startedMs = world.clock.monotonicMs();
      const hasMore = await this.#advance(run, servers, live, signal);
      const nowMs = world.clock.monotonicMs();
      const delayMs = this.#isPastCutover(config, live.marks[0] as LogMark) ? 0 : settings.rowErrorDelayMs;
      const errors = live.confirmed.filter(({ sinceMs }) => nowMs - sinceMs >= delayMs);
      if (errors.length > 0 || nowMs - savedMs >= settings.metaFlushIntervalMs) {
        await this.#save(config, live, target, recordErrors(config, errors), signal);
        // Only now, so that no status shows them as neither pending nor errors.
        for (const { pairing, difference } of errors) live.tables.get(pairing.id)?.ledger.rows.delete(difference.key);
        savedMs = nowMs;
      }
      checkPending(config, live);
      const intervalMs = Math.min(settings.validateIntervalMs, live.open.length > 0 ? settings.checkIntervalMs : Number.POSITIVE_INFINITY);
      await world.clock.sleep(Math.max(intervalMsMin, hasMore ? 0 : intervalMs), signal);
      await giveWay(run, nowMs + Math.min(restMsMax, (nowMs - startedMs) * restFactor), signal);
    }
  }

  async #resume(run: ValidatorRun, servers: Servers, signal: AbortSignal): Promise<LiveComparison> {
    const { world, config, mode, sharesTarget } = run;
    const { owner } = await logEnd(servers.at(0), signal);
    const saved = await loadCheckpoint(servers.target.pool, config, owner, signal);
    const live = await openLiveComparison(
      {
        world,
        servers,
        scopes: [scopeOfTask(config)],
        starts: [saved?.mark ?? markOf(await firstPosition(run, servers, signal), owner)],
        keysOnly: mode === "fast",
        lookupKeysMax: Math.max(1, config.validator.batchQuerySize),
        lanes: Math.max(1, config.validator.workerCount),
        sharesTarget,
        scanRestFactor: restFactor,
      },
      signal,
    );
    await loadPending(servers.target.pool, config, live, signal);
    this.processed = saved?.processed ?? { insert: 0, update: 0, delete: 0 };
    return live;
  }

  /** Returns whether more replicated changes are waiting. */
  async #advance({ config, replication }: ValidatorRun, servers: Servers, live: LiveComparison, signal: AbortSignal): Promise<boolean> {
    const end = await logEnd(servers.at(0), signal, config.enableGtid);
    const status = replication();
    const applied = status === null || status.addedTables !== undefined ? null : appliedUpTo(end, status, config);
    if (applied === null) return false;
    const { counts } = await live.read([applied], signal);
    for (const action of ["insert", "update", "delete"] as const) this.processed[action] += counts[action];
    await live.check(signal);
    return !live.hasRead([applied]);
  }

  #isPastCutover({ flavor }: SubtaskConfig, mark: LogMark): boolean {
    const { position, gtids } = this.cutover;
    if (gtids !== "" && flavor !== "") return gtidSetContains(parseGtidSet(mark.gtids, flavor), parseGtidSet(gtids, flavor));
    return position !== "" && comparePositions(positionOf(mark), parsePosition(position)) >= 0;
  }

  async #save(config: SubtaskConfig, live: LiveComparison, target: Target, errors: readonly string[], signal: AbortSignal): Promise<void> {
    const statements = [...errors, ...checkpointStatements(config, live, this.processed)];
    await target.transaction(statements, { signal, repeat: () => statements });
    this.errors = await countErrors(target, config, signal);
  }
}

async function firstPosition({ world, start }: ValidatorRun, servers: Servers, signal: AbortSignal): Promise<Position> {
  if (typeof start !== "string") return start;
  const { endpoint } = servers.at(0);
  await using connection = await openConnection(world, endpoint, { mode: "text", signal }); // in the source's own time zone
  return (await positionAtTime(world, start, { connection, endpoint, serverId: 0 }, signal)).position;
}

async function giveWay({ world: { clock }, replication }: ValidatorRun, untilMs: number, signal: AbortSignal): Promise<void> {
  while (clock.monotonicMs() < untilMs && (replication()?.lagMs ?? 0) > catchingUpLagMs) await clock.sleep(100, signal);
}

function checkPending({ validator }: SubtaskConfig, live: LiveComparison): void {
  const bytesMax = parseSize(validator.maxPendingRowSize) ?? 0;
  const bytes = live.open.reduce((sum, { ledger }) => sum + ledger.sizeBytes, 0);
  const count = live.open.reduce((sum, { ledger }) => sum + ledger.rows.size, 0);
  if (bytes > bytesMax || count > validator.maxPendingRowCount)
    throw dmErrors.validatorTooMuch([bytes, bytesMax, count, validator.maxPendingRowCount]);
}
