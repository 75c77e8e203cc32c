/** The short status of all tasks, and the status in words. Pure. */

import { handlingOf } from "../errors.ts";
import { standingText } from "../findings.ts";
import { startAgain } from "../next-step.ts";
import type { QueryStatusListMessage, QueryStatusMessage, RelayStatusMessage, SubTaskStatusMessage } from "../wire/messages.ts";

export interface StatusSummary {
  readonly result: boolean;
  readonly msg: string;
  readonly tasks: readonly {
    readonly taskName: string;
    readonly taskStatus: string;
    readonly sources: readonly string[];
    readonly warnings?: string;
  }[];
}

interface Part {
  readonly source: QueryStatusMessage;
  readonly subtask: SubTaskStatusMessage;
}

/** Tasks in the order of their names. */
export function statusSummary(status: QueryStatusListMessage): StatusSummary {
  const parts = new Map<string, Part[]>();
  for (const source of status.sources)
    for (const subtask of source.subTaskStatus) {
      const known = parts.get(subtask.name);
      if (known === undefined) parts.set(subtask.name, [{ source, subtask }]);
      else known.push({ source, subtask });
    }
  const tasks = [...parts]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([taskName, of]) => ({
      taskName,
      taskStatus: taskStatus(taskName, of),
      sources: of.map(({ source }) => source.sourceStatus?.source ?? "").sort(),
      ...warningsNote(taskName, of),
    }));
  return { result: status.result, msg: status.msg, tasks };
}

function warningsNote(name: string, parts: readonly Part[]): { readonly warnings?: string } {
  const total = parts.reduce((sum, { subtask }) => sum + (subtask.warnings?.total ?? 0), 0);
  const blocks = parts.some(({ subtask }) => (subtask.warnings?.blocking.length ?? 0) > 0) ? ", and the task is blocked" : "";
  return total === 0
    ? {}
    : { warnings: `${total} about differences in the target${blocks}. Please run \`query-status ${name}\` to see them.` };
}

/** The first rule that matches decides. */
function taskStatus(name: string, parts: readonly Part[]): string {
  const suffix = `. Please run \`query-status ${name}\` to get more details.`;
  const isPaused = ({ subtask }: Part) => subtask.stage === "Paused";
  if (parts.some((part) => isPaused(part) && (part.subtask.result?.errors.length ?? 0) > 0))
    return `Error - Some error occurred in subtask${suffix}`;
  for (const { source, subtask } of parts) {
    const relay = source.sourceStatus?.relayStatus;
    if (subtask.stage !== "Running" || subtask.unit !== "Sync" || relay === null || relay === undefined) continue;
    const { stage } = relay;
    const errors = (relay["result"] as { readonly errors?: readonly unknown[] } | null)?.errors ?? [];
    if (errors.length > 0) return `Error - Relay status is Error${suffix}`;
    if (stage === "Paused" || stage === "Stopped") return `Error - Relay status is ${stage}${suffix}`;
  }
  if (parts.some(isPaused)) return "Paused";
  const first = parts[0]?.subtask.stage;
  return first !== undefined && parts.every(({ subtask }) => subtask.stage === first) ? first : "Running";
}

/** Summarises each subtask: its activity, speed, blocker and suggested next command. */
export function whyText(status: QueryStatusListMessage): string {
  const lines: string[] = [];
  if (!status.result) lines.push(status.msg, "  next: dmctl query-status, dmctl operate-source show");
  else if (status.msg !== "") lines.push(status.msg);
  for (const source of status.sources) {
    const id = source.sourceStatus?.source ?? "(unknown source)";
    const worker = source.sourceStatus?.worker ?? "";
    lines.push(`source ${id}, ${worker === "" ? "no worker" : `worker ${worker}`}`);
    if (!source.result) lines.push(`  blocked: ${source.msg}`, "  next: dmctl list-member --worker");
    for (const blocker of source.blockers ?? []) lines.push(`  blocked: ${blocker.what}`, `  next: ${blocker.nextStep}`);
    const relay = source.sourceStatus?.relayStatus ?? null;
    const relayBlockers = relay === null ? [] : relayLines(id, relay);
    lines.push(...relayBlockers);
    if (source.result && source.subTaskStatus.length === 0) lines.push(`  ${source.msg === "" ? "no subtask" : source.msg}`);
    for (const subtask of source.subTaskStatus) lines.push(...subtaskLines(subtask, relayBlockers.length > 0));
  }
  if (status.result && status.sources.length === 0) lines.push("no source is known", "  next: dmctl operate-source create <config-file>");
  return `${lines.join("\n")}\n`;
}

function relayLines(source: string, { stage, result }: RelayStatusMessage): string[] {
  if (stage === "Running") return [];
  const error = result?.errors[0];
  if (error === undefined || result?.isCanceled === true)
    return ["  blocked: the relay is paused", `  next: dmctl resume-relay -s ${source}`];
  return [
    `  blocked: the relay has failed with ${errorText(error)}`,
    ...(error.Workaround === "" ? [] : [`  next: ${error.Workaround}`]),
    `  next: it retries by itself once the cause is gone; check with dmctl query-status -s ${source}`,
  ];
}

function errorText({ ErrCode, ErrClass, Message, RawCause }: NonNullable<SubTaskStatusMessage["result"]>["errors"][number]): string {
  return `error ${ErrCode} (${ErrClass}): ${Message}${RawCause === "" ? "" : `: ${RawCause}`}`;
}

