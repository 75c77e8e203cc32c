/** `./skein demo`: a migration under load, with a worker killed on the way, and a comparison of every row at the end. */
import { join } from "node:path";
import { TaskGroup, type World } from "@skein/base";
import { type DatabaseServer, makePrivateFolder, openSql, type SqlEndpoint, sql, whyNotDatabase } from "@skein/servers";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { compareSchemas, type TableComparison } from "../compare/compare.ts";
import { numberFlag, parseFlags } from "../flags.ts";
import { asTyped } from "../release.ts";
import { type ClusterProcess, type DmCluster, type SubTaskAnswer, startCluster } from "./cluster.ts";
import { type DemoTable, demoSchemas, demoTables } from "./core/dataset.ts";
import { type DemoView, grouped, percent } from "./core/view.ts";
import { createScreen, type Screen } from "./screen.ts";
import { type DemoTarget, startDemoMariadb, type TargetKind, targetKinds } from "./targets.ts";
import { heartbeatTable, runWriter, type WriterCounts } from "./writer.ts";

const mariadbMissing =
  "the demo needs MariaDB; run as root: apt-get update && apt-get install --no-install-recommends mariadb-server-core mariadb-client-core";

const task = "demo";
const sourceId = "demo-source";
const pollMs = 1_000;
/** During the copy the target is polled more often than dmctl, so that the kill does not come too late. */
const looksPerPoll = 4;
/** The worker is killed when this part of the rows has arrived. */
const killAt = 0.3;
const stallTimeoutMs = 90_000;
/** 24 days, the longest possible timer. */
const keepMs = 2 ** 31 - 1;

export const demoCommand: Command = {
  name: "demo",
  parse(context) {
    const { values, positionals } = parseFlags(context.args, {
      target: { type: "string", default: "mariadb" },
      rows: { type: "string" },
      seconds: { type: "string" },
      keep: { type: "boolean", default: false },
    });
    if (positionals.length > 0) throw new UsageError(`unknown option: ${positionals[0]}`);
    const kind = targetKinds.get(values.target.toLowerCase());
    if (kind === undefined) throw new UsageError(`--target must be ${[...targetKinds.keys()].join(" or ")}, not ${values.target}`);
    const rows = numberFlag("rows", values.rows, { byDefault: kind.defaultRows, min: 1_000, max: 1_000_000_000 });
    const seconds = numberFlag("seconds", values.seconds, { byDefault: 10, min: 0, max: 86_400 });
    return async () => {
      if ((await whyNotDatabase(context.world, "mariadb")) !== null) throw new Error(mariadbMissing);
      const folder = await makePrivateFolder(context.world, "demo");
      try {
        return await runDemo(context, { kind, rows, seconds, keep: values.keep, folder });
      } finally {
        await context.world.disk.remove(folder, { recursive: true });
      }
    };
  },
};

interface DemoOptions {
  readonly kind: TargetKind;
  readonly rows: number;
  readonly seconds: number;
  readonly keep: boolean;
  readonly folder: string;
}

