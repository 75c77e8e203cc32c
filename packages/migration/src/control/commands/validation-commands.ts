import type { RepairOutcome } from "../../validation/repair.ts";
import type { Answer } from "../../wire/messages.ts";
import { type Command, type CommandContext, ControlError, SoftFailure, wrongUse } from "../command.ts";
import { taskName } from "../files.ts";

function refuse(context: CommandContext, text: string): never {
  context.print(`${text}\n`);
  throw new SoftFailure({ withUsage: true });
}

async function taskOrAll(context: CommandContext): Promise<string> {
  const isAll = context.flag("all-task") === "true";
  if (context.args.length > 1) wrongUse();
  const [argument] = context.args;
  if ((argument === undefined) === !isAll) refuse(context, "either `task-name` or `all-task` should be set");
  return argument === undefined ? "" : taskName(context.world, argument);
}

async function oneTask(context: CommandContext): Promise<string> {
  const [argument] = context.args;
  if (argument === undefined || context.args.length !== 1) refuse(context, "`task-name` should be set");
  return taskName(context.world, argument);
}

async function repair(context: CommandContext): Promise<void> {
  if (context.list("source").length > 0) throw new ControlError("a repair covers all sources of a task; remove --source");
  const request = {
    taskName: await oneTask(context),
    allRows: context.flag("all-rows") === "true",
    deleteExtra: context.flag("delete-extra") === "true",
    apply: context.flag("apply"),
  };
  const { result, msg, plan, lines, repaired, remaining, cleared } = (await context.call(
    "RepairValidation",
    request,
  )) as unknown as Answer & RepairOutcome;
  if (!result) throw new ControlError(msg);
  for (const line of [...lines, ...remaining]) context.print(`${line}\n`);
  if (request.apply !== "") context.print(`Wrote ${repaired} rows and compared them again.\n`);
  else if (plan !== "") context.print(`Nothing has been changed. To do this, repeat the command with --apply ${plan}\n`);
  else context.print(request.allRows ? "No rows to repair.\n" : "No unprocessed error needs repair. --all-rows compares every row.\n");
  printCleared(context, cleared);
}

async function clearWarnings(context: CommandContext): Promise<void> {
  if (context.list("source").length > 0) throw new ControlError("warnings are cleared for all sources of a task; remove --source");
  const answer = await context.call("ClearValidationWarnings", { taskName: await oneTask(context) });
  const { result, msg, cleared } = answer as unknown as Answer & Pick<RepairOutcome, "cleared">;
  if (!result) throw new ControlError(msg);
  if (cleared.length === 0) context.print("No warnings about rows are stored.\n");
  printCleared(context, cleared);
}

function printCleared(context: CommandContext, warnings: readonly string[]): void {
  for (const warning of warnings) context.print(`Cleared warning ${warning}\n`);
}

const errorStates: Readonly<Record<string, string>> = { all: "InvalidErr", ignored: "IgnoredErr", unprocessed: "NewErr" };
const errorOperations = {
  "ignore-error": { op: "IgnoreErrOp", about: "ignore a validation error" },
  "resolve-error": { op: "ResolveErrOp", about: "mark a validation error as resolved" },
  "clear-error": { op: "ClearErrOp", about: "clear a validation error" },
} as const;

