/** Blocking findings at each gate of a migration from MySQL to MariaDB. Each test has a database and a task of its own name. */
import { startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Migration, startMigration } from "./testing/migration.ts";

let migration: Migration;
beforeAll(async () => {
  const starts = [startMysql];
  migration = await startMigration((world) => (starts.shift() ?? startMariadb)(world));
}, 120_000);
afterAll(() => migration[Symbol.asyncDispose]());

const taskOf =
  (name: string, mode = "all", keys = "") =>
  (text: string) =>
    text.replace("name: t, task-mode: all, reverse: true,", `name: ${name}, task-mode: ${mode}, ${keys}`).replace("[shop]", `[${name}]`);
const table = (name: string) => `CREATE DATABASE ${name} COLLATE utf8mb4_bin; CREATE TABLE ${name}.a (id INT PRIMARY KEY, n INT)`;
const refused = (names: string) => ({ result: false, checkResult: expect.stringContaining(`findings say: ${names},`) });
const synced = '"synced": true';

test("an ordinary migration between the families has only notes", async () => {
  expect(await migration.dmctl("cutover t --dry-run")).toMatch(/\(note\).*Verdict: ready/s);
  expect(await migration.dmctl("stop-task t")).toContain("exit 0");
});

test.each([
  ["filled", "all", "", "INSERT filled.a VALUES (9, 9)", "26113:filled.a"],
  ["doubled", "all", "", "CREATE TRIGGER doubled.x BEFORE INSERT ON doubled.a FOR EACH ROW SET NEW.n = 2", "26112:doubled.a"],
  ["unkeyed", "all", "ALTER TABLE unkeyed.a ADD UNIQUE (n)", "DO 0", "26107:unkeyed.a"],
  ["late", "incremental", "INSERT late.a VALUES (1, 1)", "DO 0", "26156"],
  ["zoned", "all", "CREATE TABLE zoned.z (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED)", "DO 0", "26101:zoned.z"],
])("a start is refused until its finding is accepted, whatever checks are ignored: %s", async (name, mode, inSource, inTarget, finding) => {
  const { source, target, master, startTask, ask } = migration;
  await source.sql(`${table(name)}; ${inSource || "DO 0"}`);
  await target.sql(`${table(name)}; ${inTarget}`);
  expect(await startTask(taskOf(name, mode))).toMatchObject(refused(finding));
  expect(await startTask(taskOf(name, mode, "ignore-checking-items: [all], accept: [26109],"))).toMatchObject(refused(finding));
  expect(await startTask(taskOf(name, mode), { createOnly: true })).toMatchObject({ result: true });
  const resume = () => ask(master, "OperateTask", { op: "Resume", name });
  expect(await resume()).toMatchObject({ result: false, msg: expect.stringContaining(finding) });
  expect(await ask(master, "RestartTask", { name, removeMeta: true })).toMatchObject({ result: false });
  expect(await migration.updateTask(taskOf(name, mode), { accept: [finding] })).toMatchObject({ result: true });
  expect(await resume()).toMatchObject({ result: true });
  await migration.dmctl(`stop-task ${name}`);
});

test("a name that matches nothing refuses the start, and a table that the account cannot see the cutover too", async () => {
  const { source, dmctl, shows, startTask, readSourceAs } = migration;
  await source.sql(`${table("pay")}; CREATE TABLE pay.secret (id INT PRIMARY KEY); CREATE USER narrow;
    GRANT REPLICATION SLAVE, REPLICATION CLIENT, RELOAD, PROCESS, SUPER ON *.* TO narrow; GRANT SELECT ON pay.a TO narrow`);
  expect(await startTask((text) => taskOf("pay")(text).replace("[pay]", "[pay, pya]"))).toMatchObject(refused("26173:pya"));
  expect(await readSourceAs("narrow")).toMatchObject({ result: true });
  expect(await startTask(taskOf("pay"))).toMatchObject(refused("26173:pay"));
  expect(await startTask(taskOf("pay"), { accept: ["26173:pay"] })).toMatchObject({ result: true });
  await shows("query-status pay", synced);
  expect(await migration.updateTask(taskOf("pay")), "without the acceptance").toMatchObject({ result: true });
  expect(await dmctl("cutover pay")).toMatch(/findings say: 26173:pay, 26177:pay,.*exit 1/s);
  await dmctl("stop-task pay");
  expect(await readSourceAs(source.user, source.password)).toMatchObject({ result: true });
});

