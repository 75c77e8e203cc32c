import { posix } from "node:path";
import { expect, test } from "vitest";
import { readSources } from "./files.ts";
import type { Sources } from "./rules.ts";
import { importsOf } from "./source-text.ts";

/** Type imports count. Only relative imports are followed: the table of layers rules out cycles between packages. */
function cyclesIn(sources: Sources): string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (path: string, trail: readonly string[]) => {
    if (trail.includes(path)) cycles.push([...trail.slice(trail.indexOf(path)), path].join(" → "));
    if (visited.has(path)) return;
    visited.add(path);
    for (const { specifier } of importsOf(sources.get(path) ?? ""))
      if (specifier.startsWith(".")) visit(posix.join(posix.dirname(path), specifier), [...trail, path]);
  };
  for (const path of sources.keys()) visit(path, []);
  return cycles;
}

test("no file is part of an import cycle", () => {
  expect(cyclesIn(readSources(/\.ts$/))).toEqual([]);
});

test("type imports, re-exports and dynamic imports form cycles; two paths to one file do not", () => {
  const sources = new Map([
    ["a.ts", 'import type { B } from "./in/b.ts"; import "./d.ts";'],
    ["in/b.ts", 'export * from "../c.ts"; import "../d.ts";'],
    ["c.ts", 'await import("./a.ts");'],
    ["d.ts", ""],
  ]);
  expect(cyclesIn(sources)).toEqual(["a.ts → in/b.ts → c.ts → a.ts"]);
});
