import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, startRegionCluster } from "@skein/cli";
import { createConnection } from "mysql2";
import { expect, onTestFinished, test } from "vitest";

const mebibyte = 1024 * 1024;

const refusals = [
  [1436, `SELECT ${"(".repeat(100_000)}1${")".repeat(100_000)}`],
  [1117, `SELECT 1${",1".repeat(70_000)}`],
  [1118, `SELECT 1${", REPEAT('x', 60000000)".repeat(10)}`],
  [8025, "INSERT INTO t VALUES (0, REPEAT('x', 60000000))"],
  [3170, `INSERT INTO t (id) VALUES (1)${",(1)".repeat(2 * mebibyte)}`],
] as const;

test("huge statements and results get an answer or a coded error, and the connection stays usable", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skein-tidb-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const topology = planTopology({ pds: 1, stores: 1, labels: [] });
  await using cluster = await startRegionCluster(nodeWorld(), folder, { topology, network: "loopback" });
  const server = await cluster.addSqlServer();
  const connection = createConnection({ uri: `mysql://root@${server.address}/test`, rowsAsArray: true });
  using _closing = { [Symbol.dispose]: () => connection.destroy() };
  const run = async (sql: string) => (await connection.promise().query(sql))[0];

  const ids = Array.from({ length: 10_000 }, (_, index) => index + 1);
  await run("CREATE TABLE t (id INT PRIMARY KEY, s LONGTEXT)");
  await run(`INSERT INTO t (id) VALUES (${ids.join("),(")})`);

  let received = 0;
  for await (const row of connection.query("SELECT REPEAT(id % 10, 100000) FROM t").stream()) received += String(row).length;
  expect(received).toBe(1e9);
  const metrics = await (await fetch(`http://${server.statusAddress}/metrics`)).text();
  expect(Number(/^process_resident_memory_bytes (\d+)/m.exec(metrics)?.[1])).toBeLessThan(received / 2);

  expect(await run(`SELECT LENGTH('${"x".repeat(63 * mebibyte)}') AS n`)).toEqual([[63 * mebibyte]]);
  for (const [errno, sql] of refusals) await expect(run(sql)).rejects.toMatchObject({ errno });
  expect(await run(`SELECT COUNT(*) FROM t WHERE id IN (0, ${ids.join()})`)).toEqual([[10_000]]);
});
