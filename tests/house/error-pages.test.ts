/** Generates the error pages, which `skein explain` reads too. UPDATE=1 writes them. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { filePaths, readSources, root } from "./files.ts";

/** Sections of docs/errors.md, each with the greatest code that belongs to it. */
const sections = [
  { title: "Migration", last: 59999, guide: "migration/troubleshooting.md" },
  { title: "Metadata store, processes and calls between them", last: 62999, guide: "security.md" },
  { title: "Placement driver", last: 63999, guide: "region-store/troubleshooting.md" },
  { title: "Client of the placement driver", last: 71999, guide: "region-store/troubleshooting.md" },
  { title: "Region store", last: 72999, guide: "region-store/troubleshooting.md" },
  { title: "Client of the region store", last: 73999, guide: "region-store/troubleshooting.md" },
  { title: "SQL server", last: 74999, guide: "sql/troubleshooting.md" },
  { title: "Operator", last: 80999, guide: "operator/troubleshooting.md" },
  { title: "Tools", last: 99999, guide: "install.md" },
] as const;

type Template<Result> = (...args: unknown[]) => Result;

interface Definition {
  readonly code: number;
  readonly class: string;
  readonly scope: string;
  readonly level: string;
  readonly message: Template<string>;
  readonly workaround?: string;
}

interface SqlFacts<Message> {
  readonly errno: number;
  readonly sqlState: string;
  readonly message: Message;
}

interface SharedDiskDefinition {
  readonly code: number;
  readonly describe: Template<{ readonly en: string }>;
}

/** The result of a template, with the names of its parameters in place of their values. */
function sample<Result>(template: Template<Result>): Result {
  const names = [...(/^\(?([^)=]*)\)?\s*=>/.exec(template.toString())?.[1] ?? "").matchAll(/[A-Za-z_]\w*/g)].map(([name]) => `<${name}>`);
  // Each argument is a text, a list or bytes: the first combination that works. The list also passes for a record with any fields.
  const listOf = (name: string) =>
    new Proxy([name], {
      get: (list, key) => Reflect.get(list, key) ?? (typeof key === "symbol" ? undefined : key === "en" ? name : `<${key}>`),
    });
  const kindsOf = (name: string) => [name, listOf(name), Buffer.from(name)];
  for (let choice = 0; choice < 3 ** names.length; choice++) {
    try {
      const result = template(...names.map((name, index) => kindsOf(name)[Math.trunc(choice / 3 ** index) % 3]));
      if (!/(?<!is )undefined/.test(JSON.stringify(result))) return result;
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
    }
  }
  throw new Error(`this message cannot be shown with names in place of values: ${template.toString()}`);
}

/** The functions that these files export, alone or in tables, and that have all these properties. */
async function exported<T>(files: RegExp, ...properties: (keyof T & string)[]): Promise<{ path: string; name: string; value: T }[]> {
  const found = [];
  for (const path of filePaths(files)) {
    const module = (await import(pathToFileURL(join(root, path)).href)) as Record<string, unknown>;
    for (const [tableName, table] of Object.entries(module))
      for (const [name, value] of Object.entries(typeof table === "object" && table !== null ? table : { [tableName]: table }))
        if (typeof value === "function" && properties.every((key) => key in value)) found.push({ path, name, value: value as T });
  }
  return found;
}

const codedErrors = () => exported<Definition>(/^packages\/.*\/src\/.*errors\.ts$/, "code", "message");

