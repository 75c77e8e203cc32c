/**
 * The first half of a cutover, up to the point where dmctl runs the hook. A failure here is undone.
 *
 *   checking ─▶ comparing ─▶ freezing: read-only, drain, compare, stop the task ─▶ hook ─▶ finishing ─▶ done
 *                               └─▶ undoing: writable again, task running ◀── --abort ─┘
 */

import { formatDuration, timeLimit } from "@skein/base";
import { dropCachedNumbers } from "../compare/carry-sequences.ts";
import { logEnd } from "../compare/change-log.ts";
import type { DbConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { refuseBlocking } from "../findings.ts";
import { sayAllFindings, sayChangingFindings, sayFindings } from "./findings.ts";
import { type OldAccount, readOldAccounts } from "./old-accounts.ts";
import { beginProof, compareOnline, completeProof, type Proof } from "./proof.ts";
import { raiseCounters } from "./raise-counters.ts";
import { countPrepared, isReadOnly, roleOf, setReadOnly, setSuperReadOnly, superReadOnly } from "./read-only.ts";
import { type CutoverRecord, describeRecord } from "./record.ts";
import type { RunContext } from "./run-context.ts";
import { isOldSideWritable, staysOnOldSide, undo } from "./undo.ts";
import { addBackSource, checkWayBack, prepareWayBack, removeUnusedBackSource } from "./way-back.ts";

const usualTimeoutMs = 300_000;
const readOnlyPollMs = 200;

export async function dryRun(run: RunContext, signal: AbortSignal): Promise<void> {
  const { value } = run.record;
  if (value !== null && (value.phase !== "done" || value.back === run.request.back))
    throw dmErrors.cutoverState([run.request.task, describeRecord(value)]);
  const { proof } = await check(run, signal);
  run.progress.phase = "comparing";
  run.progress.readOnlyMs = await compareOnline(run, proof, signal);
  run.progress.verdict = "ready";
}

export async function switchOver(run: RunContext, signal: AbortSignal): Promise<void> {
  const { record, request, say } = run;
  if (isUndoable(record.value)) {
    // What was compared is lost with the earlier run, and the application should not wait for a full comparison.
    say("An earlier cutover was interrupted before the switch. Undoing it and starting again.");
    await undo(run);
  } else if (record.value?.phase === "hook" && (await staysOnOldSide(run, record.value, signal))) {
    say("The old side has been made writable or written since the interrupted cutover. Undoing it and starting again.");
    await undo(run);
  }
  const found = record.value;
  if (found === null || (found.phase === "done" && found.back !== request.back)) await reachHook(run, signal);
  else if (found.back !== request.back) throw dmErrors.cutoverState([request.task, describeRecord(found)]);
  else if (found.phase === "hook" && found.hasHook && !request.hasHook)
    throw dmErrors.cutoverState([request.task, "is waiting for its hook: pass --hook again, or `--hook true` if it has done its work"]);
  else say(found.phase === "done" ? `Task ${request.task} ${describeRecord(found)}.` : "Continuing an interrupted cutover.");
  if (record.value === found && request.reverse === "true" && found?.wayBack === null)
    run.note("--reverse is ignored. A way back can begin only at the switch, which was made without it.");
  // The old side of a finished cutover may be gone.
  if (record.value === found && (await isOldSideWritable(run, signal).catch(() => false)))
    run.note("the old side is writable again. What is written there does not reach the new side.");
  if (record.value?.phase === "hook" && record.value.unfreezesTarget) {
    await setReadOnly(run.servers.target, "of the new side", "OFF", signal);
    say("The new side is writable again.");
  }
}

const isUndoable = (record: CutoverRecord | null) => record?.phase === "freezing" || record?.phase === "undoing";

async function check(run: RunContext, signal: AbortSignal): Promise<{ readonly proof: Proof; readonly hasWayBack: boolean }> {
  const { servers, task, request, say } = run;
  const address = ({ host, port }: DbConfig) => `${host}:${port}`;
  say(`Old side: ${task.subtasks.map(({ from }) => address(from)).join(", ")}. New side: ${address(task.subtasks[0].to)}.`);
  const proof = await beginProof(run, signal);
  const { pairings } = proof.live;
  for (const [at, { sourceId, from, to }] of task.subtasks.entries()) {
    if (from.host === to.host && from.port === to.port)
      throw dmErrors.cutoverState([request.task, "has its source and target on one server, so read_only would stop both"]);
    const role = await roleOf(servers.at(at), signal);
    const advice = "stop the writes on its primary and let it catch up";
    if (role === "receiving" && !request.waitReadOnly)
      throw dmErrors.cutoverState([request.task, `reads from ${sourceId}, which is a replica: ${advice}, then add --wait-read-only`]);
    if (role !== "primary") run.note(`source ${sourceId} is or was a replica. What it has not received is lost, so first ${advice}.`);
    const prepared = (await countPrepared(servers.at(at), signal)) ?? 0;
    if (prepared > 0) run.note(`source ${sourceId} has ${prepared} prepared XA transactions. The cutover fails unless they end first.`);
    if (!request.waitReadOnly && !(await isReadOnly(servers.at(at), signal)))
      await setReadOnly(servers.at(at), sourceId, "unchanged", signal);
  }
  if (await isReadOnly(servers.target, signal)) {
    if (unfreezes(run)) await setReadOnly(servers.target, "of the new side", "unchanged", signal);
    else run.note("the new side is read-only. Your hook must make it writable.");
  }
  const accounts = await readOldAccounts(task, pairings, signal);
  const blocking = await sayAllFindings(run, pairings, accounts, signal);
  const hasWayBack = await checkWayBack(run, pairings, accounts[0] as OldAccount, signal);
  refuseBlocking(blocking);
  return { proof, hasWayBack };
}

/** Only what an earlier cutover made read-only is made writable. */
const unfreezes = ({ record }: RunContext) => (record.value?.frozen.length ?? 0) > 0;

async function reachHook(run: RunContext, signal: AbortSignal): Promise<void> {
  const { proof, hasWayBack } = await check(run, signal);
  const hadSources = run.leader.state.sources.size;
  try {
    if (hasWayBack) await addBackSource(run, signal);
    run.progress.phase = "comparing";
    await compareOnline(run, proof, signal);
    await run.attended();
    await withinTimeout(run, signal, (limited) => stopWrites(run, proof, hasWayBack, limited));
  } catch (error) {
    if (isUndoable(run.record.value)) await undo(run);
    if (run.leader.state.sources.size > hadSources) await removeUnusedBackSource(run);
    throw error;
  }
}

async function stopWrites(run: RunContext, proof: Proof, hasWayBack: boolean, signal: AbortSignal): Promise<void> {
  const { faults } = run.master.world;
  const { live } = proof;
  await faults.at("cutover:compared");
  const record = await freeze(run, hasWayBack, signal);
  await faults.at("cutover:frozen");
  const summary = await completeProof(run, proof, signal);
  // The comparison may have taken hours.
  refuseBlocking(await sayChangingFindings(run, live.pairings, signal));
  await stopTask(run, signal);
  await faults.at("cutover:stopped");
  // Before the way back takes its position, so that it does not replicate these statements.
  refuseBlocking(sayFindings(run, await raiseCounters(run.servers, live.pairings, signal)));
  await dropCachedNumbers(run.servers, live.pairings, signal);
  const wayBack = hasWayBack ? await prepareWayBack(run, live, signal) : null;
  const equalAt = await Promise.all(live.marks.map((_, at) => logEnd(run.servers.at(at), signal)));
  const { tables } = await live.changesSince(live.marks, signal);
  if (tables.length > 0) throw dmErrors.stillWritten([tables.join(", ")]);
  await run.record.save({ ...record, phase: "hook", equalAt, wayBack, summary });
  run.say(summary);
}

async function freeze(run: RunContext, hasWayBack: boolean, signal: AbortSignal): Promise<CutoverRecord> {
  const { task, servers, request, say } = run;
  const { clock } = run.master.world;
  const states = await Promise.all(servers.sources.map((server) => isReadOnly(server, signal)));
  const record: CutoverRecord = {
    phase: "freezing",
    back: request.back,
    hasHook: request.hasHook,
    frozen: request.waitReadOnly ? [] : task.subtasks.filter((_, at) => states[at] === false).map(({ sourceId }) => sourceId),
    frozenAtMs: clock.nowMs(),
    equalAt: [],
    wayBack: null,
    unfreezesTarget: unfreezes(run),
    lateTables: [],
    summary: "",
    previous: run.record.value,
  };
  await run.record.save(record);
  run.progress.phase = "freezing";
  for (const [at, { sourceId }] of task.subtasks.entries()) {
    const server = servers.at(at);
    if (record.frozen.includes(sourceId)) await setReadOnly(server, sourceId, "ON", signal);
    else if (states[at] === false) say(`Waiting for you to run SET GLOBAL read_only = ON on source ${sourceId}.`);
    while (!(await isReadOnly(server, signal))) await clock.sleep(readOnlyPollMs, signal);
    // The way back has to write there, and so may that of another task which has made it read-only.
    if (record.frozen.includes(sourceId) && !hasWayBack) await setSuperReadOnly(server, sourceId, signal);
    say(`Source ${sourceId} is read-only.`);
    if ((await superReadOnly(server, signal)) === "OFF")
      run.note(`super_read_only is OFF on source ${sourceId}, so administrators can still write there.`);
    const prepared = await countPrepared(server, signal);
    if (prepared === null) run.note(`the account of source ${sourceId} may not list prepared XA transactions.`);
    else if (prepared > 0) throw dmErrors.stillWritten([`source ${sourceId} has ${prepared} prepared XA transactions (see XA RECOVER)`]);
  }
  return record;
}

async function stopTask({ leader, task, master }: RunContext, signal: AbortSignal): Promise<void> {
  const sources = task.subtasks.map(({ sourceId }) => sourceId);
  await leader.apply({ kind: "setStage", task: task.subtasks[0].name, sources, stage: "Stopped" });
  for (const source of sources) while ((await task.status(source, signal))?.stage !== "Stopped") await master.world.clock.sleep(10, signal);
}

async function withinTimeout({ master, request }: RunContext, signal: AbortSignal, act: (signal: AbortSignal) => Promise<void>) {
  const limitMs = request.timeoutMs || usualTimeoutMs;
  using limit = timeLimit(master.world.clock, limitMs, [signal], () => dmErrors.cutoverTimeout([formatDuration(limitMs)]));
  try {
    await act(limit.signal);
  } catch (error) {
    throw limit.isOver ? limit.signal.reason : error;
  }
}
