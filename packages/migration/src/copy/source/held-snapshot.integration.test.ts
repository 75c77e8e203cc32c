/** MySQL's statements on a database lock it first, and then wait for the tables that the copy's snapshot has read. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { catchUp, prepare } from "../../sync/testing/history.ts";
import { expectEqual, never, world } from "../../sync/testing/running-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { loadCopyState } from "../copy-store.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { openSource } from "./source.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMysql(world, { release: "mysql-8" }), startMysql(world, { release: "mysql-8" })]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

const hasSession = async (condition: string) =>
  (await source.sql(`SELECT 1 FROM information_schema.PROCESSLIST WHERE ${condition}`)).length > 0;

/** Copies and replicates tables without a key. `meddle` runs between the first two. Returns how many reads began. */
async function migrate(engine: string, meddle: () => Promise<void>): Promise<number> {
  const logged = `CREATE TABLE y (v INT) ENGINE ${engine}; CREATE TABLE z LIKE y; INSERT y VALUES (1); INSERT z VALUES (2)`;
  await prepare(source, target, { copied: "DO 0", logged });
  const usual = testSubtask(source, target, { mode: "all", name: "held" });
  const blockAllowList = { ...usual.blockAllowList, ignoreDbs: ["skein_mark"] };
  const config = { ...usual, blockAllowList, dumper: { ...usual.dumper, threads: 1, extraArgs: "--consistency auto" } };
  let reads = 0;
  const at = async (point: string) => {
    if (point === "copy:snapshot" && ++reads === 2) await meddle();
  };
  await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1", heldUpSeconds: 1 });
  await copy.run(never);
  await using connection = await openSource(world, config.to, never);
  await catchUp({ ...usual, mode: "all" }, world, await loadCopyState(connection, config, source.family, never));
  expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
  return reads;
}

test.each([
  ["InnoDB", "ALTER DATABASE d COLLATE utf8mb4_bin"],
  ["MyISAM", "ALTER DATABASE d COLLATE utf8mb4_bin"],
  ["InnoDB", "DROP DATABASE d; CREATE DATABASE d; CREATE TABLE d.y (v INT); INSERT d.y VALUES (3)"],
])("the copy of %s tables lets this through, and ends: %s", async (engine, sql) => {
  let running: Promise<unknown> | undefined;
  await migrate(engine, async () => {
    running = source.sql(`USE d; ${sql}`);
    await expect.poll(() => hasSession("STATE LIKE 'Waiting for % lock'"), { timeout: 30_000 }).toBe(true);
  });
  await running;
});

test("a snapshot that is idle for another reason is kept", async () => {
  const isIdle = () =>
    hasSession("COMMAND = 'Sleep' AND TIME >= 3 AND ID IN (SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX)");
  expect(await migrate("InnoDB", () => expect.poll(isIdle, { timeout: 30_000, interval: 250 }).toBe(true))).toBe(2);
});
