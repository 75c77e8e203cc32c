import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { helpText } from "../release.ts";
import { readSources } from "./checkout.ts";
import { type Shard, shardOfCommit, shardSecondsMax, shards } from "./core/shards.ts";

const testFiles = [...(await readSources(nodeWorld(), checkoutFolder))].filter(([path]) => path.endsWith(".test.ts"));
const paths = testFiles.map(([path]) => path);

const projectOf = (path: string) => /\.(simulation|integration|e2e)\.test\.ts$/.exec(path)?.[1] ?? "unit";
const runs = ({ projects, filters }: Pick<Shard, "projects" | "filters">, path: string) =>
  projects.includes(projectOf(path)) && filters.some((filter) => path.includes(filter));

test("every file that the long run adds or changes is in exactly one shard", () => {
  const usesLongRun = /^import \{[^}]*\b(isLong|seeds|runSeeds)\b/m;
  const long = testFiles.filter(([path, text]) => path.includes(".long.") || usesLongRun.test(text)).map(([path]) => path);
  const countOf = (path: string) => shards.filter((shard) => shard.otherServersPart === undefined && runs(shard, path)).length;
  expect(long.length).toBeGreaterThan(100);
  expect(long.filter((path) => countOf(path) !== 1)).toEqual([]);
});

test("every filter of a shard matches a file", () => {
  const unused = shards.flatMap(({ projects, filters }) =>
    filters.filter((filter) => !paths.some((path) => runs({ projects, filters: [filter] }, path))),
  );
  expect(unused).toEqual([]);
});

test.each(shards.flatMap(({ title, seconds }) => (seconds === undefined ? [] : [{ title, seconds }])))(
  "$title fits into the limit, even if its slowest file starts last",
  ({ seconds }) => {
    const [slowest = 0, ...others] = seconds.toSorted((a, b) => b - a);
    const latestStart = others.length < 2 ? 0 : others.reduce((sum, each) => sum + each) / 2;
    expect(latestStart + slowest).toBeLessThanOrEqual(shardSecondsMax);
  },
);

test("successive commits run every shard once", () => {
  const numbers = shards.map((_, index) => shardOfCommit(1000 + index));
  expect(numbers.toSorted((a, b) => a - b)).toEqual(shards.map((_, index) => index + 1));
});

test("the help page has the number of shards, which the script checks", () => {
  expect(helpText("test")).toMatch(new RegExp(`^  --shard N .* 1 to ${shards.length}\\)$`, "m"));
});
