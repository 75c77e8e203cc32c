import { openSql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type LiveFixture, patience, startLiveFixture } from "./live-fixture.ts";

let live: LiveFixture;
beforeAll(async () => {
  live = await startLiveFixture();
});
afterAll(() => live[Symbol.asyncDispose]());

test("added tables get their history while the others replicate, even if the worker is killed", async () => {
  const { from, to, file, must, why, cluster } = live;
  await from.query(`CREATE DATABASE shop; USE shop; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a; CREATE TABLE keyless (id INT);
    INSERT INTO b SELECT seq FROM seq_1_to_500; INSERT INTO keyless VALUES (1), (1)`);
  await must("start-task", await file("shop", ["a"]));
  await live.applied("shop");
  expect(await live.dmctl("check-task", await file("shop", ["a"]))).not.toContain("26120");
  expect(await live.dmctl("check-task", await file("shop", ["a"], { name: "twin" }))).toMatch(
    /26120.*task shop already replicates `shop`.`a`/,
  );
  const wider = await file("shop", ["a", "b", "keyless"]);
  await to.query("CREATE TABLE shop.b (id INT PRIMARY KEY); INSERT INTO shop.b VALUES (-1)");
  await expect(must("update-task", wider)).rejects.toThrow(/code=38151.*`shop`.`b`/);
  await to.query("TRUNCATE shop.b");
  {
    await using _ = await live.write(
      (n) => `BEGIN; ${["a", "b", "keyless"].map((t) => `INSERT INTO shop.${t} VALUES (${n});`).join("")} COMMIT`,
    );
    await using locker = await openSql(live.target);
    await locker.query("BEGIN; INSERT INTO shop.b VALUES (1)");
    expect(await must("update-task", wider)).toContain("copy `shop`.`b` to `shop`.`b`, then replicate it");
    await expect.poll(() => why("shop"), patience).toMatch(/session \d+ of the target holds a row lock in `shop`.`b`/);
    await from.query("INSERT INTO shop.a VALUES (7)");
    await expect.poll(() => live.ids("shop.a"), patience).toContain(7);
    await cluster.workers[0]?.kill("SIGKILL");
    cluster.workers[0]?.restart();
    await locker.query("ROLLBACK");
    await expect.poll(() => to.query("SELECT id FROM dm_meta.shop_former_scope"), patience).toEqual([]);
  }
  await live.applied("shop");
  await live.expectEqual("shop");
});

test("a throttled task writes nothing, and then ends exactly at --until", async () => {
  const { from, to, file, must, why, cluster } = live;
  await from.query("CREATE DATABASE held; CREATE TABLE held.a (id INT PRIMARY KEY)");
  await must("start-task", await file("held", ["a"]));
  await live.applied("held");
  await to.query("CREATE TABLE held.busy SELECT 1 AS n");
  const throttled = await file("held", ["a"], { throttle: { "target-query": "SELECT n FROM held.busy" } });
  await must("update-task", throttled);
  await from.query("INSERT INTO held.a VALUES (1)");
  const [end] = await from.query("SELECT @@gtid_binlog_pos AS gtid");
  await from.query("INSERT INTO held.a VALUES (2)");
  await expect(must("update-task", throttled, "--until", "other.000001:4")).rejects.toThrow("binlog files have names like");
  await must("update-task", throttled, "--until", end?.["gtid"] ?? "");
  await expect.poll(() => why("held"), patience).toContain("throttled: target-query returned 1");
  expect(await live.ids("held.a")).toEqual([]);
  await to.query("UPDATE held.busy SET n = 0");
  await expect.poll(() => cluster.subtask("held"), patience).toMatchObject({ stage: "Finished" });
  expect(await live.ids("held.a")).toEqual([1]);
});

test("a task whose progress is dropped does not start over, not even on a new worker", async () => {
  const { from, to, must, why, cluster } = live;
  await from.query("CREATE DATABASE tidy; CREATE TABLE tidy.a SELECT 1 id");
  const file = await live.file("tidy", ["a"], { "meta-schema": "tidy_meta" });
  await must("start-task", file);
  await live.applied("tidy");
  await to.query("DROP DATABASE tidy_meta");
  await expect.poll(() => why("tidy"), patience).toContain("36189");
  await cluster.workers[0]?.kill("SIGKILL");
  cluster.workers[0]?.restart();
  // The command may see the subtask run before it fails again.
  await expect.poll(() => live.dmctl("resume-task", "tidy"), patience).toMatch(/36189|"result": true,\s+"msg": "",\s+"source"/);
  await expect.poll(() => why("tidy"), patience).toMatch(/Paused.*36189/s);
  expect(await live.ids("tidy.a")).toEqual([1]);
  await must("stop-task", "tidy");
  await to.query("TRUNCATE tidy.a");
  await must("start-task", "--remove-meta", file);
  await live.applied("tidy");
  expect(await live.ids("tidy.a")).toEqual([1]);
  await must("stop-task", "tidy");
});

