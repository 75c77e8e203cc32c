/** What the target records about a task may be behind the worker's memory, or may not fit the task's file. */
import { cp, rename, rm } from "node:fs/promises";
import { openSql, type SqlSession } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type LiveFixture, patience, startLiveFixture } from "./live-fixture.ts";

let live: LiveFixture;
beforeAll(async () => {
  live = await startLiveFixture();
});
afterAll(() => live[Symbol.asyncDispose]());

const status = (task: string) => live.dmctl("query-status", task);
const count = async (table: string) => Number((await live.target.sql(`SELECT COUNT(*) n FROM ${table}`).catch(() => []))[0]?.["n"]);
const fill = (name: string) =>
  live.source.sql(`CREATE DATABASE ${name}; USE ${name}; CREATE TABLE a (id INT PRIMARY KEY); INSERT a SELECT seq FROM seq_1_to_3000`);

/** The source does not have the table `b` yet. */
const toCome = (name: string) => ({ accept: [`26173:${name}.b`] });

/** Starts a task whose copy cannot pass the last row of `a` until the result is disposed of. */
async function startHeldCopy(name: string): Promise<SqlSession> {
  await fill(name);
  await live.target.sql(`CREATE DATABASE ${name}; CREATE TABLE ${name}.a (id INT PRIMARY KEY)`);
  const locker = await openSql(live.target);
  await locker.query(`BEGIN; INSERT ${name}.a VALUES (3000)`);
  await live.must("start-task", await live.file(name, ["a", "b"], toCome(name)));
  await expect.poll(() => count(`${name}.a`), patience).toBeGreaterThan(0);
  return locker;
}

async function stopHalfWay(name: string): Promise<void> {
  await using _ = await startHeldCopy(name);
  await live.must("stop-task", name);
}

test("an incremental task does not start on half a copy, which the first mode still finishes", async () => {
  await stopHalfWay("half");
  await live.dmctl("start-task", await live.file("half", ["a", "b"], { ...toCome("half"), "task-mode": "incremental" }));
  await expect.poll(() => status("half"), patience).toMatch(/36181|"synced": true/);
  expect(await status("half")).toMatch(/36181.*the copy of `half`.`a` is not finished/s);
  await live.must("stop-task", "half");
  await live.must("start-task", await live.file("half", ["a", "b"], toCome("half")));
  await live.applied("half");
  await live.expectEqual("half");
  await live.must("stop-task", "half");
});

test("a copy does not continue in another target table", async () => {
  await stopHalfWay("moved");
  const routes = { r: { "schema-pattern": "moved", "table-pattern": "a", "target-schema": "moved", "target-table": "b" } };
  await live.dmctl("start-task", await live.file("moved", ["a", "b"], { ...toCome("moved"), routes }));
  await expect.poll(() => status("moved"), patience).toMatch(/36181|"synced": true/);
  expect(await status("moved")).toMatch(/36181.*`moved`.`a` was copied to `moved`.`a`.*`moved`.`b`/s);
  await live.must("stop-task", "moved");
});

test("an incremental task after a finished copy warns of the changes in between, and one that becomes `all` of the missing copy", async () => {
  await fill("gap");
  await live.must("start-task", await live.file("gap", ["a"], { "task-mode": "full" }));
  await expect.poll(() => status("gap"), patience).toContain("Finished");
  await live.must("stop-task", "gap");
  await live.source.sql("DELETE FROM gap.a WHERE id = 1");
  const incremental = await live.file("gap", ["a"], { "task-mode": "incremental" });
  await live.must("start-task", incremental);
  await expect.poll(() => status("gap"), patience).toContain("36183");
  await live.must("stop-task", "gap");
  await live.must("start-task", "--remove-meta", "--accept", "26148,36174,36188", incremental);
  await live.applied("gap");
  await live.must("stop-task", "gap");
  expect(await live.dmctl("check-task", await live.file("gap", ["a"]))).toContain("26119");
});

/** Returns a function that crashes the target so that it loses all commits from now on. */
async function rememberTarget(): Promise<() => Promise<void>> {
  const { target } = live;
  const kept = `${target.dataFolder}.kept`;
  await target.kill("SIGSTOP");
  await cp(target.dataFolder, kept, { recursive: true, filter: (path) => !path.endsWith(".sock") });
  await target.kill("SIGCONT");
  return async () => {
    await target.kill("SIGKILL");
    await rm(target.dataFolder, { recursive: true });
    await rename(kept, target.dataFolder);
    await target.restart();
  };
}

test.each(["idle", "busy"])("changes that the target loses in a crash are applied again when the source is %s", async (name) => {
  await fill(name);
  await live.source.sql(`CREATE TABLE ${name}.keyless (id INT)`);
  await live.must("start-task", await live.file(name, ["a", "keyless"]));
  await live.applied(name);
  const crash = await rememberTarget();
  await live.source.sql(`DELETE FROM ${name}.a WHERE id > 10; INSERT ${name}.keyless VALUES (1), (1)`);
  await live.applied(name);
  await crash();
  if (name === "busy") await live.source.sql("INSERT busy.keyless VALUES (2)");
  await expect.poll(() => count(`${name}.a`), patience).toBe(10);
  await live.applied(name);
  await live.expectEqual(name);
  await live.must("stop-task", name);
});

test.each(["copying", "replicating"])("chunks that the target loses are copied again when the task is %s", async (name) => {
  await using held = await startHeldCopy(name);
  await live.target.sql(`CREATE TABLE ${name}.b LIKE ${name}.a`);
  const crash = await rememberTarget();
  await live.source.sql(`CREATE TABLE ${name}.b LIKE ${name}.a; INSERT ${name}.b VALUES (1)`);
  await using locker = await openSql(live.target);
  if (name === "copying") await locker.query("BEGIN; INSERT copying.b VALUES (1)");
  await held.query("ROLLBACK");
  if (name === "copying") await expect.poll(() => live.why(name), patience).toMatch(/row lock in `copying`.`b`/);
  else await live.applied(name);
  await crash();
  await expect.poll(() => count(`${name}.a`), patience).toBe(3000);
  await live.applied(name);
  await live.expectEqual(name);
  await live.must("stop-task", name);
});

test("an incremental task whose only start position is lost with its checkpoint stops", async () => {
  const crash = await rememberTarget();
  await live.must("start-task", await live.file("gone", ["a"], { "task-mode": "incremental", accept: ["26173"] }));
  await expect.poll(() => status("gone"), patience).toContain('"synced": true');
  await fill("gone");
  await live.applied("gone");
  await crash();
  await expect.poll(() => status("gone"), patience).toContain("36182");
});
