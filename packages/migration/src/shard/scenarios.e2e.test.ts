/**
 * Runs the files in `scenarios/` on real servers; those in `scenarios/long/` only in the long run. Each line of a block is a step:
 *
 *   a: SQL, target: SQL    on that server          dmctl: words       prints the answer's message
 *   start: a b [only a]    starts the task         task: line         a line of its file
 *   from here:             it has no copy          kill: workers | master
 *   safe mode:             from now on             advice: a          runs the first command that the status of `a` suggests
 *
 * The block's output is the merged table, the locks, and what holds up each source.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { isLong, parseScenario, runScenario, scenarioFiles, updateScenarios } from "@skein/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { address, type ShardCluster, startShardCluster } from "./testing/shard-cluster.ts";

const world = nodeWorld();
let cluster: ShardCluster;

beforeAll(async () => {
  cluster = await startShardCluster();
}, 180_000);
afterAll(() => cluster[Symbol.asyncDispose]());

const files = scenarioFiles(join(import.meta.dirname, "scenarios")).filter(({ name }) => isLong || !name.startsWith("long/"));

test.each(files)(
  "$name",
  async ({ text, update }) => {
    await cluster.reset();
    const blocks = parseScenario(text);
    const task: string[] = [];
    const { actual, expected } = await runScenario(text, async ({ args, input, line }) => {
      const answers: string[] = [];
      for (const each of input.split("\n").filter(Boolean)) answers.push(...(await step(each, task)));
      const wanted = blocks.find((block) => block.line === line)?.expected;
      const look = async () => [...answers, ...(await state(args))].join("\n").replace(/mysql-bin\.\d+:\d+/g, "<position>");
      return await settled(look, updateScenarios ? undefined : wanted);
    });
    if (updateScenarios) update(actual);
    else expect(actual).toBe(expected);
  },
  300_000,
);

test("a task file with every feature runs, and its lock shows in the OpenAPI and the metrics", async () => {
  await cluster.reset();
  const [a, b, { target }] = [cluster.server("a"), cluster.server("b"), cluster];
  const table = "(id INT PRIMARY KEY AUTO_INCREMENT, v INT)";
  await a.sql(`USE shop; CREATE TABLE t1 ${table}; CREATE TABLE t2 ${table}; CREATE TABLE secret ${table}; INSERT t1 VALUES (1, 1)`);
  await b.sql(`USE shop; CREATE TABLE t1 ${table}; INSERT t1 VALUES (1, 2)`);
  await target.sql(`CREATE DATABASE merged; CREATE TABLE merged.t (id INT, v INT, shard_no VARCHAR(9), schema_name VARCHAR(9),
    source_name VARCHAR(9), PRIMARY KEY (id, shard_no, source_name))`);
  const task = (await readFile(join(import.meta.dirname, "testdata/all-features.yaml"), "utf8")).replace("TARGET", address(target));
  expect(await cluster.ask("StartTask", { task, removeMeta: true })).toMatchObject({ result: true, msg: "" });
  await cluster.catchUp();
  await a.sql(`USE shop; INSERT t1 VALUES (2, -1); INSERT t2 VALUES (1, 3); TRUNCATE t2; ALTER TABLE t2 COMMENT 'own';
    ALTER TABLE t1 ADD c INT; ALTER TABLE t2 ADD c INT; INSERT t1 VALUES (3, 4, 4)`);
  await cluster.catchUp();
  await b.sql("USE shop; ALTER TABLE t1 ADD d INT; INSERT t1 VALUES (3, 5, 5)");

  const get = async (process: { readonly address: string }, path: string) => (await fetch(`http://${process.address}${path}`)).text();
  const master = cluster.masters[0] as ShardCluster["masters"][number];
  const eventually = (check: () => Promise<void>) => cluster.until("the lock shows", () => check().then(() => true));
  const alter = (column: string) => [`ALTER TABLE \`merged\`.\`t\` ADD COLUMN \`${column}\` int`];
  await eventually(async () => {
    const waiting = { blocking_ddls: alter("c"), synced: false, unresolved_groups: [{ ddl_list: alter("c"), unsynced: [] }] };
    expect(JSON.parse(await get(master, "/api/v1/tasks/m/status"))).toMatchObject({
      data: [{ unresolved_ddl_lock_id: "m-`merged`.`t`", sync_status: waiting }, { sync_status: { block_ddl_owner: "b-`shop`.`t1`" } }],
    });
  });
  expect(JSON.parse(await get(master, "/api/v1/cluster/overview"))).toMatchObject({
    locks: [{ conflict: { DDLs: alter("d"), otherDDLs: alter("c") } }],
  });
  const metrics = (await Promise.all([master, ...cluster.workers].map((process) => get(process, "/metrics")))).join("");
  expect(metrics).toContain('dm_master_ddl_state_number{task="m",type="Un-synced"} 1');
  expect(metrics).toContain('dm_master_shard_ddl_error{task="m",type="Conflict"} 1');
  expect(metrics).toContain('dm_syncer_shard_lock_resolving{task="m",source_id="a"} 1');

  await cluster.dmctl(["binlog", "replace", "m", "-s", "b", "ALTER TABLE shop.t1 ADD c INT"]);
  await eventually(async () => {
    const rows = await target.sql("SELECT CONCAT_WS(' ', source_name, shard_no, id, v, c) r FROM merged.t ORDER BY 1");
    expect(rows.map(({ r }) => r)).toEqual(["a 1 1 1", "a 1 3 4 4", "a 2 1 3", "b 1 1 2", "b 1 3 5 5"]);
  });
  expect(await target.sql("SHOW TABLES FROM merged")).toHaveLength(1);
}, 300_000);

interface Answer {
  readonly result: boolean;
  readonly msg: string;
}

async function step(line: string, task: string[]): Promise<string[]> {
  const [, who = "", what = ""] = /^([\w ]+): ?(.*)$/.exec(line) ?? [];
  const answers: string[] = [];
  if (who === "task") task.push(what);
  else if (who === "from here") await cluster.notePositions();
  else if (who === "safe mode") await restartInSafeMode();
  else if (who === "start") {
    const [sources = [], started = []] = what.split(" only ").map((names) => names.split(" "));
    await cluster.startTask({ sources, started, lines: task.join("\n") });
  } else if (who === "kill") await kill(what === "master" ? cluster.masters : cluster.workers);
  else if (who === "dmctl" || who === "advice") {
    const command = who === "advice" ? await advisedCommand(what) : what;
    const words = (command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^'|'$/g, ""));
    const answer = JSON.parse(await cluster.dmctl(words)) as Answer & { sources?: Answer[] };
    const refusal = [answer, ...(answer.sources ?? [])].find(({ result }) => !result);
    answers.push(refusal === undefined ? "ok" : short(refusal.msg));
  } else
    await cluster
      .server(who)
      .sql(what, who === "target" ? {} : { database: "shop" })
      .catch(retryWithout(who, what));
  if (who !== "task") await cluster.catchUp();
  return answers;
}

async function advisedCommand(source: string): Promise<string> {
  const [, status] = (await cluster.statuses()).find(([id]) => id === source) ?? [];
  return /`dmctl ((?:'[^']*'|[^`'])*)`/.exec(status?.detail?.blockers[0]?.nextStep ?? "")?.[1] ?? "";
}

async function restartInSafeMode(): Promise<void> {
  for (const [action, body] of Object.entries({ stop: {}, start: { safe_mode_time_duration: "10m" } })) {
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    expect(await (await fetch(`http://${cluster.masters[0]?.address}/api/v1/tasks/m/${action}`, request)).text()).toBe("");
  }
}

/** The default schema is gone after a scenario has dropped it. */
const retryWithout = (who: string, sql: string) => async (error: unknown) => {
  if (!String(error).includes("Unknown database 'shop'")) throw error;
  await cluster.server(who).sql(sql);
};

