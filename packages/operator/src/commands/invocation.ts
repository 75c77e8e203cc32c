/** A command line, parsed and checked. */
import { CommandLineError, flagList, flagText, helpText, nameOf, nearestWord, type ParsedLine, parseLine } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Kind } from "../topology/types.ts";
import type { Command, Flags } from "./command.ts";
import { dryRunFlag, flagChoices, globalFlags } from "./flags.ts";

export interface Invocation {
  readonly argv: readonly string[];
  readonly command: Command;
  readonly args: readonly string[];
  readonly flags: Flags;
  /** Set if the line asks for help or names no command. */
  readonly help?: string;
}

const positiveFlags = ["ssh-timeout", "ssh-proxy-timeout", "ssh-proxy-port", "wait-timeout", "concurrency"];
/** A longer timeout means "no limit", but a timer of more than 24 days fires at once. */
const timeoutSecondsMax = 7 * 86_400;

export function parseInvocation(kind: Kind, commands: readonly Command[], argv: readonly string[]): Invocation {
  const root: Command = {
    usage: kind,
    about:
      kind === "dm" ? "Deploy and manage DM clusters" : "Deploy and manage clusters of placement drivers, region stores and SQL servers",
    flags: [{ name: "version", short: "v", kind: "bool", about: `version for ${kind}` }],
    persistentFlags: globalFlags,
    subcommands: [...commandsOf(kind, commands), { usage: "help [command]", about: "Show the help of a command" }],
  };
  const line = parse(root, argv);
  const command = line.path.at(-1) as Command;
  if (nameOf(command) === "help") return parseInvocation(kind, commands, [...line.args, "--help"]);
  const [word] = line.args;
  if (command.run === undefined && word !== undefined) {
    const near = nearestWord(word, (command.subcommands ?? []).map(nameOf));
    throw misuse(line.path, `unknown command "${word}"${near ? `; did you mean "${near}"?` : ""}`);
  }
  const invocation = { argv, command, args: line.args, flags: flagsOf(line) };
  if (line.isHelp || command.run === undefined) return { ...invocation, help: helpText([{ usage: "tiup", about: "" }, ...line.path]) };
  const problem = problemOf(invocation);
  if (problem !== undefined) throw misuse(line.path, problem);
  return invocation;
}

export function commandsOf(kind: Kind, commands: readonly Command[]): Command[] {
  return commands
    .filter(({ kinds }) => kinds?.includes(kind) ?? true)
    .map((command) => ({
      ...command,
      flags: [
        ...(command.flags ?? []),
        ...(kind === "cluster" ? (command.clusterFlags ?? []) : []),
        ...(command.changes ? [dryRunFlag] : []),
      ],
      subcommands: commandsOf(kind, command.subcommands ?? []),
    }));
}

function parse(root: Command, argv: readonly string[]): ParsedLine<Command> {
  try {
    return parseLine(root, argv);
  } catch (error) {
    throw error instanceof CommandLineError ? misuse(error.path, error.message) : error;
  }
}

function flagsOf({ flags, path }: ParsedLine<Command>): Flags {
  const text = (name: string) => flagText(flags, path, name);
  return {
    text,
    has: (name) => flags.has(name),
    bool: (name) => text(name) === "true",
    number: (name) => (name.endsWith("-timeout") ? Math.min(Number(text(name)), timeoutSecondsMax) : Number(text(name))),
    list: (name) => flagList(flags, name),
  };
}

function problemOf({ command, args, flags }: Invocation): string | undefined {
  const [least, most] = command.argCount ?? [0, 0];
  if (args.length < least || args.length > most) return `too ${args.length < least ? "few" : "many"} arguments; usage: ${command.usage}`;
  for (const [name, choices] of Object.entries(flagChoices))
    if (flags.has(name) && !choices.includes(flags.text(name))) return `--${name} must be one of ${choices.join(", ")}`;
  for (const name of positiveFlags) if (flags.number(name) < 1) return `--${name} must be at least 1`;
  // Without the jump host, the same private addresses may lead to other machines.
  const proxyFlag = globalFlags.find(({ name }) => name.startsWith("ssh-proxy-") && flags.has(name));
  if (proxyFlag !== undefined && flags.text("ssh-proxy-host") === "") return "name the jump host with --ssh-proxy-host";
  return flags.number("transfer-timeout") < 0 ? "--transfer-timeout must not be negative" : undefined;
}

function misuse(path: CommandLineError["path"], problem: string) {
  return operationErrors.usage([problem]).with({ workaround: `Run \`tiup ${path.map(nameOf).join(" ")} --help\`.` });
}
