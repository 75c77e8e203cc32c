/** Commands about what runs and what was run on this machine. */
import { CommandLineError } from "@skein/base";
import { tiupErrors } from "../../errors/tiup-errors.ts";
import { historyFolder, pruneHistory, readHistory } from "../../home/history.ts";
import { listProcesses } from "../../home/processes.ts";
import { withoutPassword } from "../../mirror/core/address.ts";
import { configuredMirror } from "../../mirror/trust.ts";
import { tiupVersion } from "../core/invocation.ts";
import { print } from "../session.ts";
import { type Command, formatFlag, report, tableOf } from "./command.ts";

export const statusCommand: Command = {
  usage: "status",
  about: "List running components, and stopped ones whose data was kept",
  flags: [formatFlag],
  async run(context) {
    const rows = await listProcesses(context.world, context.home);
    const table = tableOf(rows, {
      Name: (row) => row.name,
      Component: (row) => row.component,
      PID: (row) => row.pid,
      Status: (row) => row.status,
      "Created Time": (row) => row.created_time,
      Directory: (row) => row.dir,
      Binary: (row) => row.exec,
      Args: (row) => row.args?.join(" ") ?? "",
    });
    report(context, rows, table);
  },
};

export const cleanCommand: Command = {
  usage: "clean [name]",
  about: "Remove the data of a stopped component that `tiup status` lists",
  argCount: [0, 1],
  flags: [{ name: "all", kind: "bool", about: "Remove the data of all of them" }],
  async run(context) {
    const { world, home, args, isSet } = context;
    const isAll = isSet("all") && args.length === 0;
    const selected = (await listProcesses(world, home)).filter(({ name }) => isAll || name === args[0]);
    if (selected.length === 0 && !isAll) throw new CommandLineError("give a name that `tiup status` lists, or use --all");
    for (const { name, pid, status } of selected) if (status === "RUNNING") throw tiupErrors.instanceRuns([name, pid]);
    for (const { component, dir } of selected) {
      await world.disk.remove(dir, { recursive: true });
      print(context, `Removed the data of ${component} in ${dir}`);
    }
  },
};

export const envCommand: Command = {
  usage: "env [name...]",
  about: "Print tiup's environment variables, or the values of some",
  argCount: [0, Infinity],
  flags: [formatFlag],
  async run(context) {
    const { world, env, home, args } = context;
    const mirror = env.TIUP_MIRRORS || ((await configuredMirror(world.disk, home)) ?? "");
    const all = new Map(Object.entries({ ...env, TIUP_HOME: home, TIUP_MIRRORS: mirror, TIUP_VERSION: tiupVersion }));
    const names = args.length > 0 ? args : [...all.keys()].filter((name) => name.startsWith("TIUP_")).sort();
    const pairs = names.map((name) => [name, withoutPassword(all.get(name) ?? "")] as const);
    report(
      context,
      Object.fromEntries(pairs),
      ...pairs.map(([name, value]) => (args.length > 0 ? value : `${name}=${JSON.stringify(value)}`)),
    );
  },
};

const cleanupCommand: Command = {
  usage: "cleanup",
  about: "Remove old history files",
  flags: [
    { name: "retain-days", kind: "int", fallback: "60", about: "Keep the files of this many days" },
    { name: "all", kind: "bool", about: "Remove the whole history; requires --yes" },
    { name: "yes", short: "y", kind: "bool", about: "Confirm --all" },
  ],
  async run(context) {
    const { world, home, isSet } = context;
    const days = Number(context.text("retain-days"));
    if (days < 0) throw new CommandLineError("--retain-days cannot be negative");
    if (isSet("all") && !isSet("yes")) throw new CommandLineError("add --yes to remove the whole history");
    const count = await pruneHistory(world.disk, home, isSet("all") ? Infinity : world.clock.nowMs() - days * 86_400_000);
    print(context, `History files removed: ${count}`);
  },
};

export const historyCommand: Command = {
  usage: "history [rows]",
  about: "List the last commands (100 by default) and their exit codes",
  argCount: [0, 1],
  flags: [{ name: "all", kind: "bool", about: "List the whole history" }, formatFlag],
  subcommands: [cleanupCommand],
  async run(context) {
    const [count = "100"] = context.args;
    if (!/^[1-9]\d*$/.test(count)) throw new CommandLineError(`rows must be a positive number, not ${count}`);
    const rows = await readHistory(context.world.disk, context.home, context.isSet("all") ? Infinity : Number(count));
    const table = tableOf(rows, {
      Date: (row) => row.time.replace(/\.\d+/, ""),
      Command: (row) => row.command,
      Code: (row) => row.exit_code,
    });
    report(context, rows, table, `history log save path: ${historyFolder(context.home)}`);
  },
};
