/** `tiup [flags] <command or component[:version]> [args]`: tiup's own flags count only before the first word. */
import { CommandLineError, type Flag, flagText, parseLine } from "@skein/base";
import { normalizeVersion } from "../../home/version.ts";
import { withoutPassword } from "../../mirror/core/address.ts";

/** The TiUP release whose commands and files this one follows. */
export const tiupVersion = "1.16.5";

export const leadingFlags: readonly Flag[] = [
  { name: "version", short: "v", kind: "bool", about: "Print the version" },
  { name: "binary", kind: "string", about: "Print the path of an installed <component>[:version]" },
  { name: "binpath", kind: "string", about: "Run this file instead of the installed component" },
  { name: "tag", short: "T", kind: "string", about: "Keep the component's data under this name" },
  { name: "force-pull", kind: "bool", about: "Download the component again before running it" },
];

export interface Invocation {
  readonly word: string | undefined;
  readonly args: readonly string[];
  readonly wantsVersion: boolean;
  readonly binary: string;
  readonly binpath: string;
  readonly tag: string;
  readonly forcePull: boolean;
}

export function parseInvocation(argv: readonly string[]): Invocation {
  const takesValue = (word = "") =>
    leadingFlags.some(({ kind, name, short }) => kind !== "bool" && [`--${name}`, `-${short}`].includes(word));
  let at = 0;
  while (argv[at]?.startsWith("-") === true) at += takesValue(argv[at]) ? 2 : 1;
  // Skein's other programs print their version with -V.
  const leading = argv.slice(0, at).map((word) => (word === "-V" ? "-v" : word));
  const { flags, isHelp } = parseLine({ usage: "tiup", about: "", flags: leadingFlags }, leading);
  const flag = (name: string) => flagText(flags, [], name);
  const isHelpCommand = argv[at] === "help";
  const [word, ...args] = argv.slice(isHelpCommand ? at + 1 : at);
  if (args[0] === "--") args.shift();
  if (isHelp || isHelpCommand) args.push("--help");
  return {
    word: word?.startsWith("-") === true ? undefined : word,
    args,
    wantsVersion: flag("version") === "true",
    binary: flag("binary"),
    binpath: flag("binpath"),
    tag: flag("tag") || tagAmong(args),
    forcePull: flag("force-pull") === "true",
  };
}

function tagAmong(args: readonly string[]): string {
  const at = args.findIndex((word) => /^(-T$|--tag(=|$))/.test(word));
  if (at === -1) return "";
  const tag = args[at]?.split("=")[1] ?? args[at + 1];
  if (tag === undefined) throw new CommandLineError("flag --tag needs an argument");
  return tag;
}

export interface ComponentSpec {
  readonly name: string;
  /** Empty if none was given. */
  readonly version: string;
}

export function parseSpec(text: string): ComponentSpec {
  const [name = "", version = ""] = text.split(/:(.*)/s);
  return { name, version: version === "" ? "" : normalizeVersion(version) };
}

/** For the history and the start line. */
export function maskSecrets(command: string, args: readonly string[]): string[] {
  // For these commands, -p and --password take no value.
  const secretFlag = /^(dm|cluster|mirror)(:|$)/.test(command) ? null : /^(-p|--?[\w-]*password|-{0,2}(en|de)crypt)$/;
  const isSecret = (flag = "") => secretFlag?.test(flag) === true;
  return args.map((word, at) => {
    if (isSecret(args[at - 1]) || (args[at - 1] === "--" && isSecret(args[at - 2]))) return "******";
    if (isSecret("-p") && /^-p(?!d(=|$)|assword)./.test(word)) return "-p******";
    return isSecret(word.split("=")[0]) ? word.replace(/=.*/s, "=******") : withoutPassword(word);
  });
}
