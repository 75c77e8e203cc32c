/** The reference pages of the region store and the SQL server are written from the tables that the programs use. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type FlagDefinition, isRecord, joinPath, nameOf, type TProperties } from "@skein/base";
import { collations } from "@skein/expression";
import { expect, test } from "vitest";
import { wordsOf } from "../../packages/base/src/config-words.ts";
import { aggregateFunctions } from "../../packages/expression/src/functions/aggregates.ts";
import { functionNames } from "../../packages/expression/src/functions/call.ts";
import type { Command } from "../../packages/placement/src/control/command.ts";
import { rootCommand } from "../../packages/placement/src/control/root-command.ts";
import { processKeys, sections } from "../../packages/placement/src/server/config/config-file.ts";
import { defaultConfigJson, pdFlags } from "../../packages/placement/src/server/config/process-config.ts";
import { schema } from "../../packages/sql/src/server/config-file.ts";
import { flags as sqlFlags } from "../../packages/sql/src/server/flags.ts";
import { definitions } from "../../packages/sql/src/session/variables/definitions.ts";
import { configDocument, helpText, loadConfig } from "../../packages/store/src/server/config.ts";
import { keys as storeKeys } from "../../packages/store/src/server/options.ts";
import { root } from "./files.ts";

type Row = readonly string[];

const generated = "This page is generated from the code.";
const code = (text: string) => `\`${text}\``;
const listOf = (names: readonly string[]) => names.map(code).join(", ");
const valueAt = (document: unknown, path: string) =>
  path.split(".").reduce((value, name) => (isRecord(value) ? value[name] : undefined), document);

function table(head: Row, rows: readonly Row[]): string {
  const line = (row: Row) => `| ${row.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

function keyRow(key: string, value: unknown, about: string | undefined, words: readonly string[] = []): Row {
  if (about === undefined) throw new Error(`describe ${key} where it is defined`);
  const shown = typeof value === "object" || value === undefined || value === "" ? "" : code(JSON.stringify(value).replaceAll('"', ""));
  return [code(key), shown, words.length === 0 ? about : `${about} (${listOf(words)})`];
}

const keyTable = (rows: readonly Row[]) => table(["Key", "Default", "Meaning"], rows);
const withoutEffect = (keys: readonly string[]) => (keys.length === 0 ? [] : [`Accepted without effect: ${listOf(keys)}.`]);

function flagTable(flags: readonly FlagDefinition[]): string {
  const meaning = ({ help, defaultText }: FlagDefinition) => (defaultText === undefined ? help : `${help} (default ${defaultText})`);
  return table(
    ["Flag", "Meaning"],
    flags.map((flag) => [code(`-${flag.name}`), meaning(flag).replaceAll("<", "\\<")]),
  );
}

function regionStoreKeys(): string[] {
  const storeDefaults = configDocument({
    ...loadConfig({}, () => ""),
    values: new Map(Object.entries(storeKeys).map(([key, { value }]) => [key, value])),
  });
  const storeRows = Object.entries(storeKeys)
    .filter(([, { isIdle }]) => isIdle !== true)
    .map(([key, { about, words }]) => {
      const value = valueAt(storeDefaults, key);
      return keyRow(key, Array.isArray(value) ? value.join(",") : value, about, key === "storage.engine" ? [] : words?.words);
    });
  const pd = defaultConfigJson("HOST");
  // `/config` has upstream's names for these two.
  const pdDefaults = { ...pd, "tick-interval": pd["TickInterval"], "election-interval": pd["ElectionInterval"] };
  return [
    "# Keys of tikv.toml and pd.toml",
    `The common rules are under [configuration](operating.md#configuration). ${generated}`,
    "## tikv.toml",
    keyTable(storeRows),
    ...withoutEffect(Object.keys(storeKeys).filter((key) => storeKeys[key]?.isIdle)),
    "## pd.toml",
    keyTable(Object.entries(processKeys).map(([key, about]) => keyRow(key, valueAt(pdDefaults, key), about))),
    "The keys of the following sections can be changed with `pd-ctl config set`.",
    ...sections.flatMap(([section, { items }]) => [
      `### ${section}`,
      keyTable(
        Object.entries(items).flatMap(([key, { about }]) =>
          about === undefined ? [] : [keyRow(key, valueAt(pd, joinPath(section, key)), about)],
        ),
      ),
      ...withoutEffect(Object.keys(items).filter((key) => items[key]?.about === undefined)),
    ]),
  ];
}

function commandRows(command: Command, above: readonly string[]): Row[] {
  const flags = [...(command.flags ?? []), ...(command.persistentFlags ?? [])]
    .filter(({ isHidden }) => isHidden !== true)
    .map(({ name, about, fallback }) => `${code(`--${name}`)} ${about}${fallback ? ` (default ${fallback})` : ""}`);
  const own = [
    code([...above.slice(1), command.usage].join(" ")),
    ...[command.about, flags.join("; ")].map((text) => text.replaceAll("<", "\\<")),
  ];
  const below = (command.subcommands ?? [])
    .filter(({ isHidden, deprecated }) => isHidden !== true && deprecated === undefined)
    .flatMap((each) => commandRows(each, [...above, nameOf(command)]));
  return command.run === undefined ? below : [own, ...below];
}

const regionStoreCommands = () => [
  "# Commands of the region store",
  generated,
  "## tikv-server",
  `\`\`\`\n${helpText}\`\`\``,
  "## pd-server",
  flagTable(pdFlags),
  "## pd-ctl",
  table(["Command", "Meaning", "Flags"], commandRows(rootCommand, [])),
];

function sqlKeyRows(properties: TProperties, section: string): Row[] {
  return Object.entries(properties).flatMap(([name, key]) => {
    const path = joinPath(section, name);
    const { properties: inner, default: value, description } = key as { properties?: TProperties; default?: unknown; description?: string };
    return inner === undefined ? [keyRow(path, value, description, wordsOf(key)?.words)] : sqlKeyRows(inner, path);
  });
}

function sqlKeys(): string[] {
  const variables = Object.entries(definitions).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return [
    "# Keys of tidb.toml, and system variables",
    `The common rules are under [configuration](operating.md#configuration). ${generated}`,
    "## tidb.toml",
    keyTable(sqlKeyRows(schema.properties, "")),
    "## System variables",
    "A variable without a note means what it does in MySQL. `SET GLOBAL` needs the SUPER privilege.",
    table(
      ["Variable", "Default", "Note", "Scope"],
      variables
        .filter(([, { accept }]) => accept !== undefined)
        .map(([name, { initial, about = "", scope = "both" }]) => [...keyRow(name, initial, about), scope]),
    ),
    `Read-only: ${listOf(variables.filter(([, { accept }]) => accept === undefined).map(([name]) => name))}.`,
  ];
}

/** The names under which operators and keywords are implemented. */
const operators = /\W|^(and|or|xor|not|neg|div|in|between|case|like|regexp|rlike|istrue|isfalse|json_memberof|json_table)$/;
const sqlNames = (names: Iterable<string>) => `${listOf([...names].map((name) => name.toUpperCase()).toSorted())}.`;

