/** Rows that a shard has left in a merged table, when another shard takes their keys. */
import { expect, onTestFinished, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { createSyncUnit } from "../sync/sync-unit.ts";
import { catchUp, prepare } from "../sync/testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "../sync/testing/lean-servers.ts";
import { comparedWarnings, never, synced, world } from "../sync/testing/running-unit.ts";
import { plainStart } from "../testing/subtask.ts";

const servers = useLeanServers("mariadb", "mysql", "other");

const extracts = { extractTable: null, extractSchema: null, extractSource: null };
const routes = [{ schemaPattern: "d", tablePattern: "s?", targetSchema: "d", targetTable: "s", ...extracts }];

/** `s1` has had the row 1, and `s2` has the row 100. Then `logged` runs, ahead of the task. */
async function merged(source: typeof mariadb, removal: string, logged: string): Promise<SubtaskConfig> {
  const create = "CREATE TABLE s1 (id INT PRIMARY KEY, u VARCHAR(9) UNIQUE, v FLOAT); CREATE TABLE s2 LIKE s1; CREATE TABLE s3 LIKE s1";
  const filled = `${create}; INSERT s1 VALUES (1, 'old', 0.1); INSERT s2 VALUES (100, 'b', 0.1); ${removal}`;
  const config = { ...(await prepare(source, other, { copied: "DO 0", logged: filled })), routes, shardMode: "pessimistic" as const };
  await catchUp(config);
  await source.sql(`USE d; ${logged}`);
  return config;
}

/** The codes of the warnings about rows. */
async function inSafeMode(config: SubtaskConfig): Promise<number[]> {
  const start = { ...plainStart, safeModeDurationMs: 600_000 };
  const unit = createSyncUnit({ world, config, start, worker: "w1", signal: never, copy: null });
  const ended = unit.run(never).then(
    () => ({ error: null }),
    (error: unknown) => ({ error }),
  );
  const running = { unit, ended, kill: () => unit.stop(1000) };
  onTestFinished(running.kill);
  await synced(running, config);
  return (await comparedWarnings(running)).map(({ code }) => code).filter((code) => code === 36173);
}

const rows = async () => (await other.sql("SELECT id, u FROM d.s ORDER BY id")).map(({ id, u }) => `${id} ${u}`);

test.each(
  (["mariadb", "mysql"] as const).flatMap((name) =>
    ["INSERT s3 VALUES (1, 'new', 0.1)", "INSERT s3 VALUES (2, 'OLD', 0.1)", "UPDATE s2 SET id = 1"].map((logged) => ({ name, logged })),
  ),
)("$name: safe mode stops at $logged, and goes on once the row is out of its way", async ({ name, logged }) => {
  const config = await merged(servers[name], "DROP TABLE s1", logged);
  await expect(inSafeMode(config)).rejects.toMatchObject({ code: 36144, workaround: expect.stringContaining("only copy") });
  expect(await rows()).toEqual(["1 old", "100 b"]);
  await other.sql("UPDATE d.s SET id = -1, u = 'saved' WHERE id = 1");
  expect(await inSafeMode(config)).toEqual([]);
  expect(await rows()).toContain("-1 saved");
});

test("outside safe mode, the error is the same", async () => {
  const config = await merged(mysql, "DROP TABLE s1", "INSERT s3 VALUES (1, 'new', 0.1)");
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36144 });
});

test("a row that the shard has changed since cannot be told from a replayed one, which is a warning", async () => {
  const config = await merged(mariadb, "DROP TABLE s1", "INSERT s3 VALUES (1, 'new', 0.1); DELETE FROM s3");
  expect(await inSafeMode(config)).toEqual([36173]);
});

test.each([
  ["INSERT s3 VALUES (2, 'new', 0.1); UPDATE s2 SET v = 2", "INSERT d.s VALUES (2, 'new', 0.1)", ["1 old", "2 new", "100 b"]],
  ["BEGIN; DELETE FROM s2; INSERT s2 VALUES (2, 'B', 0); COMMIT", "DO 0", ["1 old", "2 B"]],
  ["BEGIN; DELETE FROM s2; INSERT s3 VALUES (100, 'moved', 0); COMMIT", "DO 0", ["1 old", "100 moved"]],
])("the shards' own rows are no obstacle to %s", async (logged, applied, expected) => {
  const config = await merged(mariadb, "DROP TABLE s1", logged);
  await other.sql(applied);
  expect(await inSafeMode(config)).toEqual([]);
  expect(await rows()).toEqual(expected);
});

test("while no shard has left, a row that no shard has is overwritten", async () => {
  const config = await merged(mariadb, "DO 0", "INSERT s3 VALUES (2, 'new', 0.1)");
  await other.sql("INSERT d.s VALUES (2, 'stale', 0)");
  expect(await inSafeMode(config)).toEqual([]);
  expect(await rows()).toEqual(["1 old", "2 new", "100 b"]);
});