test("a task that ends by --until compares the definitions that the source has not changed since", async () => {
  const { from, to, must, why } = live;
  await from.query("CREATE DATABASE ends; USE ends; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a");
  const file = await live.file("ends", ["a", "b", "c"], { accept: ["26173:ends.c"] });
  await must("start-task", file);
  await live.applied("ends");
  await must("stop-task", "ends");
  await to.query("ALTER TABLE ends.a MODIFY id BIGINT");
  await from.query("INSERT a VALUES (1)");
  const [end] = await live.source.sql("SHOW MASTER STATUS");
  await from.query("ALTER TABLE b ADD v INT; CREATE TABLE c LIKE a");
  await must("start-task", "--until", `${end?.["File"]}:${end?.["Position"]}`, file);
  await expect.poll(() => why("ends"), patience).toContain("error 26175");
  expect(await why("ends")).toMatch(/26107.*`a`/);
  expect(await why("ends")).not.toMatch(/`[bc]`/);
  await must("update-task", file, "--accept", "26107:ends.a");
  await must("resume-task", "ends");
  await expect.poll(() => why("ends"), patience).toContain("Finished");
  await must("stop-task", "ends");
});

test("a table that the source alters after --until still counts as migrated", async () => {
  const { from, to, must, why } = live;
  await from.query(`CREATE DATABASE later; USE later; CREATE TABLE p (id INT PRIMARY KEY);
    CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)`);
  const file = await live.file("later", ["p", "c"]);
  await must("start-task", file);
  await live.applied("later");
  await must("stop-task", "later");
  await to.query("CREATE TRIGGER later.shift BEFORE INSERT ON later.p FOR EACH ROW SET NEW.id = NEW.id + 1");
  await from.query("INSERT p VALUES (1)");
  const [end] = await live.source.sql("SHOW MASTER STATUS");
  await from.query("ALTER TABLE p ADD v INT");
  await must("start-task", "--accept", "26112:later.p", "--until", `${end?.["File"]}:${end?.["Position"]}`, file);
  await expect.poll(() => why("later"), patience).toContain("Finished");
  expect((await why("later")).match(/warning \d+/g)).toEqual(["warning 26112"]);
  expect(await why("later")).toContain("tables that were not compared");
  await must("stop-task", "later");
});

test("a merged table that was given up during its copy is not added on top of its rows", async () => {
  const { from, to, must } = live;
  await from.query(`CREATE DATABASE twice; USE twice; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a;
    INSERT b SELECT seq FROM seq_1_to_3000`);
  const routes = { r: { "schema-pattern": "twice", "table-pattern": "?", "target-schema": "twice", "target-table": "a" } };
  const file = (...tables: string[]) => live.file("twice", tables, { routes });
  await must("start-task", await file("a"));
  await live.applied("twice");
  {
    await using locker = await openSql(live.target);
    await locker.query("BEGIN; INSERT twice.a VALUES (3000)");
    await must("update-task", await file("a", "b"));
    await expect.poll(() => live.ids("twice.a"), patience).toContain(1);
    await must("update-task", await file("a"));
  }
  await expect.poll(() => to.query("SELECT id FROM dm_meta.twice_former_scope"), patience).toEqual([]);
  await expect(must("update-task", await file("a", "b"))).rejects.toThrow("code=38151");
  await must("update-task", "--no-history", "--accept", "36174,36188", await file("a", "b"));
  await live.applied("twice");
  const repair = ["validation", "repair", "twice", "--all-rows"];
  const [, plan = ""] = /--apply (\w+)/.exec((await live.cluster.dmctl(...repair)).stdout) ?? [];
  await live.cluster.dmctl(...repair, "--apply", plan);
  expect(await live.ids("twice.a"), "after the error's advice").toHaveLength(3000);
  await must("stop-task", "twice");
});

test("a paused task takes `binlog skip` and keeps it through restarts of its worker", async () => {
  const { from, file, must, cluster } = live;
  const restart = async () => {
    await cluster.workers[0]?.kill("SIGKILL");
    cluster.workers[0]?.restart();
    await expect.poll(() => live.dmctl("binlog", "list", "saved"), patience).toMatch(/"sources": \[\s+\{\s+"result": true/);
  };
  await from.query("CREATE DATABASE saved; CREATE TABLE saved.t (id INT PRIMARY KEY) SELECT 1 id");
  await must("start-task", await file("saved", ["t"]));
  await live.applied("saved");
  await must("pause-task", "saved");
  await restart();
  const [end] = await from.query("SHOW MASTER STATUS");
  await from.query("DROP TABLE saved.t");
  expect(await must("binlog", "skip", "saved", "-b", `${end?.["File"]}:${end?.["Position"]}`)).not.toContain('"result": false');
  await restart();
  await must("resume-task", "saved");
  await live.applied("saved");
  expect(await live.ids("saved.t")).toEqual([1]);
  await must("stop-task", "saved");
});
