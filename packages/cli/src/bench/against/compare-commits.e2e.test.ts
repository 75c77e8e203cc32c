import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { mustRun } from "../../package/must-run.ts";
import { compareCommits, findBaseline } from "./compare-commits.ts";

const world = nodeWorld();
let checkout = "";

async function write(path: string, text: string): Promise<void> {
  await mkdir(dirname(join(checkout, path)), { recursive: true });
  await writeFile(join(checkout, path), text);
}

const writeBenchmark = (run: string, sizeUnit: string) =>
  write(
    "bench/sort.ts",
    `const metrics = [{ name: "time", unit: "ms", better: "lower" }, { name: "size", unit: "${sizeUnit}", better: "lower" }];
     const contenders = [{ name: "peer", isOurs: false }, { name: "skein", isOurs: true, run: async ({ scale }) => ${run} }];
     const cases = ["small", "large"].map((name) => ({ name, metrics, contenders }));
     export const benchmark = { prepare: async () => ({ cases, async [Symbol.asyncDispose]() {} }) };`,
  );

async function compare(): Promise<string[]> {
  const lines: string[] = [];
  const baseline = await findBaseline(world, checkout, "HEAD", ["sort", "newer"]);
  const say = (line: string) => void lines.push(line.replace(baseline.commit, "OLD").trim().replaceAll(/ {2,}/g, " | "));
  const io = { out: say, err: say, write: say, isTerminal: false, columns: 100, rows: 24 };
  await compareCommits({ args: [], io, world, signal: new AbortController().signal }, baseline, { runs: 2, scale: 2, caseText: "sma" });
  return lines;
}

beforeAll(async () => {
  checkout = await mkdtemp(join(tmpdir(), "skein two commits "));
  await write("package.json", '{ "type": "module" }');
  await write("packages/base/src/index.ts", `export * from ${JSON.stringify(join(checkoutFolder, "packages/base/src/index.ts"))};`);
  await writeBenchmark("({ time: 30 * scale, size: 2048 })", "KiB");
  for (const args of [["init"], ["add", "."], ["commit", "--no-gpg-sign", "-m", "First"]])
    await mustRun(world, "git", ["-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.com", ...args]);
});
afterAll(() => rm(checkout, { recursive: true }));

test("each side runs its own code in turn, and only figures of the same unit are compared", async () => {
  await writeBenchmark("({ time: 10 * scale, size: 2 })", "MiB");
  expect(await compare()).toEqual([
    "newer: not compared, because OLD does not have it",
    "unpacking OLD and installing its libraries",
    expect.stringMatching(/^machine: /),
    "sort, run 1 of 2: OLD",
    "sort, run 1 of 2: working tree",
    "sort, run 2 of 2: working tree",
    "sort, run 2 of 2: OLD",
    "sort: scale 2, medians (smallest – largest)",
    "── small",
    "OLD | working tree | better by",
    "time [ms] | 60 | 20 | 3.00 ×",
    "size [MiB] | - | 2",
    "size [KiB] | 2 048 | -",
    expect.stringMatching(/^saved to bench\/results\/sort-against-OLD-/),
  ]);
});

test("a failed run is reported with its error, and the unpacked commit is removed", async () => {
  await writeBenchmark('Promise.reject(new Error("no server"))', "KiB");
  await expect(compare()).rejects.toThrow(/run 1 of sort failed:.*Error: no server/s);
  expect((await readdir(tmpdir())).filter((name) => name.startsWith(`skein-against-${process.pid}-`))).toEqual([]);
});

test("an unknown commit, or one without the benchmark, is refused", async () => {
  for (const revision of ["nowhere", "--all", ""])
    await expect(findBaseline(world, checkout, revision, ["sort"])).rejects.toThrow("has no commit");
  await expect(findBaseline(world, checkout, "HEAD", ["newer"])).rejects.toThrow("has no benchmark newer");
});
