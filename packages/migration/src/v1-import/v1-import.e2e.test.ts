/** A master and a worker start on what a DM 1.0 leaves behind. */
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort, nodeWorld, stringifyToml } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { ClassicLevel } from "classic-level";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { createProcessCluster, type Process } from "../testing/processes.ts";
import type { QueryStatusListMessage } from "../wire/messages.ts";
import { wireSchema } from "../wire/wire.ts";

const world = nodeWorld();
const cluster = createProcessCluster(world);
const { ask } = cluster;
const until = (what: string, holds: () => Promise<boolean>) => cluster.until(what, holds, 120_000);
/** Both source and target: the tasks route `shop` to `copy`. */
let server: DatabaseServer;

/** "123456", encrypted by DM 1.0. */
const account = () => ({ host: "127.0.0.1", port: server.port, user: "dm", password: "/Q7B9DizNLLTTfiZHv9WoEAKamfpIUs=" });

async function run(...statements: string[]): Promise<void> {
  for (const statement of statements) await server.sql(statement);
}

beforeAll(async () => {
  server = await startMariadb(world);
  await run("CREATE USER dm@'127.0.0.1' IDENTIFIED BY '123456'", "GRANT ALL ON *.* TO dm@'127.0.0.1'");
}, 120_000);
afterAll(() => server[Symbol.asyncDispose](), 60_000);
afterEach(() => cluster.end(), 60_000);

async function relayPosition(): Promise<{ file: string; offset: number }> {
  const [status] = await server.sql("SHOW MASTER STATUS");
  return { file: String(status?.["File"]).replace(/\.\d+$/, "|000002$&"), offset: Number(status?.["Position"]) };
}

/** DM 1.0 has applied rows 1 and 2, but its global checkpoint is after row 1. Row 3 arrived after it stopped. */
async function leaveDatabases(): Promise<void> {
  for (const name of ["shop", "copy", "dm_meta"]) await run(`DROP DATABASE IF EXISTS ${name}`, `CREATE DATABASE ${name}`);
  for (const name of ["shop", "copy"])
    await run(`CREATE TABLE ${name}.keyed (id INT PRIMARY KEY)`, `CREATE TABLE ${name}.keyless (id INT)`);
  const insert = (name: string, rows: string) =>
    run(`INSERT INTO ${name}.keyed VALUES ${rows}`, `INSERT INTO ${name}.keyless VALUES ${rows}`);
  await insert("copy", "(1), (2)");
  // Row 0 shows in the target only if the task copies again or starts too early.
  await insert("shop", "(0), (1)");
  const global = await relayPosition();
  await insert("shop", "(2)");
  const ahead = await relayPosition();
  await insert("shop", "(3)");
  await run(
    `CREATE TABLE dm_meta.live_syncer_checkpoint (id VARCHAR(32) NOT NULL, cp_schema VARCHAR(128) NOT NULL, cp_table VARCHAR(128) NOT NULL,
      binlog_name VARCHAR(128), binlog_pos INT UNSIGNED, is_global BOOLEAN, UNIQUE KEY (id, cp_schema, cp_table))`,
    `INSERT INTO dm_meta.live_syncer_checkpoint VALUES ('old', '', '', '${global.file}', ${global.offset}, 1),
      ('old', 'shop', 'keyless', '${ahead.file}', ${ahead.offset}, 0),
      ('old', 'shop', 'keyed', '${ahead.file.replace(/\|.*/, "|000001.000999")}', 4, 0)`,
  );
}