export const validation: Command = {
  usage: "validation",
  about: "operate or query validation task",
  subcommands: [
    {
      usage: "start [--all-task] [task-name]",
      about: "start to compare rows of source and target",
      flags: [
        { name: "all-task", kind: "bool", about: "of all tasks" },
        { name: "mode", kind: "string", fallback: "full", about: "full: all columns; fast: whether the row is there" },
        { name: "start-time", kind: "string", about: "where in the binlog to begin, as a time" },
      ],
      run: async (context) => {
        const name = await taskOrAll(context);
        const mode = context.flag("mode");
        if (mode !== "full" && mode !== "fast") refuse(context, "mode should be either `full` or `fast`");
        const startTime = context.flag("start-time");
        const request = {
          sources: context.list("source"),
          taskName: name,
          ...(context.isSet("mode") ? { mode_value: mode } : {}),
          ...(startTime === "" ? {} : { start_time_value: startTime }),
        };
        context.answer("StartValidation", await context.call("StartValidation", request));
      },
    },
    {
      usage: "stop [--all-task] [task-name]",
      about: "stop comparing rows",
      flags: [{ name: "all-task", kind: "bool", about: "of all tasks" }],
      run: async (context) => {
        const name = await taskOrAll(context);
        context.answer("StopValidation", await context.call("StopValidation", { sources: context.list("source"), taskName: name }));
      },
    },
    {
      usage: "status [--table-stage stage] <task-name>",
      about: "show validation progress",
      flags: [{ name: "table-stage", kind: "string", about: "only tables in this stage: running or stopped" }],
      run: async (context) => {
        const name = await oneTask(context);
        const stage = context.flag("table-stage").toLowerCase();
        if (!["", "running", "stopped"].includes(stage)) refuse(context, "stage should be either `running` or `stopped`");
        const filterStatus = stage === "" ? "InvalidStage" : stage === "running" ? "Running" : "Stopped";
        context.answer("GetValidationStatus", await context.call("GetValidationStatus", { taskName: name, filterStatus }));
      },
    },
    {
      usage: "show-error [--error error-state] <task-name>",
      about: "show differences that were found",
      flags: [{ name: "error", kind: "string", fallback: "unprocessed", about: "all, ignored, or unprocessed" }],
      run: async (context) => {
        const name = await oneTask(context);
        const errState = errorStates[context.flag("error")];
        if (errState === undefined) refuse(context, "error should be either `all`, `ignored`, or `unprocessed`");
        context.answer("GetValidationError", await context.call("GetValidationError", { taskName: name, errState }));
      },
    },
    ...Object.entries(errorOperations).map(
      ([name, { op, about }]): Command => ({
        usage: `${name} <task-name> <error-id|--all>`,
        about,
        flags: [{ name: "all", kind: "bool", about: "all of them" }],
        run: async (context) => {
          const [task, id] = context.args;
          const isAllError = context.flag("all") === "true";
          if (task === undefined || context.args.length > 2) refuse(context, "`task-name` should be set");
          if ((id === undefined) === !isAllError) refuse(context, "either `error-id` or `--all` should be set");
          if (id !== undefined && !/^\d{1,18}$/.test(id)) refuse(context, "`error-id` should be integer when `--all` is not set");
          const request = { op, isAllError, taskName: await taskName(context.world, task), errId: id ?? "0" };
          context.answer("OperateValidationError", await context.call("OperateValidationError", request));
        },
      }),
    ),
    {
      usage: "repair [--all-rows] [--delete-extra] [--apply plan] <task-name>",
      about: "show a plan that gives the target the source's rows, or apply it",
      flags: [
        { name: "all-rows", kind: "bool", about: "compare every row, not only the unprocessed errors" },
        { name: "delete-extra", kind: "bool", about: "also delete rows that a filter, a former shard or a former source may have left" },
        { name: "apply", kind: "string", about: "the id of the plan that was shown" },
      ],
      run: repair,
    },
    { usage: "clear-warnings <task-name>", about: "dismiss the warnings that rows may differ, without comparing them", run: clearWarnings },
    {
      usage: "update [task-name]",
      about: "set the validator's cutover position",
      flags: [
        { name: "cutover-binlog-pos", kind: "string", about: "a position, for example '(mysql-bin.000001, 5989)'" },
        { name: "cutover-binlog-gtid", kind: "string", about: "a GTID set, where the source config has GTIDs enabled" },
      ],
      run: async (context) => {
        const name = await oneTask(context);
        const binlogPos = context.flag("cutover-binlog-pos");
        const binlogGTID = context.flag("cutover-binlog-gtid");
        if (binlogPos === "" && binlogGTID === "") refuse(context, "either `cutover-binlog-pos` or `cutover-binlog-gtid` should be set");
        const request = { taskName: name, sources: context.list("source"), binlogPos, binlogGTID };
        context.answer("UpdateValidation", await context.call("UpdateValidation", request));
      },
    },
  ],
};
