/**
 * Runs the files in `scenarios/` on real servers; those in `scenarios/long/` only in the long run. Each line of a block is a step:
 *
 *   a: SQL, target: SQL    on that server          dmctl: words       prints the answer's message
 *   start: a b [only a]    starts the task         task: line         a line of its file
 *   from here:             it has no copy          kill: workers | master
 *
 * The block's output is the merged table, the locks, and what holds up each source.
 */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { isLong, parseScenario, runScenario, scenarioFiles, updateScenarios } from "@skein/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type ShardCluster, startShardCluster } from "./testing/shard-cluster.ts";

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

async function step(line: string, task: string[]): Promise<string[]> {
  const [, who = "", what = ""] = /^([\w ]+): ?(.*)$/.exec(line) ?? [];
  const answers: string[] = [];
  if (who === "task") task.push(what);
  else if (who === "from here") await cluster.notePositions();
  else if (who === "start") {
    const [sources = [], started = []] = what.split(" only ").map((names) => names.split(" "));
    await cluster.startTask({ sources, started, lines: task.join("\n") });
  } else if (who === "kill") await kill(what === "master" ? cluster.masters : cluster.workers);
  else if (who === "dmctl") {
    const words = (what.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^'|'$/g, ""));
    const { result, msg } = JSON.parse(await cluster.dmctl(words)) as { result: boolean; msg: string };
    answers.push(result ? "ok" : short(msg));
  } else await cluster.server(who).sql(what, who === "target" ? {} : { database: "shop" }).catch(retryWithout(who, what));
  if (who !== "task") await cluster.catchUp();
  return answers;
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
  const isBack = async () => (await cluster.statuses()).filter(([, { sync }]) => sync?.["syncerBinlog"]).length === count;
  await cluster.until("the task runs again", isBack, 90_000);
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
    lines.push(`lock ${ID} owner [${owner}] synced [${synced.join(" ")}] unsynced [${unsynced.join(" ")}]`, ...DDLs.map((sql) => `  ${sql}`));
  for (const [source, { stage, result, sync, detail, unresolvedDDLLockID }] of await cluster.statuses()) {
    const [error] = result?.errors ?? [];
    const [blocker] = unresolvedDDLLockID === "" ? [] : (detail?.blockers ?? []);
    const code = /code=(\d+)/.exec(String(sync?.["conflictMsg"]))?.[1];
    if (error !== undefined) lines.push(`${source}: ${stage} ${error.ErrCode} ${error.Message.replace(/^startLocation.*?origin SQL: \[.*?\]: /, "")}`);
    else if (blocker !== undefined) lines.push(`${source}: ${code === undefined ? "" : `${code} `}${blocker.what}`, `  next: ${blocker.nextStep}`);
    else if (stage !== "Running") lines.push(`${source}: ${stage}`);
  }
  return lines;
}

async function shownTable(table: string): Promise<string[]> {
  const where = `TABLE_SCHEMA = 'merged' AND TABLE_NAME = '${table}'`;
  const columns = await cluster.target.sql(`SELECT COLUMN_NAME n, COLUMN_TYPE t FROM information_schema.COLUMNS WHERE ${where} ORDER BY ORDINAL_POSITION`);
  const keys = await cluster.target.sql(`SELECT DISTINCT INDEX_NAME n FROM information_schema.STATISTICS WHERE ${where} AND INDEX_NAME <> 'PRIMARY' ORDER BY 1`);
  const rows = await cluster.target.sql(`SELECT * FROM merged.${table} ORDER BY 1`).catch(() => null);
  if (rows === null) return [`no table ${table}`];
  const parts = [...columns.map(({ n, t }) => `${n} ${t?.replace(/int\(\d+\)/, "int")}`), ...keys.map(({ n }) => `key ${n}`)];
  const values = rows.map((row) => `(${Object.values(row).map((value) => value ?? "-").join(" ")})`);
  return [`${table} (${parts.join(", ")}): ${values.join(" ")}`.trimEnd()];
}
