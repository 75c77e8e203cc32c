/**
 * Tasks of earlier versions continue. Each archive has the master's folder, the source's binlog, SQL dumps of source and target, and a dump
 * of the schema `kept`; the second also has a relay log. The worker was killed while
 *
 * - the task `shop` had applied a part of a large transaction to a table without a key, during a run of gh-ost;
 * - the task `half` had copied 2,000 of 3,000 rows.
 */
import { appendFile, cp, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { compareSchemas } from "@skein/cli";
import { openMetastore, textOf } from "@skein/metastore";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { createProcessCluster } from "../../packages/migration/src/testing/processes.ts";
import { unpackOldData } from "./packed-folder.ts";

const world = nodeWorld();
const account = { user: "mover", password: "old data" };
const patienceMs = 60_000;

async function restore(folder: string, source: DatabaseServer, target: DatabaseServer): Promise<void> {
  await source.sql(`SET sql_log_bin = 0; ${await readFile(join(folder, "source.sql"), "utf8")}`);
  await target.sql(await readFile(join(folder, "target.sql"), "utf8"));
  await source.stop();
  for (const name of await readdir(source.dataFolder)) if (name.startsWith("mysql-bin.")) await rm(join(source.dataFolder, name));
  await cp(join(folder, "binlog"), source.dataFolder, { recursive: true });
  await source.restart();
}

/** The records name the ports 33061 to 33064, in the order of `ports`. */
async function movePorts(folder: string, ports: readonly number[]): Promise<void> {
  await using records = await openMetastore(world, { kind: "embedded", path: join(folder, "master/metastore.sqlite") });
  for (const item of (await records.range({ prefix: "/dm-" })).items) {
    const moved = textOf(item).replaceAll(/\b3306([1-4])\b/g, (_, digit: string) => String(ports[Number(digit) - 1]));
    if (moved !== textOf(item)) await records.put(item.key, moved);
  }
}

async function resume(archive: string) {
  const cluster = createProcessCluster(world);
  const [source, target] = await Promise.all([
    startMariadb(world, { ...account, serverId: 11 }),
    startMariadb(world, { ...account, serverId: 12 }),
  ]);
  onTestFinished(async () => {
    await cluster.end();
    await Promise.all([source, target].map((server) => server[Symbol.asyncDispose]()));
  });
  const folder = await cluster.makeFolder();
  await cp(await unpackOldData(archive), folder, { recursive: true });
  await restore(folder, source, target);
  const [masterPort, workerPort] = [await freePort(world), await freePort(world)];
  await movePorts(folder, [source.port, target.port, masterPort, workerPort]);
  const masterAddress = `127.0.0.1:${masterPort}`;
  const master = await cluster.start("dm-master", "master", masterPort, ["-master-addr", masterAddress, "-data-dir", "master"]);
  const worker = await cluster.start("dm-worker", "worker", workerPort, [
    "-worker-addr",
    `127.0.0.1:${workerPort}`,
    "-join",
    masterAddress,
  ]);
  const ask = async (method: string, request: object) => JSON.stringify(await cluster.ask(master, method, { ...request }));
  const untilEqual = (schema: string) =>
    cluster.until(
      `${schema} is equal`,
      async () => (await compareSchemas(source, target, [schema])).every(({ equal }) => equal),
      patienceMs,
    );
  const untilStatus = (name: string, part: string) =>
    cluster.until(`${name} shows ${part}`, async () => (await ask("QueryStatus", { name })).includes(part), patienceMs);
  const load = (name: string) => {
    const instance = { "source-id": "s", "block-allow-list": "b", loader: { dir: `dump.${name}` } };
    const to = { host: target.host, port: target.port, ...account };
    const task = { name, "task-mode": "load", "target-database": to, "mysql-instances": [instance] };
    return ask("StartTask", { task: JSON.stringify({ ...task, "block-allow-list": { b: { "do-dbs": ["kept"] } } }) });
  };

  await source.sql(
    `INSERT _keyed_ghc VALUES (1); INSERT _keyed_gho (id, n) SELECT id, n FROM keyed;
     RENAME /* gh-ost */ TABLE keyed TO _keyed_del, _keyed_gho TO keyed; DROP TABLE _keyed_ghc, _keyed_del;
     INSERT keyed VALUES (4, 0, 6); INSERT bag VALUES (3); INSERT half.t VALUES (3001)`,
    { database: "shop" },
  );
  await untilEqual("shop");
  await untilEqual("half");
  expect(await target.sql("SELECT n, COUNT(*) count FROM shop.bag GROUP BY n ORDER BY n")).toEqual([
    { n: "1", count: "40000" },
    { n: "2", count: "100" },
    { n: "3", count: "1" },
  ]);
  expect(await target.sql("SELECT * FROM dm_meta.shop_meta_format")).toEqual([{ id: "s", format: "3" }]);
  const [copy] = await target.sql("SELECT table_info FROM dm_meta.half_copy_table WHERE cp_table = ''");
  expect(JSON.parse(copy?.["table_info"] ?? "")).toMatchObject({ owner: "11" });
  expect(await load("kept")).toContain('"result":true');
  await untilStatus("kept", "Finished");
  await untilEqual("kept");
  return { cluster, folder, source, target, master, worker, ask, load, untilStatus };
}

test("tasks and a dump of the first format continue", async () => {
  const { target } = await resume("migration-1");
  expect(await target.sql("SELECT * FROM dm_meta.shop_onlineddl")).toEqual([]);
});

test("tasks, a relay log and a dump of the second format continue, and newer ones are refused", async () => {
  const { cluster, folder, source, target, master, worker, ask, load, untilStatus } = await resume("migration-2");
  await ask("OperateTask", { op: "Delete", name: "kept" });
  await target.sql("DROP DATABASE kept");
  await cp(join(folder, "dump.kept"), join(folder, "dump.newer"), { recursive: true });
  await appendFile(join(folder, "dump.newer/metadata"), "Skein format: 99\n");
  await load("newer");
  await untilStatus("newer", "dump.newer has format 99");
  expect(await target.sql("SHOW DATABASES LIKE 'kept'")).toEqual([]);

  await worker.kill("SIGTERM");
  await target.sql("UPDATE dm_meta.shop_meta_format SET format = 99");
  await source.sql("INSERT shop.bag VALUES (4)");
  const written = "CHECKSUM TABLE shop.bag, dm_meta.shop_fence, dm_meta.shop_syncer_checkpoint";
  const before = await target.sql(written);
  const relayMark = join(folder, "relay/worker/FORMAT");
  expect(await readFile(relayMark, "utf8")).toBe("3\n");
  await world.disk.writeFileAtomic(relayMark, "99\n");
  worker.restart();
  await untilStatus("shop", "the meta schema dm_meta of task shop has format 99");
  await untilStatus("shop", "relay/worker has format 99");
  expect(await target.sql(written)).toEqual(before);

  await worker.kill("SIGKILL");
  await using records = await openMetastore(world, { kind: "etcd", endpoints: [master.address] });
  await records.put("/skein/format", "99");
  worker.restart();
  await worker.child.exited;
  expect(await cluster.logs()).toContain(`the cluster metadata at ${master.address} has format 99`);
});
