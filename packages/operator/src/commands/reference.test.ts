import { readFileSync, writeFileSync } from "node:fs";
import { type CommandShape, type Flag, nameOf } from "@skein/base";
import { expect, test } from "vitest";
import { rootCommand } from "../front/run-tiup.ts";
import { commandList } from "./command-list.ts";
import { globalFlags } from "./flags.ts";
import { commandsOf } from "./invocation.ts";

const page = new URL("../../../../docs/operator/reference/commands.md", import.meta.url);

const escaped = (text: string) => text.replaceAll(/[|<*]/g, "\\$&");

function flagTable(flags: readonly Flag[], noteOf = (_flag: Flag) => ""): string[] {
  const rows = flags
    .filter(({ isHidden }) => isHidden !== true)
    .map((flag) => {
      const names = `${flag.short === undefined ? "" : `-${flag.short}, `}--${flag.name}${flag.kind === "bool" ? "" : ` ${flag.kind}`}`;
      return `| \`${names}\` | ${flag.fallback ?? ""} | ${escaped(flag.about)}${noteOf(flag)} |\n`;
    });
  return rows.length === 0 ? [] : [`| Flag | Default | Meaning |\n|---|---|---|\n${rows.join("")}`];
}

interface Entry {
  readonly name: string;
  readonly usage: string;
  readonly command: CommandShape;
}

/** The commands that can be run, each under its full name. */
function entriesOf(commands: readonly CommandShape[], parent = ""): Entry[] {
  return commands.flatMap((command) => {
    const name = parent + nameOf(command);
    const own = command.run === undefined ? [] : [{ name, usage: parent + command.usage, command }];
    return [...own, ...entriesOf(command.subcommands ?? [], `${name} `)];
  });
}

/** One section for a command that both kinds have, with the flags of both. */
function clusterSections(): string[] {
  const all = (["dm", "cluster"] as const).flatMap((kind) => entriesOf(commandsOf(kind, commandList)).map((entry) => ({ kind, ...entry })));
  return [...Map.groupBy(all, ({ name }) => name)].flatMap(([name, same]) => {
    const flags = new Map(same.flatMap(({ command }) => (command.flags ?? []).map((flag) => [flag.name, flag] as const)));
    const noteOf = (flag: Flag) => {
      const takers = same.filter(({ command }) => command.flags?.some((each) => each.name === flag.name));
      return takers.length === same.length ? "" : ` (only \`tiup ${takers[0]?.kind}\`)`;
    };
    const line = `\`tiup ${same.map(({ kind }) => kind).join("|")} ${same[0]?.usage}\``;
    return [`### ${name}\n`, `${line}: ${escaped(same[0]?.command.about ?? "")}.\n`, ...flagTable([...flags.values()], noteOf)];
  });
}

test("the reference page matches the commands' definitions (UPDATE=1 writes it)", () => {
  const text = [
    "# tiup commands\n",
    "This page is generated from the code. `--help` prints the same for one command, with examples.\n",
    "## tiup dm and tiup cluster\n",
    "Every command takes these flags:\n",
    ...flagTable(globalFlags),
    ...clusterSections(),
    "## Components and mirrors\n",
    ...entriesOf(rootCommand([]).subcommands, "tiup ").flatMap(({ name, usage, command }) => [
      `### ${name}\n`,
      `\`${usage}\`: ${escaped(command.about)}.\n`,
      ...flagTable(command.flags ?? []),
    ]),
  ].join("\n");
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(readFileSync(page, "utf8")).toBe(text);
});
