/** The second half of a cutover, after the application has moved. It is never undone, only repeated. */

import { formatPosition } from "@skein/mysql";
import { positionOf } from "../compare/change-log.ts";
import { openTaskComparison } from "../compare/task-comparison.ts";
import { dmErrors } from "../errors.ts";
import { createRowWarningTable, cutoverKey, warningStatement } from "../target/row-warning-store.ts";
import { describeRecord } from "./record.ts";
import type { RunContext } from "./run-context.ts";
import { startWayBack } from "./way-back.ts";

export async function finish(run: RunContext, signal: AbortSignal): Promise<void> {
  const { record: store, request, task, servers, progress } = run;
  const { clock, faults } = run.master.world;
  let record = store.value;
  if (record === null || record.back !== request.back || record.phase === "freezing" || record.phase === "undoing")
    throw dmErrors.cutoverState([request.task, describeRecord(record)]);
  const sourceMarks = record.equalAt.slice(0, servers.sources.length);
  if (record.phase === "hook") {
    progress.readOnlyMs = clock.nowMs() - record.frozenAtMs;
    // Before the way back starts, every change in the old side's log is a stranger's.
    const live = await openTaskComparison(task, servers, sourceMarks, signal);
    record = { ...record, phase: "finishing", lateTables: (await live.changesSince(sourceMarks, signal)).tables };
  }
  if (record.phase === "finishing") {
    await store.save(record);
    progress.phase = "finishing";
    await faults.at("cutover:finishing");
    await storeRestartWarning(run, signal);
    if (record.wayBack !== null) await startWayBack(run, record.wayBack, signal);
    await faults.at("cutover:finished");
    await store.save({ ...record, phase: "done", previous: null });
  }
  if (record.lateTables.length > 0)
    throw dmErrors.lateWrites([record.lateTables.join(", "), sourceMarks.map((mark) => formatPosition(positionOf(mark))).join(", ")]);
  progress.verdict = "equal";
}

/** For whoever starts the task again, perhaps in a cluster that knows nothing of the cutover. A return gives it new records. */
async function storeRestartWarning({ task: { subtasks }, servers }: RunContext, signal: AbortSignal): Promise<void> {
  for (const sql of [createRowWarningTable(subtasks[0]), warningStatement(subtasks[0], cutoverKey, dmErrors.checkpointBeforeCutover([]))])
    await servers.target.pool.execute(sql, signal);
}
