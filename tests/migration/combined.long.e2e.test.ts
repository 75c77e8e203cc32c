/** Relay log, validation, live changes and cutover used together, as at the end of a real migration. */
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { type LiveFixture, patience, startLiveFixture } from "./live-fixture.ts";
import { startRelayFixture } from "./relay-fixture.ts";

const shows = (live: LiveFixture, line: string, text: string | RegExp) =>
  expect.poll(() => live.dmctl(...line.split(" ")), patience).toMatch(text);

test.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)(
  "%s with minimal row images: a table is added, validated and repaired, and the task goes over and back",
  async (_name, start) => {
    await using live = await startLiveFixture({ start });
    const { from, to, dmctl, cluster } = live;
    await cluster.addWorker("worker-2");
    for (const server of [from, to]) await server.query("SET GLOBAL binlog_row_image = MINIMAL; SET binlog_row_image = MINIMAL");
    await from.query(`CREATE DATABASE shop; USE shop; CREATE TABLE a (id INT KEY, v INT DEFAULT 1, u INT UNIQUE); CREATE TABLE b LIKE a;
      INSERT a (id) VALUES (1), (2); INSERT b (id) VALUES (1), (2)`);
    const file = async (tables: string[]) =>
      live.file("shop", tables, {
        reverse: "true",
        // The servers' time zones differ, and the worker may notice the damaged row before the repair.
        accept: ["26178", "36173:shop.b", "36174", "36188:shop.b"],
        "mysql-instances": [{ "source-id": "src", "block-allow-list": "b", "validator-config-name": "v", syncer: { "safe-mode": true } }],
        validators: { v: { mode: "full", "validate-interval": "100ms", "row-error-delay": "1ms" } },
      });
    await live.must("start-relay", "-s", "src");
    await live.must("start-task", await file(["a"]));
    await shows(live, "validation status shop", "`shop`.`a`");
    {
      await using _load = await live.write(
        (turn) => `REPLACE shop.b (id) VALUES (${turn}); UPDATE shop.b SET id = -id, u = id WHERE id = ${turn - 5}`,
      );
      await live.must("update-task", await file(["a", "b"]));
      await shows(live, "validation status shop", "`shop`.`b`");
    }
    await live.applied("shop");
    await live.expectEqual("shop");

    await to.query("DELETE FROM shop.b WHERE id = 1");
    await from.query("UPDATE shop.b SET v = 5 WHERE id = 1");
    await shows(live, "validation show-error shop", '"dstTable": "`shop`.`b`"');
    expect(await dmctl("cutover", "shop")).toMatch(/missing in the target.*exit 1/s);
    const [, plan = ""] = /--apply (\w+)/.exec(await dmctl("validation", "repair", "shop")) ?? [];
    expect(await dmctl("validation", "repair", "shop", "--apply", plan)).toContain("exit 0");

    expect(await dmctl("cutover", "shop", "--hook", "true")).toContain("exit 0");
    await to.query("UPDATE shop.a SET id = 9, u = 1 WHERE id = 1; INSERT shop.b (id) VALUES (3); ALTER TABLE shop.b ADD w INT DEFAULT 4");
    await to.query("CREATE TABLE shop.c (id INT KEY); INSERT shop.c VALUES (1)");
    expect(await dmctl("cutover", "shop", "--back", "--hook", "true")).toContain("exit 0");
    await live.expectEqual("shop");
    await from.query("UPDATE shop.b SET id = 4, w = 5 WHERE id = 3; DELETE FROM shop.a WHERE id = 2; INSERT shop.c VALUES (2)");
    await live.applied("shop");
    expect([await live.ids("shop.a"), await live.ids("shop.c")]).toEqual([[9], [1]]);
    expect(await to.query("SELECT w FROM shop.b WHERE id = 4")).toEqual([{ w: "5" }]);
  },
  600_000,
);

test("--until from a relay log ends exactly, and a prepared transaction follows after the source has purged it", async () => {
  await using live = await startRelayFixture();
  const { from, source, must } = live;
  await from.query("CREATE DATABASE shop; CREATE TABLE shop.t (id INT)");
  const file = await live.file("shop", ["t"]);
  await must("start-relay", "-s", "src");
  await must("start-task", file);
  await live.applied("shop");
  await must("pause-task", "shop");
  const prepare = (id: number) => source.sql(`XA START 'x${id}'; INSERT shop.t VALUES (${id}); XA END 'x${id}'; XA PREPARE 'x${id}'`);
  await Promise.all([prepare(1), prepare(2)]);
  const [end] = await from.query("INSERT shop.t VALUES (3)").then(() => from.query("SELECT @@gtid_binlog_pos gtid"));
  await from.query("FLUSH BINARY LOGS; XA COMMIT 'x1'; XA ROLLBACK 'x2'; INSERT shop.t VALUES (4)");
  await must("update-task", file, "--until", String(end?.["gtid"]));
  await must("resume-task", "shop");
  await shows(live, "query-status shop", '"stage": "Finished"');
  expect(await live.ids("shop.t")).toEqual([3]);
  expect(await live.dmctl("cutover", "shop", "--timeout", "20s")).toContain("exit 1");
  expect(await from.query("SELECT @@read_only + 0 r")).toEqual([{ r: "0" }]);
  await live.purgeSource();
  await must("update-task", file, "--until", "none");
  await live.applied("shop");
  expect(await live.ids("shop.t")).toEqual([1, 3, 4]);
}, 600_000);
