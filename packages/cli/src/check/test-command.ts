/** `./skein test`: everything that CI checks, suite by suite, with one line of counts at the end. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder, findProgram, logEnd } from "@skein/servers";
import { type Command, type CommandContext, type Io, UsageError } from "../command.ts";
import { numberFlag, parseFlags } from "../flags.ts";
import { commitNumber, testsAffectedSince } from "./checkout.ts";
import { describeTimes, type Timed } from "./core/describe-times.ts";
import { type Shard, serverTests, shardOfCommit, shards } from "./core/shards.ts";
import { countReport, finishedFiles, leftOut, type SuiteCounts } from "./core/vitest-report.ts";

const folder = join(checkoutFolder, ".cache", "test");
const suiteTimeoutMs = 60 * 60_000;
const longSuiteTimeoutMs = 120 * 60_000;
const longSeedsFactor = 20;
const progressMs = 60_000;

const fileName = (suite: string): string => suite.replaceAll(" ", "-");

interface Suite {
  readonly name: string;
  readonly run: (context: CommandContext, logFile: string) => Promise<SuiteCounts>;
}

interface Run {
  readonly suites: readonly Suite[];
  /** Progress is reported every minute. */
  readonly isLong: boolean;
  /** The clients are built in the background. Otherwise their tests build what they need themselves. */
  readonly isWhole: boolean;
}

export const testCommand: Command = {
  name: "test",
  parse(context) {
    const { values, positionals: filters } = parseFlags(context.args, {
      changed: { type: "boolean", default: false },
      since: { type: "string" },
      long: { type: "boolean", default: false },
      shard: { type: "string" },
      "next-shard": { type: "boolean", default: false },
    });
    const since = values.since ?? (values.changed ? "HEAD" : null);
    const shardNumber = values.shard === undefined ? null : numberFlag("shard", values.shard, { byDefault: 1, min: 1, max: shards.length });
    const isShard = shardNumber !== null || values["next-shard"];
    if ([filters.length > 0, since !== null, shardNumber !== null, values["next-shard"]].filter(Boolean).length > 1)
      throw new UsageError("choose the tests in one way: by filters, by changes, or by one shard");
    if (isShard && values.long) throw new UsageError("a shard is a part of the long suite already; leave out --long");
    return async () => {
      if (isShard) return runSuites(context, await shardRun(context, shardNumber));
      return runSuites(context, since === null ? plainRun(filters, values.long) : await changedRun(context, since, values.long));
    };
  },
};

function plainRun(filters: readonly string[], isLong: boolean): Run {
  const tests = testSuites(allProjects, filters, seedsEnv(isLong ? longSeedsFactor : 1));
  if (filters.length > 0) return { suites: tests, isLong, isWhole: false };
  return { suites: [...staticSuites, ...tests, ...(isLong ? [otherServersSuite(serverTests)] : [])], isLong, isWhole: true };
}

async function changedRun({ world, io }: CommandContext, since: string, isLong: boolean): Promise<Run> {
  const files = (await testsAffectedSince(world, checkoutFolder, since)).filter((path) => isLong || !path.includes(".long."));
  io.out(`test files that the changes since ${since} can affect: ${files.length}`);
  // Without a filter, vitest would run everything.
  return { suites: [...staticSuites, ...(files.length === 0 ? [] : plainRun(files, isLong).suites)], isLong, isWhole: false };
}

async function shardRun({ world, io }: CommandContext, chosen: number | null): Promise<Run> {
  const number = chosen ?? shardOfCommit(await commitNumber(world, checkoutFolder));
  const { title, projects, filters, seedsFactor, otherServersPart } = shards[number - 1] as Shard;
  io.out(`shard ${number} of ${shards.length}: ${title}`);
  const suites =
    otherServersPart === undefined
      ? testSuites(projects, filters, seedsEnv(seedsFactor))
      : [otherServersSuite([`--shard=${otherServersPart}`, ...filters])];
  return { suites, isLong: true, isWhole: false };
}

