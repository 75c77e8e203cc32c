/**
 * One run of replication, from a checkpoint until the stream ends. Each part does one job:
 *
 *   open-run ──▶ log-reader ──▶ tables (structure, filter, route, decode) ──▶ applier (net changes, lanes) ──▶ target
 *                    └────────▶ statements (drain, ddl, checkpoint with structures)
 *   pipeline: builds them     run-log: the stream and its watch     guards: comparisons and warnings
 *   follow-stream: runs the reader and the watchers
 *
 * While one batch is in flight the next one grows: a slow target makes large batches, a quick one small ones. Memory is bounded
 * by the batch limits: a transaction that is larger is applied in parts, with the checkpoint staying before it.
 */

import { formatPosition, type Position } from "@skein/mysql";
import type { StartOptions } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { followStream } from "./follow-stream.ts";
import { openRun, type Run } from "./open-run.ts";
import { buildPipeline, type Pipeline } from "./pipeline.ts";
import { RunLog } from "./run-log.ts";
import { appliedOf, type UnitParts } from "./unit-parts.ts";

/** Returns true if the stream has to start again from its checkpoint: for released shards, for new plans, or on another server. */
export async function replicate(unit: UnitParts, options: StartOptions, signal: AbortSignal): Promise<boolean> {
  const { world, config, subtasks, pace, log, link, order, progress, guards, latest, isStopAsked } = unit;
  const { warnings } = guards;
  const run = await openRun(unit, options, signal);
  const { target, master } = run;
  latest.copy = run.placedCopy;
  unit.operators.noteStart(run.start);
  const runLog = new RunLog(unit, run);
  await runLog.check(signal);
  const pipeline = await buildPipeline(unit, run, signal);
  const { applier, shards, guard } = pipeline;
  const reader = runLog.createReader(pipeline);
  latest.reader = reader;
  if (isStopAsked()) reader.stop();
  await checkpointStart(unit, run, pipeline);

  const hasApplied = (end: Position) => order.reaches(appliedOf(latest) ?? run.start, end);
  const guarded = { ...run, ...pipeline, link, subtasks, pace, hasApplied, isOwnSource: run.refuseOwnSource !== null };
  const watchers = [...runLog.watchers(pipeline), ...guards.begin(guarded)];
  const parts = { ...pipeline, clock: world.clock, log, order, target, reader, warnings, progress, sourceEnd: master };
  const wasStopped = await followStream(parts, watchers, signal);

  await guards.filters?.finish(pipeline.filterZone, signal);
  const { until } = config;
  const mayBeAhead = [guard.pendingSafeUntil, master].every((end) => end !== null && !order.reaches(applier.applied, end));
  if (until !== undefined && mayBeAhead && !isStopAsked()) warnings.raise("until", () => dmErrors.mayBePastUntil([until]));
  await warnings.saveNew(target, signal);
  if (runLog.hasMoved) link.close();
  else if (until !== undefined) await shards?.untilReleased(isStopAsked, signal);
  return !isStopAsked() && ((await shards?.goBack(run.store, signal)) === true || wasStopped || runLog.hasMoved);
}

async function checkpointStart(unit: UnitParts, run: Run, { applier, shards, guard, removed }: Pipeline): Promise<void> {
  const { isAnew, store, structures, start, options } = run;
  const clearing = isAnew ? [store.clearStatement(), ...(shards === null ? [] : [shards.holdsStatement()])] : [];
  await applier.flush([...clearing, ...structures.outdateStatements(removed, start)]);
  unit.onStarted?.(formatPosition(start));
  if (isAnew || options.safeModeDurationMs !== null) await unit.flagsUsed?.();
  unit.log.info("replication starts", { position: formatPosition(start), safeMode: guard.isSafe });
}
