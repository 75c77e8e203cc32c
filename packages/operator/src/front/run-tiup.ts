/** `tiup`: runs one of its own commands or a component, reports errors, and keeps the history. */

import {
  builtFrom,
  CommandLineError,
  causeText,
  checkFolderFormat,
  flagList,
  flagText,
  helpText,
  isCodedError,
  nameOf,
  nearestWord,
  parseLine,
  tiupHome,
  usageText,
} from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { markTiupFolder } from "../home/files.ts";
import { appendHistory } from "../home/history.ts";
import { withoutPassword } from "../mirror/core/address.ts";
import { normalizeAddress } from "../mirror/source.ts";
import { configuredMirror } from "../mirror/trust.ts";
import { formatFailure } from "../run/failure.ts";
import { cleanCommand, envCommand, historyCommand, statusCommand } from "./commands/activity.ts";
import type { Command } from "./commands/command.ts";
import { installCommand, linkCommand, uninstallCommand, unlinkCommand, updateCommand } from "./commands/components.ts";
import { listCommand } from "./commands/list.ts";
import { mirrorCommand } from "./commands/mirror.ts";
import { type Invocation, leadingFlags, maskSecrets, parseInvocation, parseSpec, tiupVersion } from "./core/invocation.ts";
import { requireInstalled } from "./install.ts";
import { runComponent, runPlayground } from "./run-component.ts";
import { note, print, type Session } from "./session.ts";

/** Loaded on demand: `tiup dmctl` should not wait for SSH and certificate libraries. */
const operator =
  (kind: "dm" | "cluster") =>
  async (session: Session, { args }: Invocation) =>
    (await import("../commands/run-operator.ts")).runOperator(kind, args, session);

/** These need no installation, so a cluster can be managed while the mirror is down. With `:version`, the mirror's package runs. */
const builtIn = new Map<string, (session: Session, invocation: Invocation) => Promise<number>>([
  ["dm", operator("dm")],
  ["cluster", operator("cluster")],
  ["playground", runPlayground],
]);

const about = `Installs and runs Skein's components.

  tiup dm <command>                   Deploy and operate migration clusters
  tiup cluster <command>              Deploy and operate region stores
  tiup playground                     Start a cluster on this machine
  tiup <component>[:version] [args]   Run a component from the mirror, such as dmctl`;

export const rootCommand = (args: readonly string[]) =>
  ({
    usage: "tiup",
    about,
    flags: leadingFlags,
    examples: [
      "tiup mirror set /srv/mirror",
      "tiup list dm-master",
      "tiup dmctl --master-addr 127.0.0.1:8261 list-member",
      "tiup ctl:v8.5.0 pd store",
    ],
    subcommands: [
      installCommand,
      listCommand,
      updateCommand,
      uninstallCommand,
      linkCommand,
      unlinkCommand,
      statusCommand,
      cleanCommand,
      envCommand,
      historyCommand,
      mirrorCommand(args),
    ],
  }) satisfies Command;

/** Returns the exit code. */
export async function runTiup(session: Session, argv: readonly string[]): Promise<number> {
  const { world, env, signal } = session;
  const time = new Date(world.clock.nowMs()).toISOString();
  let word: string | undefined;
  let code: number;
  try {
    const invocation = parseInvocation(argv);
    if (invocation.word !== undefined) await checkFolderFormat(world.disk, "tiup folder", tiupHome(env));
    word = invocation.word;
    code = await dispatch(session, invocation);
  } catch (error) {
    if (isCodedError(error) && !signal.aborted) session.stderr.write(formatFailure(error, argv));
    else note(session, `Error: ${causeText(signal.aborted ? signal.reason : error)}`);
    if (error instanceof CommandLineError && error.path.length > 0) session.stderr.write(`\n${usageText(error.path)}`);
    code = signal.aborted ? 130 : 1;
  }
  if (word === undefined) return code;
  const entry = { time, command: ["tiup", ...maskSecrets(word, argv)].join(" "), exit_code: code };
  try {
    await markTiupFolder(world.disk, tiupHome(env));
    await appendHistory(world.disk, tiupHome(env), entry);
  } catch (error) {
    note(session, `Warning: cannot write the history: ${causeText(error)}`);
  }
  return code;
}

async function dispatch(session: Session, invocation: Invocation): Promise<number> {
  const { word, args, binary } = invocation;
  const root = rootCommand(args);
  if (invocation.wantsVersion) print(session, versionText());
  else if (binary !== "") print(session, (await requireInstalled(session, parseSpec(binary))).program);
  else if (word === undefined) session.stdout.write(helpText([root]));
  else {
    await warnOfOverride(session);
    const names = root.subcommands.map(nameOf);
    if (!names.includes(word)) return runNamed(session, word, invocation, names);
    await runCommand(session, root, [word, ...args]);
  }
  return 0;
}

async function runNamed(session: Session, word: string, invocation: Invocation, commands: readonly string[]): Promise<number> {
  const run = builtIn.get(word);
  if (run !== undefined && invocation.binpath === "") return run(session, invocation);
  try {
    return await runComponent(session, parseSpec(word), invocation);
  } catch (error) {
    const meant = nearestWord(word, [...commands, ...builtIn.keys()]);
    throw meant !== null && tiupErrors.unknownComponent.is(error) ? error.with({ workaround: `Did you mean \`tiup ${meant}\`?` }) : error;
  }
}

async function runCommand(session: Session, root: Command, argv: readonly string[]): Promise<void> {
  const { path, args, flags, isHelp } = parseLine(root, argv);
  const { run, argCount: [least, most] = [0, 0] } = path.at(-1) ?? root;
  if (!isHelp && args.length < least) throw new CommandLineError("too few arguments", path);
  if (!isHelp && args.length > most)
    throw new CommandLineError(`${run === undefined ? "unknown command" : "unexpected argument"}: ${args[most]}`, path);
  if (isHelp || run === undefined) return void session.stdout.write(helpText(path));
  const text = (name: string) => flagText(flags, path, name);
  await run({
    ...session,
    home: tiupHome(session.env),
    args,
    text,
    list: (name) => flagList(flags, name),
    isSet: (name) => text(name) === "true",
  });
}

async function warnOfOverride(session: Session): Promise<void> {
  const { world, env } = session;
  if (!env.TIUP_MIRRORS) return;
  const configured = await configuredMirror(world.disk, tiupHome(env));
  if (configured !== null && configured !== normalizeAddress(env.TIUP_MIRRORS))
    note(session, `Warning: TIUP_MIRRORS overrides the configured mirror ${withoutPassword(configured)}`);
}

function versionText(): string {
  const { commit, time } = builtFrom();
  return `${tiupVersion} tiup\nRelease Version: v${tiupVersion}-skein\nGit Commit Hash: ${commit}\nUTC Build Time:  ${time}`;
}
