/**
 * `./skein bench --against COMMIT`: the working tree and another commit take turns. Every round has its own process and servers, so
 * the two never share a heap or compete for a core.
 */
import { join } from "node:path";
import type { World } from "@skein/base";
import { endsWithUs, makePrivateFolder } from "@skein/servers";
import { type CommandContext, UsageError } from "../../command.ts";
import { mustRun } from "../../package/must-run.ts";
import type { RunOptions } from "../benchmark.ts";
import { type CaseRun, renderComparison } from "../core/comparison.ts";
import { describeHardware, probeHardware } from "../hardware.ts";
import { saveResult } from "../results.ts";

export interface Baseline {
  readonly checkout: string;
  readonly commit: string;
  /** The requested benchmarks, split by whether the commit has them. */
  readonly names: readonly string[];
  readonly absent: readonly string[];
}

/** The arguments of `main.ts`. */
export interface Round extends RunOptions {
  readonly tree: string;
  readonly name: string;
  /** From 1. */
  readonly number: number;
  readonly folder: string;
  readonly resultFile: string;
}

/** Changes nothing. Throws a `UsageError` when there is no such commit, or it has none of the benchmarks. */
export async function findBaseline(world: World, checkout: string, revision: string, wanted: readonly string[]): Promise<Baseline> {
  const git = (...args: string[]) => world.processes.run("git", ["-C", checkout, ...args]);
  const { code, stdout } = await git("rev-parse", "--verify", "--short", "--end-of-options", `${revision}^{commit}`);
  if (code !== 0) throw new UsageError(`--against: this checkout has no commit ${JSON.stringify(revision)}; see git log`);
  const commit = stdout.trim();
  const files = (await git("ls-tree", "--name-only", commit, "bench/")).stdout.split("\n");
  const { names = [], absent = [] } = Object.groupBy(wanted, (name) => (files.includes(`bench/${name}.ts`) ? "names" : "absent"));
  if (names.length === 0) throw new UsageError(`--against: commit ${commit} has no benchmark ${wanted.join(", ")}; choose a later one`);
  return { checkout, commit, names, absent };
}

export async function compareCommits(context: CommandContext, baseline: Baseline, options: RunOptions): Promise<void> {
  const { io, world, signal } = context;
  const { checkout, commit } = baseline;
  for (const name of baseline.absent) io.out(`${name}: not compared, because ${commit} does not have it`);
  const scratch = await makePrivateFolder(world, "against");
  try {
    io.err(`  unpacking ${commit} and installing its libraries`);
    const unpacked = await unpack(context, baseline, scratch);
    const hardware = await probeHardware(world, scratch);
    io.out(`machine: ${describeHardware(hardware)}`);
    for (const name of baseline.names) {
      const startedMs = world.clock.nowMs();
      const ours = { label: "working tree", tree: checkout, runs: [] as CaseRun[] };
      const theirs = { label: commit, tree: unpacked, runs: [] as CaseRun[] };
      for (let number = 1; number <= options.runs; number++) {
        // Neither side is always the one that runs on a machine warmed up by the other.
        for (const { label, tree, runs } of number % 2 === 1 ? [theirs, ours] : [ours, theirs]) {
          signal.throwIfAborted();
          io.err(`  ${name}, run ${number} of ${options.runs}: ${label}`);
          const folder = join(scratch, "run");
          runs.push(...(await runRound(context, { ...options, tree, name, number, folder, resultFile: join(folder, "runs.json") })));
        }
        if (ours.runs.length === 0) break;
      }
      io.out(`${name}: scale ${options.scale}, medians (smallest – largest)`);
      if (ours.runs.length === 0) io.out(`no case has ${JSON.stringify(options.caseText)} in its name`);
      for (const line of renderComparison(ours, theirs)) io.out(line);
      const result = { scale: options.scale, hardware, runs: ours.runs, against: { commit, runs: theirs.runs } };
      io.out(`saved to ${await saveResult(world, checkout, `${name}-against-${commit}`, startedMs, result)}`);
    }
  } finally {
    await world.disk.remove(scratch, { recursive: true });
  }
}

/** An archive, unlike a git worktree, leaves nothing in the repository when this process is killed. */
async function unpack({ world, signal }: CommandContext, { checkout, commit }: Baseline, scratch: string): Promise<string> {
  const [archive, tree] = [join(scratch, "tree.tar"), join(scratch, "tree")];
  await world.disk.makeFolder(tree);
  await mustRun(world, "git", ["-C", checkout, "archive", "--output", archive, commit]);
  await mustRun(world, "tar", ["-xf", archive, "-C", tree]);
  const flags = ["--no-save", "--no-audit", "--no-fund", "--ignore-scripts", "--omit=dev", "--prefer-offline", "--fetch-retries=1"];
  await mustRun(world, "npm", ["install", "--prefix", tree, ...flags], { signal });
  return tree;
}

async function runRound({ world, signal }: CommandContext, round: Round): Promise<readonly CaseRun[]> {
  await world.disk.makeFolder(round.folder);
  const { command, args } = await endsWithUs(world, {
    command: process.execPath,
    args: ["--disable-warning=ExperimentalWarning", join(import.meta.dirname, "main.ts"), JSON.stringify(round)],
    basedir: null,
  });
  const { code, stderr } = await world.processes.run(command, args, { cwd: round.tree, signal });
  if (code !== 0) throw new Error(`run ${round.number} of ${round.name} failed:\n${stderr.trim()}`);
  const runs = JSON.parse(new TextDecoder().decode(await world.disk.readFile(round.resultFile))) as readonly CaseRun[];
  await world.disk.remove(round.folder, { recursive: true });
  return runs;
}
