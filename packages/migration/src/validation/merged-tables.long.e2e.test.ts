/** Two sources merged into one table, validated on command. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { createProcessCluster, type Process } from "../testing/processes.ts";

const world = nodeWorld();
const address = ({ host, port, user, password }: DatabaseServer) => JSON.stringify({ host, port, user, password });

test("merged tables are validated, repaired and cut over, but have no way back", async () => {
  const cluster = createProcessCluster(world);
  onTestFinished(cluster.end);
  const [master] = (await cluster.startMasters(1)) as [Process];
  const workers = await cluster.startWorkers([master], "w1", "w2");
  const ask = cluster.ask.bind(null, master);
  await using a = await startMariadb(world);
  await using b = await startMariadb(world);
  await using target = await startMariadb(world);
  await cluster.freeWorkers(master, 2);
  await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT, v INT, origin VARCHAR(9), note INT, PRIMARY KEY (id, origin))");
  for (const [id, source] of Object.entries({ a, b })) {
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v INT); INSERT INTO d.t SELECT seq, 0 FROM d.seq_1_to_999");
    await ask("OperateSource", { op: "StartSource", config: [`{source-id: ${id}, from: ${address(source)}}`] });
  }
  await a.sql("CREATE TABLE d.archive (id INT PRIMARY KEY)");
  const rules = "route-rules: [r], filter-rules: [f], validator-config-name: v";
  const task = `{name: t, task-mode: all, accept: ["26107:d.t", "26112:d.t", "36173:d.t", "36174:d.t", "36188:d.t"], target-database: ${address(target)}, validators: {v: {validate-interval: 100ms}},
    mysql-instances: [{source-id: a, ${rules}}, {source-id: b, ${rules}}],
    filters: {f: {schema-pattern: d, table-pattern: archive, events: [delete], action: Ignore}},
    routes: {r: {schema-pattern: d, table-pattern: t, target-schema: d, target-table: t,
      extract-source: {source-regexp: "(.*)", target-column: origin}}}}`;
  expect(await ask("StartTask", { task })).toMatchObject({ result: true, msg: "" });
  const taskName = "t";
  const shows = (pattern: RegExp) =>
    cluster.until(pattern.source, async () => pattern.test(JSON.stringify(await ask("GetValidationStatus", { taskName }))));
  await shows(/code=43006/);
  await ask("StartValidation", { taskName, mode_value: "fast", start_time_value: "2001-01-01 00:00:00" });
  await shows(/(999\/0\/0","pendingRowsStatus":"[^"]*0\/0\/0.*){2}the task filters its rows/);

  await target.sql("CREATE TRIGGER d.harm BEFORE INSERT ON d.t FOR EACH ROW SET NEW.id = -NEW.id");
  await b.sql("INSERT INTO d.t VALUES (1000, 0)");
  await shows(/pendingRowsStatus":"[^"]* 1\/0\/0/);
  await ask("UpdateValidation", { taskName, binlogPos: "(mysql-bin.000001, 4)" });
  await shows(/resolved: 0\/0\/0.*resolved: 1\/0\/0/);
  const metrics = await Promise.all(workers.map(async (worker) => (await fetch(`http://${worker.address}/metrics`)).text()));
  expect(metrics.join()).toContain('dm_validator_validator_error_count{task="t",source_id="b"} 1');

  await target.sql("DROP TRIGGER d.harm; UPDATE d.t SET v = 1, note = 7 WHERE id = 700 AND origin = 'a'; INSERT INTO d.archive VALUES (1)");
  const { plan = "" } = await ask("RepairValidation", { taskName, allRows: true, deleteExtra: true });
  expect(await ask("RepairValidation", { taskName, allRows: true, deleteExtra: true, apply: plan })).toMatchObject({
    msg: "",
    repaired: 3,
  });
  expect(await target.sql("SELECT v, archive.id FROM d.t, d.archive WHERE note = 7")).toEqual([{ v: "0", id: "1" }]);

  const cutover = (request: object) =>
    cluster.until("the cutover ends", async () => {
      const answer = await ask("Cutover", { task: "t", op: "switch", run: JSON.stringify(request), takesOver: true, ...request });
      return answer["running"] === false && answer;
    });
  expect((await cutover({}))["error"]).toContain("code=43105");
  expect((await cutover({ allowSkipped: true, reverse: "true" }))["error"]).toContain("is merged from 2 tables");
  expect((await cutover({ allowSkipped: true, waitReadOnly: true, timeoutMs: 100 }))["error"]).toContain("code=43109");
  expect(await cutover({ allowSkipped: true, compare: "all" })).toMatchObject({ error: "", phase: "hook" });
  expect(await cutover({ op: "finish" })).toMatchObject({ verdict: "equal", phase: "done" });
});
