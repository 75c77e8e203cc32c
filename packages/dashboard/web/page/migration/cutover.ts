/** Shows and rehearses a cutover. The switch itself runs the operator's hook, which a web page cannot do. */
import { openDialog, type Step } from "../dialog.ts";
import type { Content } from "../dom.ts";
import { badge, code, count, duration, facts, list, problem, shellWord, text } from "../widgets.ts";
import { api, taskPath } from "./api.ts";

interface Cutover {
  readonly phase: string;
  readonly running: boolean;
  readonly back: boolean;
  readonly verdict: string;
  readonly lines: readonly string[];
  readonly error: string;
  readonly rows_compared: number;
  readonly read_only_ms: number;
}

export async function openCutover(task: string): Promise<void> {
  const last = await api<Cutover>("GET", `${taskPath(task)}/cutover`).catch((error: Error) => error);
  if (last instanceof Error) return openDialog({ title: `Cutover of ${task}`, content: problem(last.message) });
  const isSwitched = last.phase === "done" && (last.verdict === "equal") !== last.back;
  openDialog(step(task, last, isSwitched));
}

function step(task: string, state: Cutover, back: boolean): Step {
  const rehearse = async (_: unknown, closed: AbortSignal) => {
    const run = crypto.getRandomValues(new Uint32Array(2)).join("-");
    // The master answers a repeated request when the run ends, or after a second.
    while (!closed.aborted) {
      const answer = await api<Cutover>("POST", `${taskPath(task)}/cutover/dry-run`, { run, back });
      if (!answer.running) return step(task, answer, back);
    }
    return null;
  };
  return {
    title: `Cutover of ${task}`,
    content: [
      state.phase !== "none" && outcome(state),
      text("A rehearsal compares every row and estimates how long writes would wait. It changes nothing."),
      text(`To switch ${back ? "back" : "over"}, run this with the command that repoints your application:`),
      code(`dmctl --master-addr ${shellWord(location.host)} cutover ${shellWord(task)}${back ? " --back" : ""} --hook COMMAND`),
    ],
    ...(state.running ? {} : { action: { label: "Rehearse", run: rehearse } }),
  };
}

function outcome({ phase, verdict, lines, error, rows_compared, read_only_ms }: Cutover): Content {
  const isGood = verdict === "ready" || verdict === "equal";
  // Only the run itself has its figures. A stored outcome has zeros, and the time in its lines.
  const hasFigures = rows_compared > 0 || read_only_ms > 0;
  return [
    facts({
      State: verdict === "" ? badge("warn", phase) : badge(isGood ? "good" : "bad", verdict),
      "Rows compared": hasFigures && count(rows_compared),
      "Writes wait": hasFigures && isGood && `about ${duration(read_only_ms / 1000)}`,
    }),
    list(lines),
    error !== "" && problem(error),
  ];
}
