/** Several tasks on one source, with real processes and a clean restart of the source. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterEach, expect, test } from "vitest";
import { createProcessCluster, type Process } from "../testing/processes.ts";
import type { QueryStatusListMessage } from "../wire/messages.ts";

const world = nodeWorld();
const cluster = createProcessCluster(world);
const { startMasters, startWorkers, ask, until, freeWorkers } = cluster;
const servers: DatabaseServer[] = [];

afterEach(async () => {
  await cluster.end();
  for (const server of servers.splice(0)) await server[Symbol.asyncDispose]();
}, 60_000);

const taskCount = 4;
const tasks = Array.from({ length: taskCount }, (_each, at) => `t${at + 1}`);

test.each([
  ["MariaDB", startMariadb, "SHOW SLAVE HOSTS", "Server_id"],
  ["MySQL", startMysql, "SHOW REPLICAS", "Server_Id"],
] as const)(
  "%s: each task has its own stream, and all resume after the source restarts",
  async (_family, startSource, listReplicas, idColumn) => {
    const [source, target] = await Promise.all([startSource(world), startMariadb(world)]);
    servers.push(source, target);
    for (const task of tasks) {
      await source.sql(`CREATE DATABASE d_${task}`);
      await source.sql(`CREATE TABLE d_${task}.ord (id INT PRIMARY KEY)`);
    }
    const [master] = (await startMasters(1)) as [Process];
    await startWorkers([master], "w1");
    await freeWorkers(master, 1);
    const sourceYaml = [
      "source-id: src-1",
      `from: {host: 127.0.0.1, port: ${source.port}, user: ${source.user}, password: "${source.password}"}`,
      "checker: {check-interval: 200ms, backoff-min: 100ms, backoff-max: 1s}",
    ].join("\n");
    expect(await ask(master, "OperateSource", { op: "StartSource", config: [sourceYaml] })).toMatchObject({ result: true });
    for (const name of tasks) {
      const task = [
        `name: ${name}`,
        "task-mode: all",
        `target-database: {host: 127.0.0.1, port: ${target.port}, user: ${target.user}, password: "${target.password}"}`,
        "mysql-instances: [{source-id: src-1, block-allow-list: b}]",
        `block-allow-list: {b: {do-dbs: [d_${name}]}}`,
      ].join("\n");
      expect(await ask(master, "StartTask", { task })).toMatchObject({ result: true, sources: [{ result: true }] });
    }

    const arrives = async (id: number) => {
      for (const task of tasks) await source.sql(`INSERT INTO d_${task}.ord VALUES (${id})`);
      for (const task of tasks)
        await until(`row ${id} of ${task}`, async () => (await target.sql(`SELECT 1 FROM d_${task}.ord WHERE id = ${id}`)).length === 1);
    };
    const stages = async () => {
      const answer = (await ask(master, "QueryStatus", { sources: ["src-1"] })) as unknown as QueryStatusListMessage;
      return answer.sources[0]?.subTaskStatus.map(({ name, unit, stage }) => `${name} ${unit} ${stage}`);
    };
    const running = tasks.map((task) => `${task} Sync Running`);
    await until("all replicate", async () => JSON.stringify(await stages()) === JSON.stringify(running));
    await arrives(1);
    const ids = (await source.sql(listReplicas)).map((row) => Number(row[idColumn]));
    expect(new Set(ids).size).toBe(taskCount);
    expect(ids.every((id) => id >= 429_496_729 && id < 429_596_729)).toBe(true);

    await source.stop();
    await source.restart();
    await arrives(2);
    expect(await stages()).toEqual(running);
  },
  180_000,
);
