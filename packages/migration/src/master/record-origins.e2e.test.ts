import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterEach, expect, test } from "vitest";
import { createProcessCluster, type Process } from "../testing/processes.ts";

const world = nodeWorld();
const { startMasters, startWorkers, ask, until, freeWorkers, end } = createProcessCluster(world);
afterEach(end, 60_000);

const account = ({ port, password }: DatabaseServer, user: string) =>
  `{host: 127.0.0.1, port: ${port}, user: ${user}, password: "${password}"}`;

test("a task without a start position has all rows since its start, although the target refused its first checkpoint", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await target.sql(`CREATE USER plain IDENTIFIED BY '${target.password}'; GRANT ALL ON *.* TO plain;
    REVOKE SUPER, READ_ONLY ADMIN ON *.* FROM plain`);
  const [master] = (await startMasters(1)) as [Process];
  await startWorkers([master], "w1");
  await freeWorkers(master, 1);
  await ask(master, "OperateSource", { op: "StartSource", config: [`source-id: s\nfrom: ${account(source, source.user)}`] });

  for (const name of ["started", "created"]) {
    for (const server of [source, target]) await server.sql(`CREATE DATABASE ${name}; CREATE TABLE ${name}.t (id INT PRIMARY KEY)`);
    const task = [
      `name: ${name}`,
      "task-mode: incremental",
      "accept: [26156]",
      `target-database: ${account(target, "plain")}`,
      "mysql-instances: [{source-id: s, block-allow-list: b}]",
      `block-allow-list: {b: {do-dbs: [${name}]}}`,
    ].join("\n");
    const resume = () => ask(master, "OperateTask", { op: "Resume", name });
    await target.sql("SET GLOBAL read_only = ON");
    if (name === "created") await ask(master, "StartTask", { task, createOnly: true });
    await source.sql(`INSERT ${name}.t VALUES (1)`);
    expect(await (name === "created" ? resume() : ask(master, "StartTask", { task }))).toMatchObject({ result: true });
    await source.sql(`INSERT ${name}.t VALUES (2)`);
    await until("the pause", async () => JSON.stringify(await ask(master, "QueryStatus", { name })).includes('"Paused"'));
    await target.sql("SET GLOBAL read_only = OFF");
    await resume();
    await until("the row", async () => (await target.sql(`SELECT id FROM ${name}.t WHERE id = 2`)).length > 0);
    expect(await target.sql(`SELECT id FROM ${name}.t`)).toEqual([{ id: "2" }]);
  }
}, 120_000);
