/** A rolling upgrade from version 0.1.0, which is taken from the repository's history, while a task replicates. */
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { compareSchemas } from "@skein/cli";
import { openSql, startMariadb } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { createProcessCluster, type Process } from "../../packages/migration/src/testing/processes.ts";
import { unpackRelease } from "../support/old-release.ts";

const world = nodeWorld();
const patienceMs = 120_000;

test.for(["master", "worker"] as const)(
  "a task loses nothing if the %s is upgraded first",
  { timeout: 900_000 },
  async (first, { skip }) => {
    const release = await unpackRelease(world, "0.1.0", "--omit=dev");
    if (release === null) return skip("the checkout lacks the history of version 0.1.0");
    const oldBin = join(release, "bin");
    const cluster = createProcessCluster(world);
    onTestFinished(() => cluster.end());
    await using source = await startMariadb(world);
    await using target = await startMariadb(world);
    await using from = await openSql(source);
    const folder = await cluster.makeFolder();
    const ports = { master: await freePort(world), worker: await freePort(world) };
    const flags = {
      master: ["-master-addr", `127.0.0.1:${ports.master}`, "-data-dir", join(folder, "master")],
      worker: ["-worker-addr", `127.0.0.1:${ports.worker}`, "-join", `127.0.0.1:${ports.master}`],
    };
    const start = (role: typeof first, bin?: string) => cluster.start(`dm-${role}`, role, ports[role], flags[role], bin);
    const running: Record<typeof first, Process> = { master: await start("master", oldBin), worker: await start("worker", oldBin) };
    const ask = (method: string, request: object) =>
      cluster.until(method, async () => (await cluster.ask(running.master, method, { ...request }))["result"] === true, patienceMs);
    let turn = 0;
    const replicates = async () => {
      await from.query(`INSERT keyed (id) VALUES (${++turn}); INSERT bag VALUES (1); ALTER TABLE keyed ADD c${turn} INT DEFAULT ${turn}`);
      const isEqual = async () => (await compareSchemas(source, target, ["shop"])).every(({ equal }) => equal);
      await cluster.until(`change ${turn} arrives`, isEqual, patienceMs);
    };

    await from.query("CREATE DATABASE shop; USE shop; CREATE TABLE keyed (id INT PRIMARY KEY); CREATE TABLE bag (n INT)");
    await cluster.freeWorkers(running.master, 1);
    const endpoint = ({ host, port, user, password }: typeof source) => ({ host, port, user, password });
    await ask("OperateSource", { op: "StartSource", config: [JSON.stringify({ "source-id": "s", from: endpoint(source) })] });
    const instances = {
      "mysql-instances": [{ "source-id": "s", "block-allow-list": "b" }],
      "block-allow-list": { b: { "do-dbs": ["shop"] } },
    };
    await ask("StartTask", {
      task: JSON.stringify({ name: "shop", "task-mode": "all", "target-database": endpoint(target), ...instances }),
    });
    await replicates();
    for (const role of [first, first === "master" ? "worker" : "master"] as const) {
      await running[role].kill("SIGTERM");
      await from.query("INSERT bag VALUES (2)");
      running[role] = await start(role);
      await replicates();
      for (const op of ["Pause", "Resume"]) await ask("OperateTask", { op, name: "shop" });
      await replicates();
      expect(await cluster.ask(running.master, "QueryStatus", { name: "shop" })).toMatchObject({
        sources: [{ subTaskStatus: [{ stage: "Running", unit: "Sync" }] }],
      });
    }
  },
);
