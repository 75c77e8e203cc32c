import { posix } from "node:path";
import { expect, test } from "vitest";
import { readSources } from "./files.ts";
import { importsOf } from "./source-text.ts";

const top = "packages/sql/src/";

/** A folder may import its own layer and the ones before it. */
const layers = [
  ["engine", "engines"],
  ["catalog"],
  ["context"],
  ["plan", "execute"],
  ["write"],
  ["ddl", "admin", "introspection"],
  ["accounts"],
  ["session"],
  ["protocol"],
  ["server"],
];

test("the folders of the SQL server import only lower layers", () => {
  const layerOf = (path: string) => layers.findIndex((folders) => folders.some((folder) => path.startsWith(`${top}${folder}/`)));
  const wrong: string[] = [];
  for (const [path, text] of readSources(new RegExp(`^${top}.+/.*\\.ts$`))) {
    if (/\.test\.ts$|\/testing\//.test(path)) continue;
    if (layerOf(path) === -1) wrong.push(`${path} is in no layer`);
    for (const { specifier } of importsOf(text))
      if (layerOf(posix.join(posix.dirname(path), specifier)) > layerOf(path)) wrong.push(`${path} imports ${specifier}`);
  }
  expect(wrong).toEqual([]);
});
