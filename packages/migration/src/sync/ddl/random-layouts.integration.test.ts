/** Tables and databases come, go and move, under routes and lists, between servers that do and do not ignore the letter case of names. */
import { seededRandom } from "@skein/base";
import { currentPosition } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { loadCopyState } from "../../copy/copy-store.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { openSource } from "../../copy/source/source.ts";
import { expectSources } from "../../shard/task-locks.ts";
import { isDeadlock } from "../../target/target-errors.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { copyWith } from "../testing/history.ts";
import { firstTables, randomLayout, randomMove, sourceSchemas, tablesOf } from "../testing/random-layouts.ts";
import { comparedWarnings, contents, never, start, synced, world } from "../testing/running-unit.ts";

const stack = new AsyncDisposableStack();
let servers: { readonly server: DatabaseServer; readonly ignoresCase: boolean }[];
beforeAll(async () => {
  const releases = ["mariadb", "mariadb-11", "mysql-9", "mysql-8"] as const;
  servers = await Promise.all(
    releases.map(async (release, at) => {
      const settings = { "lower-case-table-names": String(at % 2), "binlog-row-metadata": "MINIMAL" };
      const server = await (release.startsWith("mysql") ? startMysql : startMariadb)(world, { release, settings });
      return { server: stack.use(server), ignoresCase: at % 2 === 1 };
    }),
  );
});
afterAll(() => stack.disposeAsync());

/** What both families print alike. `placeOf` gives the names of parents. */
async function describeTable(server: DatabaseServer, name: string, placeOf: (name: string) => string) {
  const create = String((await server.sql(`SHOW CREATE TABLE ${name}`))[0]?.["Create Table"]);
  const parents = [...create.matchAll(/REFERENCES (?:`(\w+)`\.)?`(\w+)`/g)];
  return {
    columns: (await server.sql(`SHOW FULL COLUMNS FROM ${name}`)).map((row) => `${row["Field"]} ${row["Collation"]} ${row["Key"]}`),
    parents: parents.map(([, schema = name.split(".")[0], table]) => placeOf(`${schema}.${table}`)).sort(),
    // Lower counters may have skipped ids without a trace in the binlog.
    hasRaisedCounter: /AUTO_INCREMENT=\d{3}/.test(create),
    rows: await contents(server, name),
  };
}

async function describeTables(server: DatabaseServer, names: readonly string[], placeOf = (name: string) => name) {
  const entries = await Promise.all(names.map(async (name) => [placeOf(name), await describeTable(server, name, placeOf)] as const));
  return Object.fromEntries(entries);
}

/** Copies with `meanwhile` between some steps. An incremental task begins after a quiet copy, and knows nothing of it. */
async function copy(config: SubtaskConfig, meanwhile: (pause: AbortController) => Promise<void>) {
  if (config.shardMode !== "") await expectSources(world, config, [config.sourceId], never);
  if (config.mode === "incremental") {
    await copyWith({ ...config, name: "earlier", mode: "full", shardMode: "" });
    await using source = await openSource(world, config.from, never);
    const { file, offset } = await currentPosition(source);
    return { config: { ...config, meta: { binlogName: file, binlogPos: offset, binlogGtid: "" } }, watermarks: null };
  }
  const oneThread = { ...config, dumper: { ...config.dumper, threads: 1 } };
  for (let isPaused = true; isPaused;) {
    const pause = new AbortController();
    let last = Promise.resolve();
    const step = async () => (unit.status().kind === "Load" ? await meanwhile(pause) : undefined);
    await using unit = createCopyUnit(world, oneThread, { worker: "w1", pace: () => (last = last.then(step)) });
    await unit.run(pause.signal).catch((error: unknown) => {
      // The server may end any read that deadlocks with a move. A worker then resumes the copy.
      if (isDeadlock(error)) pause.abort();
      if (!pause.signal.aborted) throw error;
    });
    await last;
    isPaused = pause.signal.aborted;
  }
  await using target = await openSource(world, config.to, never);
  return { config, watermarks: await loadCopyState(target, config, config.flavor === "mysql" ? "mysql" : "mariadb", never) };
}