const sqlFunctions = () => [
  "# Functions and collations",
  `The [dialect](../dialect.md) describes how they differ from MySQL's. ${generated}`,
  "## Functions",
  "Besides operators, `CAST`, `CONVERT`, `SLEEP`, window functions and [named locks](../dialect.md#locks), these exist. Others fail with error 1305.",
  sqlNames(functionNames.filter((name) => !operators.test(name))),
  "## Aggregates",
  sqlNames(aggregateFunctions.keys()),
  "## Collations",
  "Others fail with error 1273.",
  table(
    ["Character set", "Collations, the default first"],
    [...Map.groupBy(collations, ({ charset }) => charset)].map(([charset, all]) => [code(charset), listOf(all.map(({ name }) => name))]),
  ),
];

test.each([
  ["docs/region-store/keys.md", regionStoreKeys],
  ["docs/region-store/reference/commands.md", regionStoreCommands],
  ["docs/sql/keys.md", sqlKeys],
  ["docs/sql/reference/commands.md", () => ["# Flags of tidb-server", generated, flagTable(sqlFlags)]],
  ["docs/sql/reference/functions.md", sqlFunctions],
])("%s matches the code (UPDATE=1 writes it)", (path, paragraphs) => {
  const page = join(root, path);
  const text = `${paragraphs().join("\n\n")}\n`;
  if (process.env["UPDATE"] === "1") {
    mkdirSync(dirname(page), { recursive: true });
    writeFileSync(page, text);
  }
  expect(existsSync(page) ? readFileSync(page, "utf8") : "").toBe(text);
});