function cell(value: string | number): string {
  return (
    String(value)
      // Some messages print an argument in hexadecimal.
      .replaceAll(/3c(?:[4-7][\da-f])+3e/gi, (digits) => Buffer.from(digits, "hex").toString())
      .replaceAll(/\s+/g, " ")
      .replaceAll(/[|[\]]/g, "\\$&")
      // Outside code spans, Markdown would take <table> for HTML and hide it.
      .replaceAll(/`[^`]*`|[<*]/g, (found) => (found.length > 1 ? found : `\\${found}`))
      .trim()
  );
}

function table(guide: string, titles: readonly string[], rows: readonly (readonly (string | number)[])[]): string[] {
  const lines = new Set(rows.map((row) => `| ${row.map(cell).join(" | ")} |`));
  return [`See also [the manual](${guide}).`, "", `| ${titles.join(" | ")} |`, `|${"---|".repeat(titles.length)}`, ...lines, ""];
}

/** A SQL error has only a message. Its advice is the part from the first clause that begins with an imperative. */
function splitAdvice(message: string): [cause: string, advice: string] {
  const verbs =
    "add|change|check|choose|close|drop|enable|free|give|group|leave|narrow|raise|reconnect|retry|run|see|select|send|set|simplify|split|spread|start|try|use|write";
  const [, cause = message, advice = ""] = new RegExp(`^(.*?)[.;] ((?:${verbs})\\b.*)$`, "is").exec(message) ?? [];
  return [cause, advice];
}

function expectPage(path: string, lines: readonly string[]): void {
  const [page, text] = [join(root, path), lines.join("\n")];
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(existsSync(page) ? readFileSync(page, "utf8") : "").toBe(text);
}

test("each code has one definition", async () => {
  const byCode = Map.groupBy(new Set((await codedErrors()).map(({ value }) => value)), ({ code }) => code);
  expect(byCode.size).toBeGreaterThan(300);
  expect([...byCode].filter(([, same]) => same.length > 1).map(([code]) => code)).toEqual([]);
});

test("docs/errors.md matches the definitions in the code", async () => {
  // These tables also reserve codes that this build never raises.
  const reserving = ["packages/migration/src/errors.ts", "packages/placement/src/errors.ts"];
  const sources = [...readSources(/^packages\/.*\/src\/.*(?<!\.test)\.ts$/).values()].join("\n");
  const used = new Set(sources.match(/(?<=[eE]rrors\s*\.)\w+/g));
  const all = (await codedErrors())
    .filter(({ name, path }) => used.has(name) || !reserving.includes(path))
    .map(({ value }) => value)
    .toSorted((a, b) => a.code - b.code);
  expectPage("docs/errors.md", [
    "# Errors",
    "",
    "`skein explain CODE` prints the entry of one error. [SQL statements](sql/errors.md) and the",
    "[shared-disk cluster](shared-disk/errors.md) have their own pages.",
    "",
    "An error prints as `[code=…:class=…:scope=…:level=…], Message: …, RawCause: …, Workaround: …`, without the parts that are empty.",
    "Codes keep their meaning from version to version: match on them, not on the text. `<…>` stands for a value. A dm-master reports",
    "errors that it passes on under its own class. This page is generated from the code and lists the errors that this build can raise.",
    "",
    ...sections.flatMap(({ title, last, guide }, index) => {
      const first = (sections[index - 1]?.last ?? 0) + 1;
      const rows = all
        .filter(({ code }) => code >= first && code <= last)
        .map((one) => [one.code, one.class, one.scope, one.level, sample(one.message), one.workaround ?? ""]);
      return [`## ${title}`, "", ...table(guide, ["Code", "Class", "Scope", "Level", "Message", "What to do"], rows)];
    }),
  ]);
});

test("docs/sql/errors.md matches the definitions in the code", async () => {
  const defined = await exported<SqlFacts<Template<string>>>(/^packages\/(sql|expression)\/src\/.*errors?\.ts$/, "errno", "message");
  const ofParser = await exported<Template<SqlFacts<string>>>(/^packages\/mysql\/src\/query\/core\/errors\.ts$/);
  const all = [
    ...defined.map(({ value: { errno, sqlState, message } }) => ({ errno, sqlState, message: sample(message) })),
    ...ofParser.filter(({ name }) => name !== "SqlParseError").map(({ value }) => sample(value)),
  ];
  expectPage("docs/sql/errors.md", [
    "# SQL errors",
    "",
    "The errors and warnings that `tidb-server` and `dmserver` send to clients. This page is generated from the code. `<…>` stands for a value.",
    "",
    ...table(
      "troubleshooting.md",
      ["Code", "SQLSTATE", "Message", "What to do"],
      all.toSorted((a, b) => a.errno - b.errno).map(({ errno, sqlState, message }) => [errno, sqlState, ...splitAdvice(message)]),
    ),
  ]);
});

test("docs/shared-disk/errors.md matches the definitions in the code", async () => {
  const all = await exported<SharedDiskDefinition>(/^packages\/shared-disk\/src\/.*errors\.ts$/, "code", "describe");
  const rows = all
    .map(({ value }) => value)
    .toSorted((a, b) => b.code - a.code)
    .map(({ code, describe }) => {
      // By convention, the next step follows the first semicolon.
      const [cause = "", ...steps] = sample(describe).en.split("; ");
      return [code, cause, steps.join("; ")];
    });
  expectPage("docs/shared-disk/errors.md", [
    "# Shared-disk cluster errors",
    "",
    "MySQL clients receive these codes without their minus sign. This page is generated from the code. `<…>` stands for a value.",
    "",
    ...table(
      "troubleshooting.md",
      ["Code", "Message", "What to do"],
      [[-1, "<an unexpected error, often from the operating system>", "read the program's log"], ...rows],
    ),
  ]);
});
