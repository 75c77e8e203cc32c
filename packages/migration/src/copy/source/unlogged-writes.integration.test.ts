/** Sources whose binlog position stands still while their rows change. */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { createDumpUnit } from "../dump/dump-unit.ts";
import { createLoadUnit } from "../dump/load-unit.ts";
import { never, subtask, world } from "../testing/fixture.ts";
import { openSnapshot } from "./snapshot.ts";

/** Also the primary of the replica. */
let target: DatabaseServer;
beforeAll(async () => {
  target = await startMariadb(world, { serverId: 9, settings: { "binlog-do-db": "origin" } });
});
afterAll(() => target[Symbol.asyncDispose]());

describe.each([
  ["MariaDB without a binlog", startMariadb, { "skip-log-bin": "" }],
  ["MySQL without a binlog", startMysql, { "skip-log-bin": "" }],
  ["MariaDB that keeps the schema out of its binlog", startMariadb, { "binlog-ignore-db": "d" }],
  ["a MariaDB replica without log_slave_updates", startMariadb, { "log-slave-updates": "0", "replicate-rewrite-db": "origin->d" }],
] as const)("%s", (_name, start, settings) => {
  const isReplica = "log-slave-updates" in settings;
  let source: DatabaseServer;
  const write = async (sql: string) => {
    if (!isReplica) return void (await source.sql(sql, { database: "d" }));
    await target.sql(sql, { database: "origin" });
    const [end] = await target.sql("SHOW MASTER STATUS");
    await source.sql(`SELECT MASTER_POS_WAIT('${String(end?.["File"])}', ${String(end?.["Position"])})`);
  };
  const transfer = () => write("BEGIN; UPDATE a SET n = n - 1 WHERE id = 0; UPDATE b SET n = n + 1 WHERE id = 999; COMMIT");
  const total = async () => (await target.sql("SELECT CONCAT((SELECT SUM(n) FROM d.a) + (SELECT SUM(n) FROM d.b)) n"))[0]?.["n"];
  const configOf = (change: Partial<SubtaskConfig> = {}): SubtaskConfig => {
    const usual = subtask(source, target);
    return { ...usual, dumper: { ...usual.dumper, threads: 1 }, ...change };
  };

  beforeAll(async () => {
    source = await start(world, { settings });
    await source.sql(`CREATE DATABASE d; CREATE USER reader IDENTIFIED BY '${source.password}';
      GRANT SELECT, PROCESS, REPLICATION CLIENT ON *.* TO reader`);
    if (isReplica) {
      await target.sql("CREATE DATABASE origin");
      const [end] = await target.sql("SHOW MASTER STATUS");
      await source.sql(`CHANGE MASTER TO MASTER_HOST = '${target.host}', MASTER_PORT = ${target.port}, MASTER_USER = '${target.user}',
        MASTER_PASSWORD = '${target.password}', MASTER_LOG_FILE = '${String(end?.["File"])}', MASTER_LOG_POS = ${String(end?.["Position"])};
        START SLAVE`);
    }
    const rows = Array.from({ length: 1000 }, (_, id) => `(${id}, 1)`);
    await write(
      `CREATE TABLE a (id INT PRIMARY KEY, n INT); INSERT a VALUES ${rows.join()}; CREATE TABLE b LIKE a; INSERT b SELECT * FROM a`,
    );
  });
  afterAll(() => source[Symbol.asyncDispose]());
  beforeEach(async () => void (await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta")));

  /** With a transfer before every step. Returns the warnings. */
  async function copy(config: SubtaskConfig, stopsAtRows = Number.POSITIVE_INFINITY) {
    const cut = new AbortController();
    const pace = async (): Promise<void> => {
      await transfer();
      const status = unit.status();
      if (status.kind === "Load" && status.load.finishedRows >= stopsAtRows) cut.abort(new DOMException("cut", "AbortError"));
    };
    await using unit = createCopyUnit(world, config, { worker: "w1", chunkBytes: 5000, pace });
    await unit.run(cut.signal);
    const status = unit.status();
    return status.kind === "Load" ? status.load.warnings : null;
  }

  test("a full task passes its precheck and copies one moment", async () => {
    // The target is the replica's primary.
    expect(await checkTask(world, [configOf({ accept: isReplica ? ["26160"] : [] })])).toMatchObject({ passed: true });
    expect(await copy(configOf())).toEqual([]);
    expect(await total()).toBe("2000");
  });

  test("a full task that continues in another snapshot warns", async () => {
    await expect(copy(configOf(), 1)).rejects.toThrow("cut");
    expect(await copy(configOf())).toMatchObject([{ code: 34033, message: expect.stringContaining("`d`.`a`") }]);
  });

  test("an account that may not lock gets one moment from MariaDB, and a warning from MySQL", async () => {
    const warnings = await copy(configOf({ from: { ...configOf().from, user: "reader" } }));
    if (source.family === "mysql") expect(warnings).toMatchObject([{ code: 34033 }]);
    else expect([warnings, await total()]).toEqual([[], "2000"]);
  });

  if (start === startMariadb)
    test("several connections share a snapshot only under a lock, since equal positions prove nothing", async () => {
      const options = { consistency: "auto", connections: 3, tables: [{ schema: "d", table: "a" }] } as const;
      await using locked = await openSnapshot(world, configOf(), options, never);
      await using unlocked = await openSnapshot(world, configOf({ from: { ...configOf().from, user: "reader" } }), options, never);
      expect([locked.connections.length, unlocked.connections.length]).toEqual([3, 1]);
    });

  test.each(["all", "incremental"] as const)("the precheck refuses task mode %s", async (mode) => {
    const { passed, text } = await checkTask(world, [configOf({ mode })]);
    expect([passed, text]).toEqual([false, expect.stringMatching(/log_bin is OFF|log_slave_updates is OFF|binlog excludes/)]);
  });

  if (!("skip-log-bin" in settings)) return;

  test("a copy that replication would follow neither begins nor builds on a full task", async () => {
    await expect(copy(configOf({ mode: "all" }))).rejects.toMatchObject({ code: 11125 });
    await copy(configOf());
    await expect(copy(configOf({ mode: "all" }))).rejects.toMatchObject({ code: 36181 });
  });

  test("a dump has no position, and can be loaded", async () => {
    const dir = await mkdtemp("/tmp/skein-dump-");
    try {
      const loader = { ...configOf().loader, dir };
      await using dump = createDumpUnit(world, configOf({ mode: "dump", loader }), transfer);
      await dump.run(never);
      expect(await readFile(`${dir}/metadata`, "utf8")).not.toContain("STATUS");
      await using load = createLoadUnit(world, configOf({ mode: "load", loader }), { worker: "w1" });
      await load.run(never);
      expect(await total()).toBe("2000");
    } finally {
      await rm(dir, { recursive: true, force: true });
    }
  });
});