test("a copy does not finish over a difference until it is mended, and is not taken for a new one", async () => {
  const { source, target, dmctl, shows, startTask } = migration;
  await source.sql(`${table("once")}; ALTER TABLE once.a ALTER n SET DEFAULT 1`);
  await target.sql(table("once"));
  expect(await startTask(taskOf("once", "full"))).toMatchObject({ result: true });
  await shows("query-status once --why", "error 26175");
  expect(await dmctl("query-status once --why")).toMatch(/Paused.*\(blocking, 26107:once.a\)/s);
  await target.sql("ALTER TABLE once.a ALTER n SET DEFAULT 1");
  await dmctl("resume-task once");
  await shows("query-status once --why", "task once: Finished");
  await dmctl("stop-task once");
  expect(await startTask(taskOf("once", "full"))).toMatchObject(refused("26117"));
});

test("a schema change that a filter leaves out does not block, unlike one that is made in the target", async () => {
  const { source, target, dmctl, shows, startTask } = migration;
  const filter = "filters: {f: {schema-pattern: lean, table-pattern: a, events: [create index], action: Ignore}},";
  await source.sql(`${table("lean")}; CREATE TABLE lean.b (id INT PRIMARY KEY)`);
  const task = (text: string) => taskOf("lean", "all", filter)(text).replace("route-rules:", "filter-rules: [f], route-rules:");
  expect(await startTask(task)).toMatchObject({ result: true });
  await shows("query-status lean", synced);
  await source.sql("CREATE INDEX n ON lean.a (n)");
  await shows("query-status lean --why", "warning 26107 (accepted)");
  await shows("query-status lean", synced);
  expect(await dmctl("cutover lean --dry-run")).toContain("Verdict: ready");
  await target.sql("ALTER TABLE lean.b ADD CHECK (id > 0)");
  expect(await dmctl("cutover lean --dry-run")).toContain("findings say: 26107:lean.b,");
  await dmctl("stop-task lean");
});

test("a cutover needs the programs, the settings and a hook that can run, and then stops administrators too", async () => {
  const { source, target, dmctl, shows, startTask, readOnly } = migration;
  await source.sql(`${table("app")}; CREATE VIEW app.v AS SELECT 1; SET GLOBAL time_zone = '+08:00';
    CREATE TRIGGER app.audit AFTER INSERT ON app.a FOR EACH ROW SET @n = 1`);
  expect(await startTask(taskOf("app"))).toMatchObject({ result: true });
  await shows("query-status app", synced);
  expect(await dmctl("cutover app")).toMatch(/time_zone is "\+08:00".*findings say: 26178, 26177:app.v, 26177:app.audit,/s);
  await target.sql("CREATE VIEW app.v AS SELECT 1; SET GLOBAL time_zone = '+08:00'");
  expect(await dmctl("cutover app --accept 26177:app.audit", "./no-such-hook.sh")).toMatch(/the hook cannot be run.*exit 1/s);
  expect(await readOnly()).toEqual([false, false]);
  expect(await dmctl("cutover app --accept 26177:app.audit", "false")).toContain("the hook failed");
  expect(await dmctl("cutover app --abort")).toContain("Verdict: aborted");
  await source.sql("INSERT app.a VALUES (1, 1)");
  expect(await dmctl("cutover app --accept 26177:app.audit")).toMatch(/Verdict: equal.*exit 0/s);
  await expect(source.sql("INSERT app.a VALUES (2, 2)")).rejects.toThrow("super-read-only");
});