async function kill(processes: ShardCluster["workers"]): Promise<void> {
  const count = (await cluster.statuses()).length;
  for (const each of processes) {
    each.child.kill("SIGKILL");
    await each.child.exited;
    each.restart();
  }
  await cluster.untilRunning(count);
}

/** Releases take a moment after the last step. Without an expectation, the state must stay the same for a while. */
async function settled(look: () => Promise<string>, wanted: string | undefined): Promise<string> {
  const endMs = world.clock.monotonicMs() + (wanted === undefined ? 5000 : 30_000);
  for (;;) {
    const now = await look();
    if (now === wanted || world.clock.monotonicMs() > endMs) return now;
    await world.clock.sleep(50);
  }
}

const short = (message: string) => message.replace(/^\[code=(\d+).*?Message: /, "$1 ").replace(", Workaround: ", "\n  next: ");

interface ShownLock {
  readonly ID: string;
  readonly owner: string;
  readonly DDLs: string[];
  readonly synced: string[];
  readonly unsynced: string[];
}

/** `tables`: of the target's schema `merged`, besides `t`. */
async function state(tables: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  for (const table of ["t", ...tables]) lines.push(...(await shownTable(table)));
  const { locks } = JSON.parse(await cluster.dmctl(["shard-ddl-lock"])) as { locks: ShownLock[] };
  for (const { ID, owner, DDLs, synced, unsynced } of locks)
    lines.push(
      `lock ${ID} owner [${owner}] synced [${synced.join(" ")}] unsynced [${unsynced.join(" ")}]`,
      ...DDLs.map((sql) => `  ${sql}`),
    );
  for (const [source, { stage, result, sync, detail, unresolvedDDLLockID, warnings }] of await cluster.statuses()) {
    for (const { ErrCode, Message } of warnings?.first ?? [])
      if ([36145, 36148, 36149].includes(ErrCode)) lines.push(`${source}: warning ${ErrCode} ${Message}`);
    const [error] = result?.errors ?? [];
    const [blocker] = unresolvedDDLLockID === "" ? [] : (detail?.blockers ?? []);
    const code = /code=(\d+)/.exec(String(sync?.["conflictMsg"]))?.[1];
    if (error !== undefined)
      lines.push(`${source}: ${stage} ${error.ErrCode} ${error.Message.replace(/^startLocation.*?origin SQL: \[.*?\]: /, "")}`);
    else if (blocker !== undefined)
      lines.push(`${source}: ${code === undefined ? "" : `${code} `}${blocker.what}`, `  next: ${blocker.nextStep}`);
    else if (stage !== "Running") lines.push(`${source}: ${stage}`);
  }
  return lines;
}

async function shownTable(table: string): Promise<string[]> {
  const where = `TABLE_SCHEMA = 'merged' AND TABLE_NAME = '${table}'`;
  const columns = await cluster.target.sql(
    `SELECT COLUMN_NAME n, COLUMN_TYPE t FROM information_schema.COLUMNS WHERE ${where} ORDER BY ORDINAL_POSITION`,
  );
  const keys = await cluster.target.sql(
    `SELECT DISTINCT INDEX_NAME n FROM information_schema.STATISTICS WHERE ${where} AND INDEX_NAME <> 'PRIMARY' ORDER BY 1`,
  );
  const rows = await cluster.target.sql(`SELECT * FROM merged.${table} ORDER BY 1`).catch(() => null);
  if (rows === null) return [`no table ${table}`];
  const parts = [...columns.map(({ n, t }) => `${n} ${t?.replace(/int\(\d+\)/, "int")}`), ...keys.map(({ n }) => `key ${n}`)];
  const values = rows.map(
    (row) =>
      `(${Object.values(row)
        .map((value) => value ?? "-")
        .join(" ")})`,
  );
  return [`${table} (${parts.join(", ")}): ${values.join(" ")}`.trimEnd()];
}
