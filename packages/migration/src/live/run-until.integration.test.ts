import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { prepare } from "../sync/testing/history.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { plainStart } from "../testing/subtask.ts";
import { openUnit } from "../worker/open-unit.ts";

test("a GTID set of several domains is an end only if the task has yet to pass it", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const task = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  const [now] = await source.sql("SELECT @@gtid_binlog_pos gtids");
  const config = { ...task, enableGtid: true, meta: { binlogName: "", binlogPos: 0, binlogGtid: String(now?.["gtids"]) } };
  const inserts = [1, 1, 2, 2].map((domain, id) => `SET server_id = 9, gtid_domain_id = ${domain}; INSERT d.t VALUES (${id})`);
  await source.sql(inserts.join(";"));
  const runUntil = async (until: string) => {
    const context = { world, start: plainStart, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };
    await using unit = await openUnit("sync", { ...context, config: { ...config, until } });
    await unit.run(never);
    return (await target.sql("SELECT id FROM d.t")).length;
  };
  expect(await runUntil("1-9-1,2-9-1")).toBe(3);
  expect(await runUntil("1-9-2,2-9-1")).toBe(3);
  expect(await runUntil("1-9-2,2-9-2")).toBe(4);
  await expect(runUntil("1-9-2,2-9-1")).rejects.toMatchObject({ code: 38155 });
});
