/** The real program on a real cluster, through the command-line client. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, startRegionCluster } from "@skein/cli";
import { expect, onTestFinished, test } from "vitest";
import { newCertificate } from "./drivers/served.ts";

const world = nodeWorld();

test("rows, accounts and global variables survive kill -9, and the server reports on itself", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skein-tidb-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  await writeFile(join(folder, "tls.pem"), await newCertificate());
  await writeFile(join(folder, "tidb.toml"), 'log.slow-threshold = 0\n[security]\nssl-cert = "tls.pem"\nssl-key = "tls.pem"\n');
  await using cluster = await startRegionCluster(world, folder, {
    topology: planTopology({ pds: 1, stores: 1, labels: [] }),
    network: "loopback",
  });
  // It is started before the cluster is ready, and has to wait.
  const server = await cluster.addSqlServer(["--config=tidb.toml", "--log-slow-query=slow.log"]);
  const mariadb = async (sql: string, ...flags: string[]) => {
    const target = [
      "--no-defaults",
      "-h127.0.0.1",
      `-P${server.address.split(":")[1]}`,
      "-uroot",
      "--ssl",
      "--skip-ssl-verify-server-cert",
    ];
    const { stdout, stderr } = await world.processes.run("mariadb", [...target, ...flags, "-N", "test"], { input: sql });
    return stdout + stderr;
  };
  const changes = `CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); SET GLOBAL wait_timeout = 777;
    ALTER USER root IDENTIFIED BY 'hunter2' REQUIRE SSL; BEGIN; DELETE FROM t`;
  expect(await mariadb(changes)).toBe("");

  await server.kill("SIGKILL");
  await server.start();
  await cluster.untilServing(server);
  expect(await mariadb("SELECT 1")).toContain("ERROR 1045 (28000)");
  expect(await mariadb("SELECT SUM(id), @@global.wait_timeout FROM t", "-phunter2")).toBe("3\t777\n");
  expect(await mariadb("status;\nSELECT missing", "-phunter2")).toMatch(/Cipher in use.*Uptime.*ERROR 1054/s);

  const get = (path: string) => fetch(`http://${server.statusAddress}${path}`);
  expect(await (await get("/status")).json()).toMatchObject({ version: "8.0.11-TiDB-v8.5.0" });
  expect(await (await get("/metrics")).text()).toContain('tidb_server_execute_error_total{type="1054"} 1');
  const slowLog = await readFile(join(folder, "slow.log"), "utf8");
  expect(slowLog).toContain("INSERT INTO t VALUES (1), (2)");
  expect(slowLog).not.toContain("hunter2");
});
