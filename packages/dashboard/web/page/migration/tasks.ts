import { openDialog, planned } from "../dialog.ts";
import { type Content, tag } from "../dom.ts";
import { graph } from "../graph.ts";
import { badge, button, card, count, duration, facts, folded, list, notice, row, shellWord, table, text } from "../widgets.ts";
import { api, type Overview, type Source, type Subtask, taskPath } from "./api.ts";
import { openCutover } from "./cutover.ts";
import { newTask } from "./new-task.ts";
import { addSourceButton } from "./sources.ts";

const phases: Readonly<Record<string, string>> = { Dump: "Reading", Load: "Copying", Sync: "Replicating" };
const warningsShownMax = 5;

export function tasksView({ sources, locks }: Overview): Content {
  if (sources.length === 0) return [text("To begin, add the server that you want to migrate from."), addSourceButton];
  const names = [...new Set(sources.flatMap(({ tasks }) => tasks))].sort();
  return [
    button("New task", () => openDialog(newTask(sources, names)), "primary"),
    names.length === 0 && text("There are no tasks yet."),
    names.map((name) =>
      taskCard(
        name,
        sources.filter(({ tasks }) => tasks.includes(name)),
        { hasLock: locks.some(({ task }) => task === name), isWayBack: names.some((other) => name === `${other}-back`) },
      ),
    ),
  ];
}

function taskCard(name: string, sources: readonly Source[], { hasLock, isWayBack }: Record<"hasLock" | "isWayBack", boolean>): Content {
  const parts = sources.map((source) => ({ source, subtask: source.subtasks.find((each) => each.name === name) }));
  const lags = parts.flatMap(({ source, subtask }) => {
    const samples = subtask?.detail?.lagHistory.map(({ time, seconds }) => [time, seconds < 0 ? null : seconds] as const) ?? [];
    return subtask?.unit === "Sync" && subtask.stage === "Running" ? [{ label: source.name, samples }] : [];
  });
  return card(
    name,
    row(
      actions(
        name,
        parts.map(({ subtask }) => subtask),
      ),
      !isWayBack && parts.some(({ subtask }) => subtask?.unit === "Sync") && button("Cutover", () => void openCutover(name)),
    ),
    hasLock && text(tag("a", { href: "#ddl-locks" }, "A DDL lock is open.")),
    parts.map(({ source, subtask }) =>
      tag(
        "div",
        { class: "box stack" },
        row(tag("h3", {}, `${source.name} `, tag("small", {}, source.worker && `on ${source.worker}`)), stageBadge(subtask)),
        subtask && progress(subtask),
        source.blockers.map(({ what, nextStep }) => notice("bad", what, nextStep)),
        subtask && problems(subtask),
        subtask && differences(subtask),
      ),
    ),
    lags.length > 0 && graph("Lag", lags),
  );
}

function actions(name: string, subtasks: readonly (Subtask | undefined)[]): Content {
  const [subject, path] = [`task ${name}`, taskPath(name)];
  const pausing = text("The task stops writing and keeps its place. The source must keep its binlog until you resume.");
  const removal = list([
    "Copying and replication stop on all its sources.",
    `The cluster forgets its configuration. To save that first: dmctl config task ${shellWord(name)}`,
    "The target keeps its tables and the checkpoint, so dmctl start-task can continue from here.",
  ]);
  const stages = subtasks.map((subtask) => subtask?.stage);
  // A stopped subtask with a blocker belongs to a cutover, which alone may start it.
  const isResting = stages.includes("Paused") || subtasks.some((each) => each?.stage === "Stopped" && !each.detail?.blockers.length);
  return [
    stages.includes("Running") && planned("Pause", subject, pausing, () => api("POST", `${path}/stop`)),
    isResting && planned("Resume", subject, text("The task continues from its checkpoint."), () => api("POST", `${path}/start`)),
    planned("Remove", subject, removal, () => api("DELETE", `${path}?force=true&keep_meta=true`), true),
  ];
}

function stageBadge(subtask: Subtask | undefined): Content {
  if (subtask === undefined) return badge("bad", "No status");
  if (subtask.result?.errors.length) return badge("bad", `${subtask.stage} by an error`);
  const isWell = ["Running", "Finished"].includes(subtask.stage) && !subtask.detail?.blockers.length;
  return badge(isWell ? "good" : "warn", subtask.stage);
}

function progress({ stage, unit, dump, load, sync, validation, detail }: Subtask): Content {
  if (!detail) return null;
  const isRunning = stage === "Running";
  const percent = (load ?? dump)?.progress;
  const left = Number(detail.etaSeconds);
  const open = detail.tables.filter(({ state }) => state !== "finished");
  const rows = open.map((each) => [each.source, each.target, each.state, `${count(each.finishedRows)} of about ${count(each.totalRows)}`]);
  return [
    facts({
      Phase: stage !== "Stopped" && stage !== "Finished" && (phases[unit] ?? unit),
      Done: percent ?? false,
      Lag: isRunning && sync !== undefined && duration(Number(detail.lagMs) / 1000),
      "Rows per second": isRunning && count(detail.rowsPerSecond),
      "Time left": isRunning && left !== 0 && (left < 0 ? "unknown" : `about ${duration(left)}`),
      Position: sync?.syncerBinlog || false,
      Validation: validation ? `${validation.stage}; errors ${validation.errorRowsStatus}` : false,
    }),
    percent !== undefined && tag("progress", { max: 100, value: Number.parseFloat(percent), "aria-label": "Copy" }),
    open.length > 0 && folded(`Tables to go: ${open.length} of ${detail.tables.length}`, table(["Table", "Target", "State", "Rows"], rows)),
  ];
}

function problems({ result, detail }: Subtask): Content {
  if (!result?.errors.length) return detail?.blockers.map(({ what, nextStep }) => notice("warn", what, nextStep));
  return result.errors.map(({ ErrCode, Message, RawCause, Workaround }) =>
    notice("bad", `Error ${ErrCode}: ${Message}${RawCause && `: ${RawCause}`}`, Workaround || "Fix the cause, then resume the task."),
  );
}

function differences({ name, warnings, differingRows: rows }: Subtask): Content {
  const shown = warnings?.first.slice(0, warningsShownMax) ?? [];
  const more = (warnings?.total ?? 0) - shown.length;
  return [
    rows > 0 && notice("bad", `Rows that validation found to differ: ${count(rows)}`, `dmctl validation repair ${shellWord(name)}`),
    shown.map(({ ErrCode, Message, Workaround }) => notice("warn", `Warning ${ErrCode}: ${Message}`, Workaround)),
    more > 0 && notice("warn", `Further warnings: ${count(more)}`, `dmctl query-status ${shellWord(name)} --why`),
  ];
}
