/** `cutover`: follows the master's progress, and runs the hook on this machine between its two halves. */

import { parseDuration } from "@skein/base";
import { type CutoverProgress, type CutoverRequest, requestDefaults, secondsText } from "../../cutover/core/messages.ts";
import type { Answer } from "../../wire/messages.ts";
import { checkHook } from "../check-hook.ts";
import { type Command, type CommandContext, ControlError, wrongUse } from "../command.ts";
import { taskName } from "../files.ts";
import { accept } from "./task-commands.ts";

const masterAwayMsMax = 60_000;
const retryMs = 500;
const reportEveryMs = 10_000;

export const cutover: Command = {
  usage: "cutover <task-name | task-file>",
  about: "Proves that source and target are equal and switches the application over",
  flags: [
    { name: "abort", kind: "bool", about: "undo an unfinished cutover" },
    accept,
    { name: "allow-extra", kind: "bool", about: "accept rows that only the new side has, if filters or former shards may have left them" },
    { name: "allow-skipped", kind: "bool", about: "accept tables that cannot be compared, such as filtered ones" },
    { name: "back", kind: "bool", about: "return to the old side after a cutover with a way back" },
    { name: "compare", kind: "string", about: "what to compare again once writes have stopped: changes or all" },
    { name: "dry-run", kind: "bool", about: "check, compare and estimate the downtime, but change nothing" },
    { name: "hook", kind: "string", about: "shell command that points the application to $CUTOVER_HOST and $CUTOVER_PORT" },
    { name: "reverse", kind: "bool", about: "replicate to the old side afterwards; overrides `reverse` in the task file" },
    { name: "status", kind: "bool", about: "show how far the task's cutover has got" },
    { name: "timeout", kind: "string", fallback: "5m", about: "undo if the hook cannot start this long after stopping writes" },
    { name: "wait-read-only", kind: "bool", about: "wait for you to make the source read-only" },
  ],
  run: async (context) => {
    const request = await requestOf(context);
    if (request.hasHook && (request.op === "switch" || request.op === "dry-run")) await checkHook(context.world, context.flag("hook"));
    const progress = await follow(context, request);
    if (request.op === "abort") context.print("Verdict: aborted. The application stays where it was.\n");
    if (request.op === "dry-run")
      context.print(`Verdict: ready. Writes would stop for about ${secondsText(Math.max(100, progress.readOnlyMs))}, plus the hook.\n`);
    if (request.op !== "switch") return;
    if (progress.phase === "hook" && request.hasHook) await runHook(context, request, progress);
    const { host, port, readOnlyMs } = await follow(context, { ...request, op: "finish" });
    if (readOnlyMs > 0 && request.hasHook) context.print(`Writes were stopped for ${secondsText(readOnlyMs)}.\n`);
    context.print(`Verdict: equal at the switch. The application belongs on ${host}:${port} now.\n`);
  },
};

async function requestOf(context: CommandContext): Promise<CutoverRequest> {
  const isOn = (name: string) => context.flag(name) === "true";
  const [argument] = context.args;
  if (argument === undefined || context.args.length > 1) wrongUse();
  const [op = "switch", other] = (["status", "dry-run", "abort"] as const).filter(isOn);
  if (other !== undefined) throw new ControlError(`--${op} and --${other} cannot be combined`);
  if (context.list("source").length > 0) throw new ControlError("a cutover covers all sources of a task; remove --source");
  if (context.isSet("hook") && context.flag("hook").trim() === "") throw new ControlError("--hook is empty");
  const compare = context.flag("compare");
  if (compare !== "" && compare !== "changes" && compare !== "all") throw new ControlError("--compare must be `changes` or `all`");
  const timeoutMs = parseDuration(context.flag("timeout")) ?? 0;
  if (timeoutMs <= 0 || timeoutMs >= 2 ** 31) throw new ControlError("--timeout must be a duration such as 30s or 2h");
  return {
    ...requestDefaults,
    task: await taskName(context.world, argument),
    op,
    back: isOn("back"),
    reverse: context.isSet("reverse") ? `${isOn("reverse")}` : "",
    compare,
    waitReadOnly: isOn("wait-read-only"),
    allowSkipped: isOn("allow-skipped"),
    allowExtra: isOn("allow-extra"),
    accept: context.list("accept"),
    hasHook: context.isSet("hook"),
    timeoutMs,
  };
}

/** Prints the operation's lines until it has ended. Throws if it failed. */
async function follow(context: CommandContext, request: CutoverRequest): Promise<CutoverProgress> {
  const { clock, random } = context.world;
  const run = `${clock.nowMs()}-${random.float()}`;
  let printed: readonly string[] = [];
  let reportedMs = clock.monotonicMs();
  for (let isFirst = true; ; isFirst = false) {
    const progress = await ask(context, { ...request, run, takesOver: isFirst }, !isFirst || request.op === "finish");
    // A new leader starts with other lines.
    for (const [at, line] of progress.lines.entries()) if (line !== printed[at]) context.print(`${line}\n`);
    printed = progress.lines;
    if (progress.error !== "") {
      context.print(`Verdict: ${progress.verdict}.${aftermath(request, progress)}\n`);
      throw new ControlError(progress.error);
    }
    if (!progress.running) return progress;
    if (request.op !== "status" && clock.monotonicMs() - reportedMs < reportEveryMs) continue;
    context.print(`Still ${progress.phase}: ${progress.rowsCompared} rows so far.\n`);
    if (request.op === "status") return progress;
    reportedMs = clock.monotonicMs();
  }
}

function aftermath({ op }: CutoverRequest, { phase }: CutoverProgress): string {
  if (phase === "finishing") return " The application belongs on the new side, but the cutover is unfinished. Run the command again.";
  if (phase !== "none" && phase !== "done") return " The cutover is unfinished, and the old side may be read-only. See --status.";
  return op === "switch" ? " The application has not been switched." : "";
}

/** Once a cutover is under way, it outlasts the election of another master. */
async function ask(context: CommandContext, request: CutoverRequest, isPatient: boolean): Promise<CutoverProgress> {
  const { clock } = context.world;
  const endMs = clock.monotonicMs() + masterAwayMsMax;
  for (let takesOver = request.takesOver; ; takesOver = true) {
    const answer = (await context.call("Cutover", { ...request, takesOver }).catch((error: unknown) => {
      if (!isPatient) throw error;
      if (!context.signal.aborted && clock.monotonicMs() < endMs) return null;
      context.print("The cutover may be unfinished, with the old side read-only. Run the command again, or add --abort.\n");
      throw error;
    })) as (CutoverProgress & Answer) | null;
    if (answer?.result === false) throw new ControlError(answer.msg);
    if (answer !== null) return answer;
    await clock.sleep(retryMs, context.signal);
  }
}

async function runHook(context: CommandContext, { task, back }: CutoverRequest, { host, port }: CutoverProgress): Promise<void> {
  context.print("Running the hook.\n");
  const env = { CUTOVER_TASK: task, CUTOVER_DIRECTION: back ? "back" : "forward", CUTOVER_HOST: host, CUTOVER_PORT: String(port) };
  const { code, signal } = await context.world.processes.spawn("/bin/sh", ["-c", context.flag("hook")], { env, inheritStdio: true }).exited;
  if (code === 0) return;
  const how = signal ?? `exit code ${code}`;
  throw new ControlError(`the hook failed with ${how}, and the old side is still read-only. Run the command again, or add --abort`);
}