function isExpectedStop({ message }: Error, isIncremental: boolean, mayKeepDroppedTables: boolean): boolean {
  const reasons = [
    // Rows come from outside the task, or a database cannot go as a whole.
    /code=36061.*(?:are not in the target|DROP DATABASE)/,
    // A pattern outside the task is gone.
    /code=(?:10006|44006).*CREATE TABLE .* LIKE/,
    // A route has given a table the name after which another one's keys are called.
    /code=10006.*(?:Duplicate foreign key constraint name|errno: 121)/,
    // The source logs these even without such a table, so a task that has not copied it cannot tell whose the target's rows are.
    ...(isIncremental ? [/code=36061.*(?:IF EXISTS|OR REPLACE).*it would drop or change .* rows that the task did not write/] : []),
    ...(mayKeepDroppedTables ? [/already has a table|Duplicate entry/] : []),
  ];
  return reasons.some((reason) => reason.test(message));
}

test.each(seeds({ fixed: 16, fresh: 8 }))("the target has the routed tables, or the task says why not, seed %i", async (seed) => {
  const random = seededRandom(seed, "layouts");
  const { server: source } = random.pick(servers);
  const { server: target, ignoresCase } = random.pick(servers.filter(({ server }) => server !== source));
  const layout = randomLayout(random);
  const mode = random.pick(["all", "all", "all", "incremental"] as const);
  const shardMode = random.pick(["", "", "", "pessimistic", "optimistic"] as const);
  const story = [
    repeatCommand(seed, "packages/migration/src/sync/ddl/random-layouts.integration.test.ts"),
    `${source.version} to ${target.version}, ${mode} ${shardMode} ${layout.text}`,
  ];
  const move = async () => {
    const sql = (await randomMove(random, source)).join("; ");
    // The copy may hold a lock, and waits for this.
    const failure = await source.sql(`SET lock_wait_timeout = 0; ${sql}`).then(() => "", String);
    story.push(`${sql} ${failure}`);
  };
  const drops = [...sourceSchemas, "shop", "Store", "dm_meta", "skein_mark"].map((schema) => `DROP DATABASE IF EXISTS ${schema}`);
  for (const server of [source, target]) await server.sql(["SET foreign_key_checks = 0", ...drops].join(";"));
  await source.sql(firstTables(random).join(";"));

  const migrate = async () => {
    let movesLeft = random.below(14);
    const task = testSubtask(source, target, { ...layout.rules, mode, shardMode, caseSensitive: false });
    const { config, watermarks } = await copy(task, async (pause) => {
      if (movesLeft <= 0 || !random.chance(0.4)) return;
      if (random.chance(0.25)) pause.abort();
      story.push(`-- ${pause.signal.aborted ? "paused" : "copying"}: ${(await tablesOf(target)).join()}`);
      for (let count = random.between(1, 4); count > 0 && movesLeft-- > 0; count--) await move();
    });
    for (let runsLeft = random.between(1, 2); ;) {
      story.push("-- not running");
      for (let count = random.below(5); count > 0; count--) await move();
      const running = start(config, "w1", world, watermarks);
      onTestFinished(running.kill);
      await synced(running, config);
      story.push("-- synced");
      for (let count = random.below(3); count > 0; count--) await move();
      await synced(running, config);
      if (--runsLeft === 0) return await comparedWarnings(running);
      await running.kill();
    }
  };
  const warnings = await migrate().catch((error: unknown) => error as Error);
  const mayKeepDroppedTables = mode === "incremental" && shardMode !== "";
  if (warnings instanceof Error)
    return expect(isExpectedStop(warnings, mode === "incremental", mayKeepDroppedTables), [...story, warnings.message].join("\n")).toBe(
      true,
    );
  const placeOf = (name: string) => (ignoresCase ? layout.placeOf(name).toLowerCase() : layout.placeOf(name));
  const expected = await describeTables(source, (await tablesOf(source)).filter(layout.isMigrated), placeOf);
  const found = await describeTables(target, await tablesOf(target));
  // A missed cascade is reported by the table's name in the source, and a table that stays by its name in the target.
  for (const { code, detail } of warnings) {
    const name = /^rows of (\S+)/.exec(detail)?.[1]?.replaceAll("`", "") ?? "";
    if (code === 26111) for (const tables of [expected, found]) delete tables[placeOf(name)];
    if (code === 36173 && mayKeepDroppedTables) for (const tables of [expected, found]) delete tables[name];
  }
  expect(found, story.join("\n")).toEqual(expected);
});
