import { posix } from "node:path";
import { expect, test } from "vitest";
import { readSources } from "./files.ts";
import { importsOf } from "./source-text.ts";

const top = "packages/store/src/raftstore/";

test("each folder of the region store's driver imports only those that layers.ts lists below it", () => {
  const sources = readSources(new RegExp(`^${top}.*\\.ts$`));
  const folders = [...(sources.get(`${top}layers.ts`) ?? "").matchAll(/^ \* {3}([\w-]+\/) /gm)].map(([, folder]) => `${top}${folder}`);
  const depthOf = (path: string) => folders.findIndex((folder) => path.startsWith(folder));
  const wrong: string[] = [];
  for (const [path, text] of sources) {
    if (/\.test\.ts$|\/testing\//.test(path) || `${posix.dirname(path)}/` === top) continue;
    if (depthOf(path) === -1) wrong.push(`${path} is in no layer`);
    for (const { specifier } of importsOf(text)) {
      const depth = depthOf(posix.join(posix.dirname(path), specifier));
      if (depth !== -1 && depth < depthOf(path)) wrong.push(`${path} imports ${specifier}`);
    }
  }
  expect(folders).toContain(`${top}core/`);
  expect(wrong).toEqual([]);
});