async function runDemo(context: CommandContext, { kind, rows, seconds, keep, folder }: DemoOptions): Promise<number> {
  const { world, io, signal } = context;
  const screen = createScreen(io);
  const startedMs = world.clock.monotonicMs();
  const since = (fromMs: number) => (world.clock.monotonicMs() - fromMs) / 1000;

  screen.say(`starting a MariaDB source and ${kind.description}`);
  await using source = await startDemoMariadb(world, join(folder, "source"), signal);
  await using target = await kind.start(world, join(folder, "target"), signal);
  // They join while the rows are generated.
  await using cluster = await startCluster(world, folder, { workers: 2 });
  screen.say("starting dm-master and two dm-workers");

  const tables = demoTables(rows, kind.hasGeometry);
  screen.say(`generating ${grouped(rows)} rows in ${tables.length} tables of ${demoSchemas.length} schemas on the source`);
  const generateMs = world.clock.monotonicMs();
  await generate(source, tables, signal);
  screen.say(`generated in ${since(generateMs).toFixed(1)} s`);

  try {
    await writeConfigs(world, folder, source, target);
    await untilReady(world, cluster, signal);
    await cluster.dmctl(["operate-source", "create", join(folder, "source.yaml")], signal);

    // the application's failure ends the demo, too
    await using group = new TaskGroup(signal);
    const working = group.signal;
    const stopWriting = new AbortController();
    const progress = new Progress(world, target, tables);
    const writer = startWriter(context, group, source, tables, kind.transactionsPerSecond, stopWriting.signal, (counts) =>
      progress.wrote(counts),
    );
    screen.say(`the application is now writing; starting task "${task}" (task-mode: all)`);
    const copyMs = world.clock.monotonicMs();
    await cluster.dmctl(["start-task", join(folder, "task.yaml")], working);

    const view = async (phase: DemoView["phase"], worker: string): Promise<DemoView> => ({
      ...(await progress.measure()),
      phase,
      worker,
      elapsedSeconds: since(startedMs),
    });
    const takeOver = await followCopy({ world, cluster, screen, signal: working, view });
    const copySeconds = since(copyMs);
    const copied = tables.reduce((sum, table) => sum + table.rows, 0);
    screen.say(
      `copied ${grouped(copied)} rows in ${copySeconds.toFixed(1)} s: ${grouped(Math.round(copied / copySeconds))} rows/s${takeOver === null ? "" : ", including the take-over"}`,
    );

    screen.say(`replicating live changes for ${seconds} s, including an ALTER TABLE`);
    await source.sql("ALTER TABLE crm.contact ADD COLUMN rating TINYINT NOT NULL DEFAULT 3 AFTER kind");
    progress.isFollowing = true;
    await followLog({ world, cluster, screen, signal: working, view }, (nowMs, startMs) => nowMs - startMs >= seconds * 1000);
    progress.isFollowing = false;
    stopWriting.abort();
    const written = await writer;
    progress.ended(written);
    screen.say(`the application has stopped after ${grouped(written.transactions)} transactions; waiting until the last one has arrived`);
    const drainMs = world.clock.monotonicMs();
    await followLog({ world, cluster, screen, signal: working, view }, async (_nowMs, _startMs, subtask) => {
      const sync = subtask?.sync;
      const isAtEnd = sync !== undefined && (sync.synced || (sync.syncerBinlog !== "" && sync.syncerBinlog === sync.masterBinlog));
      return isAtEnd && (await progress.heartbeat()) >= written.heartbeat;
    });
    const drainSeconds = since(drainMs);

    screen.say("comparing every row of both sides");
    const compareMs = world.clock.monotonicMs();
    const results = await compareSchemas(source, target, demoSchemas, {
      signal,
      onProgress: (pair, done) => screen.draw([`  ${pair.source.schema}.${pair.source.name}: ${grouped(done)} rows compared`]),
    });
    screen.clear();
    const isEqual = results.every(({ equal }) => equal) && results.length === tables.length + 1;
    showVerdict(screen, results, {
      copied,
      copySeconds,
      takeOver,
      transactions: written.transactions,
      lagMaxMs: progress.lagMaxMs,
      drainSeconds,
      compareSeconds: since(compareMs),
      wholeSeconds: since(startedMs),
      isEqual,
    });
    if (keep) {
      showCommands(screen, cluster, source, target);
      await world.clock.sleep(keepMs, signal).catch(() => {}); // Ctrl-C is the way out, and the verdict stands
    }
    return isEqual ? 0 : 1;
  } catch (error) {
    screen.clear();
    if (!signal.aborted) io.err(await cluster.logs());
    throw error;
  }
}

async function generate(source: DatabaseServer, tables: readonly DemoTable[], signal: AbortSignal): Promise<void> {
  await source.sql(
    `${demoSchemas.map((name) => `CREATE DATABASE ${name} CHARACTER SET utf8mb4`).join("; ")}; ${tables.map(({ create }) => create).join("; ")}; ${heartbeatTable}`,
  );
  const pieces: string[] = [];
  const pieceRows = 100_000;
  for (const table of tables)
    for (let from = 1; from <= table.rows; from += pieceRows) pieces.push(table.insert(from, Math.min(table.rows, from + pieceRows - 1)));
  const takePieces = async () => {
    await using session = await openSql(source);
    using _ended = onAbort(signal, () => session.destroy());
    // The initial rows are copied, so they need not be in the binlog.
    await session.query("SET SESSION sql_log_bin = 0, SESSION time_zone = '+00:00', NAMES utf8mb4");
    for (let piece = pieces.shift(); piece !== undefined; piece = pieces.shift()) {
      signal.throwIfAborted();
      await session.query(piece);
    }
  };
  try {
    await Promise.all([takePieces(), takePieces()]);
  } finally {
    signal.throwIfAborted(); // report the interruption, not the destroyed connection
  }
}

function onAbort(signal: AbortSignal, run: () => void): Disposable {
  signal.addEventListener("abort", run, { once: true });
  return { [Symbol.dispose]: () => signal.removeEventListener("abort", run) };
}

