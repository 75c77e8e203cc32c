/** Automatic comparisons when a table cannot be read, a server refuses them, or no master answers. */
import { unlessAborted, type World } from "@skein/base";
import { expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { comparingRows, prepare, warningsOf } from "../testing/history.ts";
import { mariadb, other, useLeanServers } from "../testing/lean-servers.ts";
import { comparedWarnings, start, synced, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other");

test("a MERGE table that has lost its part does not keep the other tables from being compared", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE part (v INT) ENGINE MyISAM; CREATE TABLE m (v INT) ENGINE MERGE UNION (part); CREATE TABLE t (v INT)",
    logged: "RENAME TABLE part TO moved; SET sql_log_bin = 0; INSERT t VALUES (1); SET sql_log_bin = 1",
  });
  expect(await warningsOf(config)).toContainEqual(expect.objectContaining({ code: 36174, detail: expect.stringContaining("`d`.`t`") }));
});

test("a source that refuses their connections gives a warning, for as long as it does", async () => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (v INT)", logged: "DO 0" });
  await mariadb.sql("CREATE USER reader IDENTIFIED BY 'x'; GRANT ALL ON *.* TO reader");
  const clock: World["clock"] = { ...world.clock, sleep: (ms, signal) => world.clock.sleep(Math.min(ms, 20), signal) };
  const { from } = testSubtask({ family: "mariadb", host: mariadb.host, port: mariadb.port, user: "reader", password: "x" }, other);
  const running = start(comparingRows({ ...config, from }), "w1", { ...world, clock });
  const stalled = () => {
    const status = running.unit.status();
    const warnings = status.kind === "Sync" ? (status.sync.warnings ?? []) : [];
    return warnings.flatMap(({ code, detail }) => (code === 36209 ? detail.split(" ", 1) : [])).toSorted();
  };
  try {
    await synced(running, config);
    await comparedWarnings(running);
    await mariadb.sql("ALTER USER reader ACCOUNT LOCK; ALTER TABLE d.t ADD w INT");
    await expect.poll(stalled).toEqual(["definitions", "rows"]);
    await mariadb.sql("ALTER USER reader ACCOUNT UNLOCK");
    await expect.poll(stalled).toEqual([]);
  } finally {
    await running.kill();
  }
});

test("a stop does not wait for a master that a comparison has asked", async () => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (v INT)", logged: "DO 0" });
  const asked = Promise.withResolvers<void>();
  const running = start(comparingRows(config), "w1", world, null, (signal) => {
    asked.resolve();
    return unlessAborted(new Promise(() => {}), signal);
  });
  await asked.promise;
  await running.unit.stop(10_000);
  expect(await running.ended).toEqual({ error: null });
});
