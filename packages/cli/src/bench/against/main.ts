/** One round of `bench --against`: runs Skein's contenders once, using only the code of the given tree. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { World } from "@skein/base";
import type { BenchContext, Benchmark } from "../benchmark.ts";
import type { CaseRun } from "../core/comparison.ts";
import type { Round } from "./compare-commits.ts";

const { tree, name, number, scale, caseText, folder, resultFile } = JSON.parse(process.argv[2] ?? "") as Round;
const load = (path: string): Promise<unknown> => import(pathToFileURL(join(tree, path)).href);
const { nodeWorld } = (await load("packages/base/src/index.ts")) as { readonly nodeWorld: () => World };
const { benchmark } = (await load(`bench/${name}.ts`)) as { readonly benchmark: Benchmark };

// The parent reports progress, and kills this process when it is interrupted.
const context: BenchContext = { world: nodeWorld(), signal: new AbortController().signal, scale, folder, say: () => {} };
await using prepared = await benchmark.prepare(context);
const runs: CaseRun[] = [];
for (const { name, metrics, contenders, runsMax = number } of prepared.cases) {
  const ours = contenders.find(({ isOurs }) => isOurs);
  if (ours === undefined || !name.includes(caseText) || number > runsMax) continue;
  if (ours.missing !== undefined) throw new Error(`${name} cannot run: ${ours.missing}`);
  runs.push({ name, metrics, figures: await ours.run(context) });
}
await context.world.disk.writeFileAtomic(resultFile, JSON.stringify(runs));
