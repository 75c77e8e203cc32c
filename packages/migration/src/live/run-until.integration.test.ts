import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { catchUp, prepare } from "../sync/testing/history.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { follow } from "../testing/follow.ts";
import { plainStart, testSubtask } from "../testing/subtask.ts";
import { openUnit } from "../worker/open-unit.ts";

const context = { world, start: plainStart, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };

test("a GTID set of several domains is an end only if the task has yet to pass it", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const task = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  const [now] = await source.sql("SELECT @@gtid_binlog_pos gtids");
  const config = { ...task, enableGtid: true, meta: { binlogName: "", binlogPos: 0, binlogGtid: String(now?.["gtids"]) } };
  const inserts = [1, 1, 2, 2].map((domain, id) => `SET server_id = 9, gtid_domain_id = ${domain}; INSERT d.t VALUES (${id})`);
  await source.sql(inserts.join(";"));
  const runUntil = async (until: string) => {
    await using unit = await openUnit("sync", { ...context, config: { ...config, until } });
    await unit.run(never);
    return (await target.sql("SELECT id FROM d.t")).length;
  };
  expect(await runUntil("1-9-1,2-9-1")).toBe(3);
  expect(await runUntil("1-9-2,2-9-1")).toBe(3);
  expect(await runUntil("1-9-2,2-9-2")).toBe(4);
  await expect(runUntil("1-9-2,2-9-1")).rejects.toMatchObject({ code: 38155 });
});

test("an end before changes that a failed run may have applied is a warning, until the task passes them", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, {
    prepared: "CREATE TABLE t (id MEDIUMINT PRIMARY KEY)",
    copied: "CREATE TABLE t (id INT PRIMARY KEY)",
    logged: "INSERT t SELECT IF(seq < 200000, seq, 1e8) FROM seq_1_to_200000",
  });
  await expect(catchUp(config)).rejects.toThrow("Out of range");
  expect(await target.sql("SELECT 1 FROM d.t LIMIT 1")).toHaveLength(1);
  await target.sql("ALTER TABLE d.t MODIFY id INT");
  const codesUntil = async (until: string) => {
    await using unit = await openUnit("sync", { ...context, config: { ...config, until } });
    await unit.run(never);
    const status = unit.status();
    return status.kind === "Sync" ? status.sync.warnings?.map(({ code }) => code) : null;
  };
  for (let run = 0; run < 2; run++)
    expect(await codesUntil(`${config.meta?.binlogName}:${config.meta?.binlogPos}`), `run ${run}`).toEqual([36191]);
  const [end] = await source.sql("SHOW MASTER STATUS");
  expect(await codesUntil(`${end?.["File"]}:${end?.["Position"]}`)).toEqual([]);
});

test("an end before the copy's rows is refused, but not by the file positions of a former server", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const end = async () => (await source.sql("SHOW MASTER STATUS")).map((row) => `${row["File"]}:${row["Position"]}`).join();
  const early = await end();
  await source.sql("CREATE DATABASE c; CREATE TABLE c.t (id INT PRIMARY KEY); FLUSH LOGS; FLUSH LOGS");
  const config = testSubtask(source, target, { mode: "all", enableGtid: false });
  await using copy = createCopyUnit(world, config, { worker: "w1" });
  await copy.run(never);
  const runUntil = async (until: string, mode: "all" | "incremental", startTime = "") => {
    await using unit = await openUnit("sync", { ...context, start: { ...plainStart, startTime }, config: { ...config, mode, until } });
    await unit.run(never);
  };
  await expect(runUntil(early, "all")).rejects.toMatchObject({ code: 38155 });
  await source.sql("SET GLOBAL server_id = @@server_id + 1; RESET MASTER; INSERT c.t VALUES (1)");
  await runUntil(await end(), "incremental", "2020-01-01 00:00:00");
  await source.sql("INSERT c.t VALUES (2)");
  await runUntil(await end(), "all");
  expect(await target.sql("SELECT id FROM c.t")).toEqual([{ id: "1" }, { id: "2" }]);
});

test.each([
  ["MariaDB", startMariadb, "MASTER TO MASTER_DELAY"],
  ["MySQL", startMysql, "REPLICATION SOURCE TO SOURCE_DELAY"],
])("a time is no end while a replica of %s has yet to apply what came before it", async (_, startServer, delay) => {
  await using primary = await startServer(world, { settings: { "server-id": "77" } });
  await using source = await startServer(world, { settings: { "log-slave-updates": "ON" } });
  await using target = await startMariadb(world);
  await follow(source, primary);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await source.sql(`STOP REPLICA; CHANGE ${delay} = 5; START REPLICA`);
  await primary.sql("SET sql_log_bin = 0; CREATE TABLE d.t (id INT PRIMARY KEY); SET sql_log_bin = 1; INSERT d.t VALUES (1)");
  const [time] = await primary.sql("SELECT NOW() + INTERVAL 2 SECOND AS soon");

  await using unit = await openUnit("sync", { ...context, config: { ...config, until: String(time?.["soon"]) } });
  await unit.run(never);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});