/** The two files that a user writes for a migration. */
async function writeConfigs(world: World, folder: string, source: DatabaseServer, target: DemoTarget): Promise<void> {
  const endpoint = ({ host, port, user, password }: SqlEndpoint) =>
    `{host: "${host}", port: ${port}, user: "${user}", password: "${password}"}`;
  await world.disk.writeFileAtomic(join(folder, "source.yaml"), `source-id: "${sourceId}"\nfrom: ${endpoint(source)}\n`);
  await world.disk.writeFileAtomic(
    join(folder, "task.yaml"),
    [
      `name: "${task}"`,
      "task-mode: all",
      `target-database: ${endpoint(target)}`,
      "mysql-instances:",
      `  - {source-id: "${sourceId}", block-allow-list: demo}`,
      `block-allow-list: {demo: {do-dbs: [${demoSchemas.map((name) => `"${name}"`).join(", ")}]}}`,
      "",
    ].join("\n"),
  );
}

async function untilReady(world: World, cluster: DmCluster, signal: AbortSignal): Promise<void> {
  const endMs = world.clock.monotonicMs() + 60_000;
  for (;;) {
    const answer = await cluster.ask(["list-member", "--worker"], signal);
    const workers = answer?.members?.flatMap(({ worker }) => worker?.workers ?? []) ?? [];
    if (workers.filter(({ stage }) => stage !== "offline").length === cluster.workers.length) return;
    for (const each of [cluster.master, ...cluster.workers]) if (!each.isRunning) throw new Error(`${each.name} exited unexpectedly`);
    if (world.clock.monotonicMs() > endMs) throw new Error("the workers did not join within 60 s");
    await world.clock.sleep(200, signal);
  }
}

function startWriter(
  { world }: CommandContext,
  group: TaskGroup,
  source: DatabaseServer,
  tables: readonly DemoTable[],
  transactionsPerSecond: number,
  stop: AbortSignal,
  onCommit: (counts: WriterCounts) => void,
): Promise<WriterCounts> {
  const rowsOf = (name: string) => tables.find((table) => table.name === name)?.rows ?? 1;
  const done = Promise.withResolvers<WriterCounts>();
  done.promise.catch(() => {}); // the group reports the failure
  group.spawn(async (signal) => {
    try {
      const options = {
        random: world.random.fork("demo-writer"),
        customers: rowsOf("customer"),
        orders: rowsOf("ord"),
        products: rowsOf("product"),
        transactionsPerSecond,
        stop: AbortSignal.any([stop, signal]),
      };
      done.resolve(await runWriter(world, source, options, onCommit));
    } catch (error) {
      done.reject(error);
      throw error;
    }
  });
  return done.promise;
}

/** What can be measured from outside: rows in the target, and the lag by the heartbeat. */
class Progress {
  readonly #world: World;
  readonly #target: DemoTarget;
  readonly #tables: readonly DemoTable[];
  readonly #startedMs: number;
  #written: WriterCounts = { transactions: 0, heartbeat: 0 };
  #last: { readonly ms: number; readonly rows: number } | null = null;
  #rowsPerSecond = 0;
  #isFollowing = false;
  #hasEnded = false;
  readonly #lagsMs: number[] = [];

  constructor(world: World, target: DemoTarget, tables: readonly DemoTable[]) {
    this.#world = world;
    this.#target = target;
    this.#tables = tables;
    this.#startedMs = world.clock.monotonicMs();
  }

  /** Writing has stopped, so the lag is zero once the last heartbeat arrives. */
  ended(counts: WriterCounts): void {
    this.#written = counts;
    this.#hasEnded = true;
  }

  wrote(counts: WriterCounts): void {
    this.#written = counts;
  }

  /** While true, lag samples count as replication lag. */
  set isFollowing(value: boolean) {
    this.#isFollowing = value;
  }

