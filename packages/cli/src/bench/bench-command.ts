/** `./skein bench`: our side and the peers in turn, medians and ratios. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { checkoutFolder, makePrivateFolder } from "@skein/servers";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { numberFlag, parseFlags } from "../flags.ts";
import { compareCommits, findBaseline } from "./against/compare-commits.ts";
import type { BenchCase, BenchContext, Benchmark, RunOptions } from "./benchmark.ts";
import { type CaseSummary, type ContenderRuns, formatFigure, renderCase, summarise } from "./core/summary.ts";
import { describeHardware, probeHardware } from "./hardware.ts";
import { saveResult } from "./results.ts";
import { turnMetrics, watchTurns } from "./turn-watch.ts";

const benchFolder = join(checkoutFolder, "bench");

export const benchCommand: Command = {
  name: "bench",
  async parse(context) {
    const { values, positionals } = parseFlags(context.args, {
      runs: { type: "string" },
      scale: { type: "string" },
      against: { type: "string" },
      case: { type: "string" },
    });
    const runs = numberFlag("runs", values.runs, { byDefault: 5, min: 1, max: 50 });
    const scale = numberFlag("scale", values.scale, { byDefault: 1, min: 0.0001, max: 100, takesFractions: true });
    const { io, world } = context;
    const names = (await world.disk.list(benchFolder)).filter((file) => file.endsWith(".ts")).map((file) => file.slice(0, -3));
    const [wanted] = positionals;
    if (wanted === undefined && values.against !== undefined) throw new UsageError("--against needs the name of a benchmark, or all");
    if (wanted === undefined)
      return async () => {
        const width = Math.max(...names.map((name) => name.length));
        for (const name of names) io.out(`${name.padEnd(width)}  ${(await loadBenchmark(name)).describe}`);
        return 0;
      };
    if (wanted !== "all" && !names.includes(wanted)) throw new UsageError(`unknown benchmark: ${wanted}; choose from: ${names.join(", ")}`);
    const chosen = wanted === "all" ? names : [wanted];
    const options = { runs, scale, caseText: values.case ?? "" };
    if (values.against !== undefined) {
      const baseline = await findBaseline(world, checkoutFolder, values.against, chosen);
      return () => compareCommits(context, baseline, options).then(() => 0);
    }
    return async () => {
      let missed = 0;
      for (const name of chosen) missed += await runBenchmark(context, await loadBenchmark(name), options);
      return missed === 0 ? 0 : 1;
    };
  },
};

async function loadBenchmark(name: string): Promise<Benchmark> {
  const module = (await import(pathToFileURL(join(benchFolder, `${name}.ts`)).href)) as { readonly benchmark: Benchmark };
  return module.benchmark;
}

/** Returns the number of missed goals. */
async function runBenchmark({ io, world, signal }: CommandContext, benchmark: Benchmark, options: RunOptions): Promise<number> {
  const folder = await makePrivateFolder(world, `bench-${benchmark.name}`);
  try {
    const hardware = await probeHardware(world, folder);
    io.out(`${benchmark.name}: ${benchmark.describe}`);
    io.out(`machine: ${describeHardware(hardware)}`);
    const bench: BenchContext = { world, signal, scale: options.scale, folder, say: (line) => io.err(`  ${line}`) };
    const startedMs = world.clock.nowMs();
    await using prepared = await benchmark.prepare(bench);
    for (const [name, value] of Object.entries(prepared.facts)) io.out(`${name}: ${value}`);
    if (options.scale !== 1) io.out(`scale ${options.scale}: these figures are not comparable with the published ones`);
    const summaries: CaseSummary[] = [];
    const allRuns: Record<string, readonly ContenderRuns[]> = {};
    const cases = prepared.cases.filter(({ name }) => name.includes(options.caseText));
    if (cases.length === 0) io.out(`no case matches --case; the cases are: ${prepared.cases.map(({ name }) => name).join("; ")}`);
    for (const planned of cases) {
      const benchCase = {
        ...planned,
        metrics: [...planned.metrics, ...(planned.contenders.some(({ runsHere }) => runsHere === true) ? turnMetrics : [])],
      };
      const all = await runCase(bench, benchCase, options.runs);
      allRuns[benchCase.name] = all;
      const summary = summarise(benchCase, all);
      summaries.push(summary);
      for (const line of renderCase(summary, benchCase.metrics)) io.out(line);
    }
    const result = { scale: options.scale, hardware, facts: prepared.facts, cases: summaries, runs: allRuns };
    io.out(`saved to ${await saveResult(world, checkoutFolder, benchmark.name, startedMs, result)}`);
    return summaries.flatMap(({ verdicts }) => verdicts).filter(({ reached }) => !reached).length;
  } finally {
    await world.disk.remove(folder, { recursive: true });
  }
}

/** Contenders alternate, so that changing load on the machine affects them equally. */
async function runCase(bench: BenchContext, benchCase: BenchCase, runsWanted: number): Promise<ContenderRuns[]> {
  const runs = Math.min(runsWanted, benchCase.runsMax ?? runsWanted);
  const all = benchCase.contenders.map((contender) => ({ contender, runs: [] as Readonly<Record<string, number>>[] }));
  for (let round = 1; round <= runs; round++)
    for (const { contender, runs: kept } of all) {
      if (contender.missing !== undefined) continue;
      bench.signal.throwIfAborted();
      const stopWatch = contender.runsHere === true ? watchTurns(bench.world.clock) : null;
      const measured = await contender.run(bench);
      const figures = { ...measured, ...stopWatch?.() };
      kept.push(figures);
      const texts = benchCase.metrics.map(({ name, unit }) => `${name} ${formatFigure(figures[name] ?? Number.NaN)} ${unit}`);
      bench.say(`${benchCase.name}, run ${round} of ${runs}, ${contender.name}: ${texts.join(", ")}`);
    }
  return all.map(({ contender, runs: kept }) => ({
    name: contender.name,
    isOurs: contender.isOurs,
    ...(contender.missing === undefined ? {} : { missing: contender.missing }),
    runs: kept,
  }));
}