async function runSuites(context: CommandContext, { suites, isLong, isWhole }: Run): Promise<number> {
  const { io, world, signal } = context;
  await world.disk.makeFolder(folder);
  using build = isWhole ? startClientBuild(context) : null;
  const suiteTimes: Timed[] = [];
  const fileTimes: Timed[] = [];
  let passed = 0;
  let failed = 0;
  const notRun: { name: string; reason: string }[] = [];
  const failures: string[] = [];
  for (const suite of suites) {
    signal.throwIfAborted();
    const logFile = join(folder, `${fileName(suite.name)}.log`);
    await world.disk.remove(logFile);
    const startedMs = world.clock.monotonicMs();
    if (suite.name === clientSuite) await build?.ended;
    signal.throwIfAborted();
    using _progress = isLong ? reportProgress(context, suite.name, logFile) : null;
    const counts = await suite.run(context, logFile);
    const ms = world.clock.monotonicMs() - startedMs;
    if (counts.passed + counts.failed + counts.notRun.length === 0 && !isWhole) continue;
    io.out(`${suite.name.padEnd(12)} ${counts.failed === 0 ? "ok    " : "FAILED"} ${describe(counts)} (${(ms / 1000).toFixed(1)} s)`);
    if (counts.failed > 0) await showFailure(world, io, counts, logFile);
    const log = await readLog(world, logFile);
    suiteTimes.push({ name: suite.name, ms });
    fileTimes.push(...finishedFiles(log).map((file) => ({ name: file.path, ms: file.ms })));
    notRun.push(...leftOut(log));
    passed += counts.passed;
    failed += counts.failed;
    notRun.push(...counts.notRun);
    failures.push(...counts.failedNames.map((name) => `  ${suite.name}: ${name}`));
  }
  io.out(describeTimes(suiteTimes, fileTimes).join("\n"));
  if (notRun.length > 0) io.out(`not run on this machine:\n${notRun.map(({ name, reason }) => `  ${name}: ${reason}`).join("\n")}`);
  // By now an early suite's failures have scrolled out of sight, or out of a truncated log.
  if (failures.length > 0) io.out(`failed:\n${failures.join("\n")}`);
  io.out(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

/** Reports the progress of a suite every minute. */
function reportProgress({ world, io }: CommandContext, name: string, logFile: string): Disposable {
  const startedMs = world.clock.monotonicMs();
  let isOver = false;
  const report = async () => {
    const files = finishedFiles(await readLog(world, logFile));
    const tests = files.reduce((sum, file) => sum + file.tests, 0);
    const failed = files.reduce((sum, file) => sum + file.failed, 0);
    const minutesSoFar = Math.round((world.clock.monotonicMs() - startedMs) / 60_000);
    if (!isOver)
      io.out(
        `${name.padEnd(12)} ${minutesSoFar} min: ${files.length} files with ${tests} tests finished${failed === 0 ? "" : `, ${failed} failed`}`,
      );
  };
  const next = () =>
    world.clock.timer(progressMs, () => {
      void report().catch(() => {}); // the log may not exist yet
      timer = next();
    });
  let timer = next();
  return {
    [Symbol.dispose]: () => {
      isOver = true;
      timer.cancel();
    },
  };
}

const clientSuite = "clients";
const buildLogBytesMax = 64 * 1024;

/**
 * Compiles the standard clients while the other suites run, at the lowest priority so as not to slow them down.
 * The clients' own suite retries and reports a failed build.
 */
function startClientBuild({ world, signal }: CommandContext): Disposable & { readonly ended: Promise<void> } {
  const program = join(checkoutFolder, "tests", "clients", "prepare.ts");
  const child = world.processes.spawn("setsid", ["nice", "-n", "19", process.execPath, program, "--idle"], { cwd: checkoutFolder });
  // Closing its input stops it and its compilers.
  const end = () => void child.stdin?.end();
  signal.addEventListener("abort", end, { once: true });
  let text = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (part: Buffer) => {
      text = (text + part.toString("utf8")).slice(-buildLogBytesMax);
    });
  const ended = child.exited.then(
    () => world.disk.writeFileAtomic(join(folder, "clients-build.log"), text),
    () => {}, // it could not be started: the suite says why
  );
  return {
    ended,
    [Symbol.dispose]: () => {
      signal.removeEventListener("abort", end);
      end();
    },
  };
}

function describe(counts: SuiteCounts): string {
  const parts = [`${counts.passed} ok`];
  if (counts.failed > 0) parts.push(`${counts.failed} not`);
  if (counts.notRun.length > 0) parts.push(`${counts.notRun.length} not run`);
  return parts.join(", ");
}

async function showFailure(world: World, io: Io, counts: SuiteCounts, logFile: string): Promise<void> {
  for (const name of counts.failedNames) io.out(`  ✗ ${name}`);
  io.out(`── the end of ${logFile}`);
  io.out(await logEnd(world, logFile, 120));
  io.out("──");
}

/** Runs one of the checkout's tools with its output in the log; false when it failed or took too long. */
async function runTool(
  { world, signal }: CommandContext,
  logFile: string,
  command: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<boolean> {
  const child = world.processes.spawn(command, args, { cwd: checkoutFolder, outputFile: logFile, env });
  const end = () => child.kill("SIGTERM");
  signal.addEventListener("abort", end, { once: true });
  const isLong = env["SKEIN_SEEDS_FACTOR"] !== undefined || env["SKEIN_MARIADB"] !== undefined;
  const timer = world.clock.timer(isLong ? longSuiteTimeoutMs : suiteTimeoutMs, end);
  try {
    return (await child.exited).code === 0;
  } finally {
    timer.cancel();
    signal.removeEventListener("abort", end);
  }
}

const tool = (name: string) => join(checkoutFolder, "node_modules", ".bin", name);

/** A check that passes or fails as one: it counts as one test. */
function check(name: string, args: readonly string[]): Suite {
  return {
    name,
    run: async (context, logFile) => {
      const [program = "", ...rest] = args;
      const ok = await runTool(context, logFile, process.execPath, [tool(program), ...rest]);
      return { passed: ok ? 1 : 0, failed: ok ? 0 : 1, notRun: [], failedNames: ok ? [] : [args.join(" ")] };
    },
  };
}

const shell: Suite = {
  name: "shell",
  run: async (context, logFile) => {
    const name = "shellcheck of the shell scripts";
    const program = await findProgram(context.world, "shellcheck");
    if (program === null) return { passed: 0, failed: 0, notRun: [{ name, reason: "shellcheck is not installed" }], failedNames: [] };
    const scripts = ["skein", ".ci/run"];
    for (const parent of ["bin", "packages/cli/setup", "packages/servers/galera"])
      for (const file of await context.world.disk.list(join(checkoutFolder, parent)))
        if (/^[^.]+(\.sh)?$/.test(file)) scripts.push(join(parent, file));
    const ok = await runTool(context, logFile, program.command, scripts);
    return { passed: ok ? 1 : 0, failed: ok ? 0 : 1, notRun: [], failedNames: ok ? [] : [name] };
  },
};

const staticSuites: readonly Suite[] = [
  check("types", ["tsc", "-b"]),
  check("lint", ["oxlint", "--type-aware", "packages", "tests", "bench", "bin"]),
  check("format", ["biome", "check", "packages", "tests", "bench", "bin"]), // the order of imports, too
  shell,
];

const allProjects = ["unit", "simulation", "integration", "e2e", clientSuite];

const seedsEnv = (factor: number): Record<string, string> => (factor > 1 ? { SKEIN_SEEDS_FACTOR: String(factor) } : {});

/** Integration tests with the releases that are not the default (`packages/servers/src/releases.ts`). */
function otherServersSuite(flags: readonly string[]): Suite {
  return testSuite("other servers", "integration", flags, { SKEIN_MARIADB: "mariadb-11", SKEIN_MYSQL: "mysql-8" });
}

function testSuites(projects: readonly string[], filters: readonly string[], env: Readonly<Record<string, string>>): Suite[] {
  return projects.map((project) => testSuite(project, project, filters, env));
}

/**
 * One test file per processor. End-to-end files start many processes, so two run at once on any machine: one alone leaves
 * 40 % of two processors idle while it waits for elections and restarts.
 */
const filesAtOnce = (project: string): string => (project === "e2e" ? "2" : "100%");

function testSuite(name: string, project: string, flags: readonly string[], env: Readonly<Record<string, string>>): Suite {
  return {
    name,
    run: async (context, logFile) => {
      const reportFile = join(folder, `${fileName(name)}.json`);
      await context.world.disk.remove(reportFile);
      const ok = await runTool(
        context,
        logFile,
        process.execPath,
        [
          tool("vitest"),
          "run",
          "--project",
          project,
          "--passWithNoTests",
          "--reporter=default",
          "--reporter=json",
          `--outputFile.json=${reportFile}`,
          `--maxWorkers=${filesAtOnce(project)}`,
          ...flags,
        ],
        { NO_COLOR: "1", ...env },
      );
      context.signal.throwIfAborted();
      if ((await context.world.disk.stat(reportFile)) === null)
        return { passed: 0, failed: 1, notRun: [], failedNames: [`${name}: the test runner ended without a report`] };
      const report = Buffer.from(await context.world.disk.readFile(reportFile)).toString("utf8");
      const log = await readLog(context.world, logFile);
      const counts = countReport(report, checkoutFolder, log);
      // an error outside of any test: the runner fails although all tests passed
      if (!ok && counts.failed === 0 && counts.notRun.length === 0)
        return { ...counts, failed: 1, failedNames: [`${name}: an error outside of the tests`] };
      return counts;
    },
  };
}

/** The whole of it, since the slowest files start first. Empty until the suite has written something. */
async function readLog({ disk }: CommandContext["world"], path: string): Promise<string> {
  return (await disk.stat(path)) === null ? "" : Buffer.from(await disk.readFile(path)).toString("utf8");
}