function subtaskLines(subtask: SubTaskStatusMessage, isRelayBlocked: boolean): string[] {
  const unit = subtask.unit === "InvalidUnit" ? "" : `, ${subtask.unit}`;
  const lines = [`  task ${subtask.name}: ${subtask.stage}${unit}${progressText(subtask)}`];
  if (subtask.detail?.until) lines.push(`    it ends at --until ${subtask.detail.until}`);
  lines.push(...tableLines(subtask), ...warningLines(subtask), ...validationLines(subtask));
  const errors = subtask.result?.errors ?? [];
  for (const error of errors) {
    lines.push(`    ${errorText(error)}`);
    if (error.Workaround !== "") lines.push(`    next: ${error.Workaround}`);
  }
  // A paused subtask's blocker repeats its error.
  const blockers = subtask.stage === "Paused" ? [] : (subtask.detail?.blockers ?? []);
  for (const blocker of blockers) lines.push(`    blocked: ${blocker.what}`, `    next: ${blocker.nextStep}`);
  if (subtask.msg !== undefined && subtask.msg !== "") lines.push(`    ${subtask.msg}`);
  if (subtask.stage === "Paused") {
    if (errors.length === 0) lines.push("    blocked: it was paused", `    next: dmctl resume-task ${subtask.name}`);
    else if (errors.every(({ ErrCode, Workaround }) => handlingOf(ErrCode).needsResume && Workaround !== startAgain))
      lines.push(`    then: dmctl resume-task ${subtask.name}`);
  } else if (errors.length === 0 && blockers.length === 0) lines.push(...unblockedLines(subtask, isRelayBlocked));
  return lines;
}

function unblockedLines({ name, stage, unit, sync }: SubTaskStatusMessage, isRelayBlocked: boolean): string[] {
  if (stage === "InvalidStage")
    return [
      "    blocked: the worker has not started it",
      "    next: if the name is right, read the worker's log, and run dmctl list-member",
    ];
  if (stage === "Stopped") return ["    blocked: it was stopped", `    next: dmctl resume-task ${name}`];
  // A full copy ends in this unit too, and the status does not tell the two apart.
  if (stage === "Finished" && unit === "Sync")
    return ["    it has finished", "    next: to go past an --until, dmctl update-task <task-file> --until <later end, or none>"];
  if (isRelayBlocked && stage === "Running" && unit === "Sync")
    return [sync?.["binlogType"] === "remote" ? "    it reads from the source instead of the relay" : "    it waits for the relay"];
  return ["    nothing blocks it"];
}

/** The validation errors that are neither ignored nor resolved. */
export function differingRows({ validation }: SubTaskStatusMessage): number {
  return Number(/\d+/.exec(validation?.errorRowsStatus ?? "")?.[0] ?? 0);
}

function validationLines(subtask: SubTaskStatusMessage): string[] {
  const count = differingRows(subtask);
  return count === 0 ? [] : [`    rows that validation found to differ: ${count}`, `    next: dmctl validation repair ${subtask.name}`];
}

function warningLines({ warnings = { total: 0, first: [], blocking: [] }, detail, stage }: SubTaskStatusMessage): string[] {
  const lines = warnings.first.flatMap(({ ErrCode, Message, Workaround }) => [
    `    warning ${ErrCode} (${standingText({ code: ErrCode, detail: Message }, warnings.blocking)}): ${Message}`,
    `    next: ${Workaround}`,
  ]);
  const [hidden, uncompared] = [warnings.total - warnings.first.length, detail?.uncomparedTables ?? 0];
  if (hidden > 0) lines.push(`    further warnings, in the worker's log: ${hidden}`);
  if (uncompared > 0) lines.push(`    tables that ${stage === "Finished" ? "were not compared" : "are not compared yet"}: ${uncompared}`);
  return lines;
}

const tablesShownMax = 3;

/** The unfinished tables with the most rows left, which decide when the copy ends. */
function tableLines({ detail }: SubTaskStatusMessage): string[] {
  return (detail?.tables ?? [])
    .filter(({ state }) => state !== "finished")
    .map((table) => ({ ...table, left: Number(table.totalRows) - Number(table.finishedRows) }))
    .sort((a, b) => b.left - a.left)
    .slice(0, tablesShownMax)
    .map(({ source, state, finishedRows, totalRows }) => `    table ${source}: ${state}, ${finishedRows} of about ${totalRows} rows`);
}

function progressText(subtask: SubTaskStatusMessage): string {
  const { detail } = subtask;
  const parts: string[] = [];
  const progress = subtask.load?.["progress"] ?? subtask.dump?.["progress"];
  if (typeof progress === "string" && progress !== "") parts.push(progress.trim());
  // A subtask that has ended still reports its last rates.
  if (detail !== null && detail !== undefined && subtask.stage !== "Stopped" && subtask.stage !== "Finished") {
    if (subtask.unit === "Sync") parts.push(`lag ${String(detail.lagMs)} ms`);
    if (detail.rowsPerSecond > 0) parts.push(`${Math.round(detail.rowsPerSecond)} rows/s`);
    if (detail.bytesPerSecond > 0) parts.push(`${(detail.bytesPerSecond / 1e6).toFixed(1)} MB/s`);
    if (Number(detail.backlogBytes) > 0) parts.push(`${(Number(detail.backlogBytes) / 1e6).toFixed(2)} MB of binlog to go`);
    const seconds = Number(detail.etaSeconds);
    if (subtask.stage === "Running" && seconds !== 0) parts.push(seconds < 0 ? "end time unknown" : `${seconds} s left`);
  }
  return parts.length === 0 ? "" : ` (${parts.join(", ")})`;
}
