import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { filePaths, readSources, root } from "./files.ts";

const page = join(root, "docs/errors.md");

/** Sections of the page, each with the greatest code that belongs to it. */
const sections = [
  { title: "Migration", last: 59999 },
  { title: "Metadata store, processes and calls between them", last: 62999 },
  { title: "Placement driver", last: 63999 },
  { title: "Client of the placement driver", last: 71999 },
  { title: "Region store", last: 72999 },
  { title: "Client of the region store", last: 73999 },
  { title: "SQL server", last: 74999 },
  { title: "Operator", last: 80999 },
  { title: "Tools", last: 99999 },
] as const;

interface Definition {
  readonly code: number;
  readonly class: string;
  readonly scope: string;
  readonly level: string;
  readonly message: (...args: unknown[]) => string;
  readonly workaround?: string;
}

const isDefinition = (value: unknown): value is Definition =>
  typeof value === "function" && "code" in value && typeof value.code === "number" && "message" in value;

/** The message with its arguments' names in place of their values. */
function sample(definition: Definition): string {
  const source = definition.message.toString();
  const names = [...(/^\(?([^)=]*)\)?\s*=>/.exec(source)?.[1] ?? "").matchAll(/[A-Za-z_]\w*/g)].map(([name]) => `<${name}>`);
  const named = (text: string) =>
    names.reduce((said, name) => said.replaceAll(new RegExp(Buffer.from(name).toString("hex"), "gi"), name), text);
  // Each argument is a text, a list or bytes: the first combination that the message accepts.
  for (let choice = 0; choice < 3 ** names.length; choice++) {
    const values = names.map((name, index) => [name, [name], Buffer.from(name)][Math.trunc(choice / 3 ** index) % 3]);
    try {
      return named(definition.message(...values));
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
    }
  }
  throw new Error(`the message of ${definition.code} cannot be shown with names in place of values`);
}

/** The coded errors of all packages that pass the filter, by code. */
async function definitions(isWanted: (name: string, path: string) => boolean = () => true): Promise<Map<number, Set<Definition>>> {
  const found = new Map<number, Set<Definition>>();
  for (const path of filePaths(/^packages\/.*\/src\/.*errors\.ts$/)) {
    const module = (await import(pathToFileURL(join(root, path)).href)) as Record<string, unknown>;
    for (const [tableName, table] of Object.entries(module))
      for (const [name, definition] of Object.entries(typeof table === "object" && table !== null ? table : { [tableName]: table }))
        if (isDefinition(definition) && isWanted(name, path))
          found.set(definition.code, (found.get(definition.code) ?? new Set()).add(definition));
  }
  return found;
}

test("each code has one definition", async () => {
  const found = await definitions();
  expect(found.size).toBeGreaterThan(300);
  expect([...found].filter(([, same]) => same.size > 1).map(([code]) => code)).toEqual([]);
});

test("docs/errors.md matches the definitions in the code (UPDATE=1 writes it)", async () => {
  const cell = (text: string) =>
    text
      .replaceAll(/\s+/g, " ")
      .replaceAll(/[|[\]]/g, "\\$&")
      // Outside code spans, Markdown would take <table> for HTML and hide it.
      .replaceAll(/`[^`]*`|[<*]/g, (found) => (found.length > 1 ? found : `\\${found}`))
      .trim();
  // These tables also reserve codes that this build never raises.
  const reserving = ["packages/migration/src/errors.ts", "packages/placement/src/errors.ts"];
  const sources = [...readSources(/^packages\/.*\/src\/.*(?<!\.test)\.ts$/).values()].join("\n");
  const used = new Set(sources.match(/(?<=[eE]rrors\s*\.)\w+/g));
  const all = [...(await definitions((name, path) => used.has(name) || !reserving.includes(path))).values()]
    .flatMap((same) => [...same])
    .toSorted((a, b) => a.code - b.code);
  const text = [
    "# Errors",
    "",
    "An error prints as `[code=…:class=…:scope=…:level=…], Message: …, RawCause: …, Workaround: …`, without the parts that are empty.",
    "Codes keep their meaning from version to version: match on them, not on the text. `<…>` stands for a value. A dm-master reports",
    "errors that it passes on under its own class. This page is generated from the code and lists the errors that this build can raise.",
    "",
    ...sections.flatMap(({ title, last }, index) => {
      const first = (sections[index - 1]?.last ?? 0) + 1;
      return [
        `## ${title}`,
        "",
        "| Code | Class | Scope | Level | Message | What to do |",
        "|---|---|---|---|---|---|",
        ...all
          .filter(({ code }) => code >= first && code <= last)
          .map(
            (one) => `| ${one.code} | ${one.class} | ${one.scope} | ${one.level} | ${cell(sample(one))} | ${cell(one.workaround ?? "")} |`,
          ),
        "",
      ];
    }),
  ].join("\n");
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(existsSync(page) ? readFileSync(page, "utf8") : "").toBe(text);
});