async function leaveTasks(folder: string): Promise<void> {
  const { file, offset } = await relayPosition();
  const tasks = [
    ["live", "Running", {}],
    ["resting", "Paused", { mode: "incremental", meta: { BinLogName: file, BinLogPos: offset } }],
    ["copying", "Running", {}],
    ["mapped", "Running", { "mapping-rule": [{ "schema-pattern": "shop", expression: "partition id" }] }],
    ["merged", "Running", { "is-sharding": true }],
    ["done", "Finished", { mode: "full" }],
  ] as const;
  const database = new ClassicLevel<string, Buffer>(folder, { valueEncoding: "buffer" });
  await database.put("!DM!TaskLog1", Buffer.from("not a task"));
  for (const [name, stage, own] of tasks) {
    const toml = stringifyToml({
      name,
      mode: "all",
      "source-id": "old",
      "server-id": 101,
      "remove-meta": true,
      "chunk-filesize": 64,
      "extra-args": "-B shop",
      to: { ...account(), "max-allowed-packet": 67108864 },
      "route-rules": [{ "schema-pattern": "shop", "table-pattern": "", "target-schema": "copy", "target-table": "" }],
      "filter-rules": [{ "schema-pattern": "shop", "table-pattern": "", events: ["delete"], action: "Ignore" }],
      "black-white-list": { "do-dbs": ["shop"] },
      ...own,
    });
    await database.put(`!DM!TaskMeta${name}`, wireSchema.encode("pb.V1SubTaskMeta", { op: "Start", name, stage, task: Buffer.from(toml) }));
  }
  await database.close();
}

async function status(master: Process) {
  const { msg, sources } = (await ask(master, "QueryStatus")) as unknown as QueryStatusListMessage;
  return { msg, tasks: sources.flatMap((source) => source.subTaskStatus.map(({ name, stage }) => `${name} ${stage}`)).toSorted() };
}

async function expectRows(last: number): Promise<void> {
  for (const table of ["keyed", "keyless"]) {
    await until(`row ${last} is in ${table}`, async () => (await server.sql(`SELECT 1 FROM copy.${table} WHERE id = ${last}`)).length > 0);
    const ids = (await server.sql(`SELECT id FROM copy.${table} ORDER BY id`)).map(({ id }) => Number(id));
    expect(ids).toEqual(Array.from({ length: last }, (_each, index) => index + 1));
  }
}

test.each([false, true])(
  "tasks of DM 1.0 resume from their checkpoints and are imported once (GTID and secret key: %s)",
  async (isOn) => {
    const folder = await cluster.makeFolder();
    const [sources, database, key] = [join(folder, "v1source"), join(folder, "dm_worker_meta/kv"), join(folder, "key")];
    await leaveDatabases();
    await leaveTasks(database);
    const filesBefore = await readdir(database);
    await mkdir(sources);
    await writeFile(key, "ab".repeat(32));
    const [port, workerPort] = [await freePort(world), await freePort(world)];
    const source = { "source-id": "old", "enable-gtid": isOn, "enable-relay": true, from: account() };
    await writeFile(join(sources, isOn ? "old.yaml" : `127.0.0.1:${workerPort}.yml`), JSON.stringify(source));

    const flags = [`--master-addr=127.0.0.1:${port}`, `--v1-sources-path=${sources}`, ...(isOn ? [`--secret-key-path=${key}`] : [])];
    const master = await cluster.start("dm-master", "m", port, flags);
    await until("the missing worker is reported", async () => (await status(master)).msg.includes("waiting for"));
    await cluster.start("dm-worker", "w", workerPort, [`--worker-addr=127.0.0.1:${workerPort}`, `--join=${master.address}`]);
    await until("both tasks are there", async () => (await status(master)).tasks.join() === "live Running,resting Paused");
    await expectRows(3);
    expect((await status(master)).msg).toMatch(
      /code=38053.*copying of source old was not imported.*mapped.*column-mappings.*merged.*shard-mode/,
    );
    expect(await readdir(database)).toEqual(filesBefore);

    const completions = async () => (await readFile(master.logFile, "utf8")).split("DM 1.0 is complete").length - 1;
    await until("the import is complete", async () => (await completions()) === 1);
    expect(await ask(master, "OperateTask", { op: "Delete", name: "resting" })).toMatchObject({ result: true });
    await master.kill("SIGKILL");
    master.restart();
    await until("the master is back", async () => (await completions()) === 2 && (await status(master)).tasks.join() === "live Running");
    await run("DELETE FROM shop.keyed", "INSERT INTO shop.keyed VALUES (4)", "INSERT INTO shop.keyless VALUES (4)");
    await expectRows(4);
  },
  400_000,
);
