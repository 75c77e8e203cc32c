/** Returns to the state before a cutover that has not finished. */
import { openTaskComparison } from "../compare/task-comparison.ts";
import { dmErrors } from "../errors.ts";
import { warnOfOtherCutovers } from "./other-tasks.ts";
import { isReadOnly, setReadOnly } from "./read-only.ts";
import { type CutoverRecord, describeRecord } from "./record.ts";
import type { RunContext } from "./run-context.ts";

const undoMsMax = 60_000;

export async function abort(run: RunContext, signal: AbortSignal): Promise<void> {
  const record = run.record.value;
  if (record?.phase === "finishing" || record?.phase === "done") throw dmErrors.cutoverState([run.request.task, describeRecord(record)]);
  const written = record?.phase === "hook" ? await writtenOnNewSide(run, record, signal) : [];
  if (written.length > 0) {
    const state = `cannot be aborted, because the new side has already been written (${written.join(", ")}): finish the cutover first`;
    throw dmErrors.cutoverState([run.request.task, state]);
  }
  await undo(run);
  run.progress.verdict = "aborted";
}

/** Has its own time limit, since the run's signal may be the reason for it. */
export async function undo(run: RunContext): Promise<void> {
  const { record: store, task, servers, leader, questions, say } = run;
  const record = store.value;
  if (record === null) return;
  const signal = AbortSignal.timeout(undoMsMax);
  await store.save({ ...record, phase: "undoing" });
  if (record.unfreezesTarget && record.equalAt.length > 0) await setReadOnly(servers.target, "of the new side", "ON", signal);
  // One unreachable source must not keep the others read-only.
  const results = await Promise.allSettled(
    task.subtasks.map(async ({ name, sourceId }, at) => {
      if (record.frozen.includes(sourceId)) {
        await setReadOnly(servers.at(at), sourceId, "OFF", signal);
        say(`Source ${sourceId} is writable again.`);
      } else say(`read_only of source ${sourceId} stays as you set it.`);
      if (leader.state.stages.get(sourceId)?.get(name) !== "Stopped") return;
      await leader.apply({ kind: "setStage", task: name, sources: [sourceId], stage: "Running" });
      await questions.waitForStage(leader, name, sourceId, "Resume", signal);
    }),
  );
  for (const [at, { sourceId }] of task.subtasks.entries())
    if (record.frozen.includes(sourceId) && results[at]?.status === "fulfilled")
      await warnOfOtherCutovers(run, sourceId, record.frozenAtMs);
  for (const result of results) if (result.status === "rejected") throw result.reason;
  await store.save(record.previous);
}

/** A hook that failed halfway may have moved some writers already. */
async function writtenOnNewSide({ task, servers, note }: RunContext, { equalAt }: CutoverRecord, signal: AbortSignal): Promise<string[]> {
  const live = await openTaskComparison(task, servers, equalAt, signal);
  const targetMark = equalAt[servers.target.index];
  if (targetMark !== undefined)
    return (await live.changesSince((await live.ends(signal)).with(servers.target.index, targetMark), signal)).tables;
  for (const { ledger } of live.tables.values()) ledger.needsScan = true;
  await live.check(signal);
  const unchecked = live.pairings.filter(({ isSkipped }) => isSkipped).map(({ id }) => id);
  if (unchecked.length > 0)
    note(`the new side has no binlog to show whether the application has written ${unchecked.join(", ")} there. Check that yourself.`);
  return live.open.map(({ pairing }) => pairing.id);
}

export async function isOldSideWritable({ servers }: RunContext, signal: AbortSignal): Promise<boolean> {
  return (await Promise.all(servers.sources.map((server) => isReadOnly(server, signal)))).includes(false);
}

/** After a failed hook, an operator may have ended the outage by hand, or the source has restarted. The hook must not move the application then. */
export async function staysOnOldSide(run: RunContext, record: CutoverRecord, signal: AbortSignal): Promise<boolean> {
  const { task, servers } = run;
  const marks = record.equalAt.slice(0, servers.sources.length);
  const live = await openTaskComparison(task, servers, marks, signal);
  if (!(await isOldSideWritable(run, signal)) && (await live.changesSince(marks, signal)).tables.length === 0) return false;
  return (await writtenOnNewSide(run, record, signal)).length === 0;
}