  /** The highest lag in the second half of replication; the first half works off the backlog from the copy. */
  get lagMaxMs(): number {
    return Math.max(0, ...this.#lagsMs.slice(this.#lagsMs.length >> 1));
  }

  async heartbeat(): Promise<number> {
    const [row] = await sql(this.#target, "SELECT beat FROM shop.heartbeat WHERE id = 1").catch(() => []);
    return Number(row?.["beat"] ?? 0);
  }

  async measure(): Promise<Omit<DemoView, "phase" | "worker" | "elapsedSeconds">> {
    const rowsOf = await this.#target.rowCounts();
    const [beat] = await sql(this.#target, "SELECT beat, at_ms FROM shop.heartbeat WHERE id = 1").catch(() => []); // not there yet
    const nowMs = this.#world.clock.monotonicMs();
    const tables = this.#tables.map(({ schema, name, rows }) => ({
      name: `${schema}.${name}`,
      rows: Math.min(rows, rowsOf.get(`${schema}.${name}`) ?? 0),
      totalRows: rows,
    }));
    const rows = tables.reduce((sum, table) => sum + table.rows, 0);
    const total = tables.reduce((sum, table) => sum + table.totalRows, 0);
    if (this.#last !== null && nowMs > this.#last.ms) {
      const rate = Math.max(0, ((rows - this.#last.rows) / (nowMs - this.#last.ms)) * 1000);
      this.#rowsPerSecond = this.#rowsPerSecond === 0 ? rate : this.#rowsPerSecond * 0.6 + rate * 0.4;
    }
    this.#last = { ms: nowMs, rows };
    const isLast = this.#hasEnded && Number(beat?.["beat"]) >= this.#written.heartbeat;
    const lagMs = beat === undefined ? null : isLast ? 0 : Math.max(0, this.#world.clock.nowMs() - Number(beat["at_ms"]));
    if (this.#isFollowing && lagMs !== null) this.#lagsMs.push(lagMs);
    return {
      tables,
      rowsPerSecond: this.#rowsPerSecond,
      etaSeconds: this.#rowsPerSecond > 0 && rows < total ? (total - rows) / this.#rowsPerSecond : null,
      written: {
        transactions: this.#written.transactions,
        perSecond: this.#written.transactions / Math.max(0.001, (nowMs - this.#startedMs) / 1000),
      },
      lagMs,
    };
  }
}

interface Following {
  readonly world: World;
  readonly cluster: DmCluster;
  readonly screen: Screen;
  readonly signal: AbortSignal;
  readonly view: (phase: DemoView["phase"], worker: string) => Promise<DemoView>;
}

/** The subtask as dmctl shows it; throws with its error when it is paused by one. */
async function askStatus({ cluster, signal }: Following): Promise<{ worker: string; subtask: SubTaskAnswer | undefined }> {
  const answer = await cluster.ask(["query-status", task], signal);
  const [first] = answer?.sources ?? [];
  const subtask = first?.subTaskStatus?.[0];
  const [error] = subtask?.result?.errors ?? [];
  if (subtask?.stage === "Paused" && error !== undefined)
    throw new Error(
      `the task is paused by an error: ${error.ErrCode} ${error.Message}${error.RawCause === "" ? "" : `: ${error.RawCause}`}`,
    );
  return { worker: first?.sourceStatus?.worker ?? "", subtask };
}

const rowsIn = (view: DemoView) => view.tables.reduce((sum, table) => sum + table.rows, 0);
const partOf = (view: DemoView) =>
  rowsIn(view) /
  Math.max(
    1,
    view.tables.reduce((sum, table) => sum + table.totalRows, 0),
  );

interface TakeOver {
  /** Fraction of the rows in the target when the worker was killed, including uncommitted ones. */
  readonly killedAt: number;
  /** Fraction that was committed, from which the next worker resumes. */
  readonly keptPart: number;
  /** From the kill until rows arrive again. */
  readonly seconds: number;
}

/**
 * Watches the copy to its end, kills the active worker partway, and measures the take-over.
 * Returns null if the copy finishes before the kill.
 */
async function followCopy(following: Following): Promise<TakeOver | null> {
  const { world, cluster, screen, signal } = following;
  let killed: { readonly process: ClusterProcess; readonly part: number; readonly atMs: number } | null = null;
  let takeOver: TakeOver | null = null;
  let lowest = Number.POSITIVE_INFINITY; // since the kill
  let previous = 0;
  let changedMs = world.clock.monotonicMs();
  let status = await askStatus(following);
  for (let look = 1; ; look++) {
    if (look % looksPerPoll === 0) status = await askStatus(following);
    const { worker, subtask } = status;
    const isCopied = subtask?.unit === "Sync";
    const view = await following.view("copying", worker === "" ? "none at the moment" : worker);
    screen.show(view);
    const nowMs = world.clock.monotonicMs();
    const part = partOf(view);
    if (part !== previous) changedMs = nowMs;
    if (nowMs - changedMs > stallTimeoutMs) throw new Error(`the copy has made no progress for ${stallTimeoutMs / 1000} s`);
    if (killed === null && part >= killAt && !isCopied) {
      const process = cluster.workers.find(({ name }) => name === worker);
      if (process !== undefined) {
        await process.kill("SIGKILL");
        killed = { process, part, atMs: nowMs };
        screen.say(`kill -9 ${process.name} in the middle of the copy, at ${percent(part)}`);
        status = await askStatus(following);
      }
    } else if (killed !== null && takeOver === null) {
      const isRising = part > previous && part > lowest;
      lowest = Math.min(lowest, part); // the target rolls back what the dead worker had not committed
      if (worker !== killed.process.name && worker !== "" && (isRising || isCopied)) {
        takeOver = { killedAt: killed.part, keptPart: lowest, seconds: (nowMs - killed.atMs) / 1000 };
        screen.say(
          `${worker} resumes after ${takeOver.seconds.toFixed(1)} s from the ${percent(lowest)} already committed; restarting ${killed.process.name} as the standby`,
        );
        await killed.process.start();
      }
    }
    previous = part;
    if (isCopied && (killed === null || takeOver !== null)) {
      screen.clear();
      if (takeOver === null) screen.say("the copy was over before a worker could be killed; raise --rows to see a take-over");
      return takeOver;
    }
    await world.clock.sleep(pollMs / looksPerPoll, signal);
  }
}

async function followLog(
  following: Following,
  isDone: (nowMs: number, startMs: number, subtask: SubTaskAnswer | undefined) => boolean | Promise<boolean>,
): Promise<void> {
  const { world, screen, signal } = following;
  const startMs = world.clock.monotonicMs();
  for (;;) {
    const { worker, subtask } = await askStatus(following);
    screen.show(await following.view("following", worker));
    const nowMs = world.clock.monotonicMs();
    if (await isDone(nowMs, startMs, subtask)) break;
    if (nowMs - startMs > 24 * 3_600_000) throw new Error("not done within a day");
    await world.clock.sleep(pollMs, signal);
  }
  screen.clear();
}

interface VerdictFigures {
  readonly copied: number;
  readonly copySeconds: number;
  readonly takeOver: TakeOver | null;
  readonly transactions: number;
  readonly lagMaxMs: number;
  readonly drainSeconds: number;
  readonly compareSeconds: number;
  readonly wholeSeconds: number;
  readonly isEqual: boolean;
}

function showVerdict(screen: Screen, results: readonly TableComparison[], figures: VerdictFigures): void {
  const { takeOver } = figures;
  const rows = results.reduce((sum, { sourceRows }) => sum + sourceRows, 0);
  for (const result of results) {
    const name = `${result.pair.source.schema}.${result.pair.source.name}`;
    screen.say(
      result.equal
        ? `  ✓ ${name}: ${result.sourceRows === 1 ? "1 row," : `${grouped(result.sourceRows)} rows, all`} equal`
        : `  ✗ ${name}: ${result.problem ?? `${grouped(result.differenceCount)} rows differ (source ${grouped(result.sourceRows)}, target ${grouped(result.targetRows)})`}`,
    );
    for (const difference of result.differences.slice(0, 5)) {
      const columns = difference.columns.map((column) => `${column.name}: ${column.source} → ${column.target}`).join("; ");
      screen.say(`      ${difference.kind}: ${difference.row}${columns === "" ? "" : ` (${columns})`}`);
    }
  }
  screen.say(
    [
      figures.isEqual ? "EQUAL: every row of the source is in the target, and nothing else." : "NOT EQUAL: see the rows above.",
      `  copy        ${grouped(figures.copied)} rows in ${figures.copySeconds.toFixed(1)} s`,
      takeOver === null
        ? "  take-over   none: too few rows"
        : `  take-over   ${takeOver.seconds.toFixed(1)} s after kill -9 at ${percent(takeOver.killedAt)}, from the ${percent(takeOver.keptPart)} that were committed`,
      `  meanwhile   ${grouped(figures.transactions)} transactions by the application, the last ones applied ${figures.drainSeconds.toFixed(1)} s after it stopped`,
      `  lag         at most ${Math.round(figures.lagMaxMs)} ms in the second half of replication`,
      `  compared    ${grouped(rows)} rows on both sides in ${figures.compareSeconds.toFixed(1)} s`,
      `  total       ${figures.wholeSeconds.toFixed(0)} s`,
    ].join("\n"),
  );
}

function showCommands(screen: Screen, cluster: DmCluster, source: DatabaseServer, target: DemoTarget): void {
  const dmctl = `${asTyped("dmctl")} --master-addr ${cluster.master.address}`;
  const client = ({ port, user, password }: SqlEndpoint) => `mariadb -h 127.0.0.1 -P ${port} -u ${user} -p${password}`;
  screen.say(
    [
      "everything is left running; from another terminal, in this folder:",
      `  ${dmctl} query-status ${task}`,
      `  ${dmctl} list-member`,
      `  ${dmctl} pause-task ${task}`,
      `  ${dmctl} resume-task ${task}`,
      `  ${client(source)}   # the source`,
      `  ${client(target)}   # the target`,
      "Ctrl-C ends it",
    ].join("\n"),
  );
}
