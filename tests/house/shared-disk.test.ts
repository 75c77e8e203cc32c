import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { filePaths, root } from "./files.ts";

interface Definition {
  readonly code: number;
  readonly describe: (...args: unknown[]) => { readonly en: string };
}

const isDefinition = (value: unknown): value is Definition => typeof value === "function" && "describe" in value;

/** Stands for any argument: a name, a list, or a text in both languages. */
const placeholder = Object.assign(["…"], { en: "…", zh: "…" });

test("docs/shared-disk/errors.md matches the definitions in the code (UPDATE=1 writes it)", async () => {
  const definitions: Definition[] = [];
  for (const path of filePaths(/^packages\/shared-disk\/src\/.*errors\.ts$/)) {
    const module = (await import(pathToFileURL(join(root, path)).href)) as Record<string, object>;
    definitions.push(...Object.values(module).flatMap((table) => Object.values(table).filter(isDefinition)));
  }
  const rowOf = ({ code, describe }: Definition) => {
    const { en } = describe(...Array.from({ length: describe.length }, () => placeholder));
    return `| ${code} | ${en.replaceAll(/[|[\]<*]/g, "\\$&").replaceAll("\n", " ")} |\n`;
  };
  const rows = definitions.toSorted((a, b) => b.code - a.code).map(rowOf);
  const text = `# Shared-disk cluster errors\n\nGenerated from the code. \`…\` stands for a value.\n\n| Code | Message |\n|---|---|\n${rows.join("")}`;
  const page = join(root, "docs/shared-disk/errors.md");
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(readFileSync(page, "utf8")).toBe(text);
});
