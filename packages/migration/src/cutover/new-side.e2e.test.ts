import { startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Migration, startMigration } from "./testing/migration.ts";

let migration: Migration;
beforeAll(async () => {
  migration = await startMigration(startMysql, true);
}, 120_000);
afterAll(() => migration[Symbol.asyncDispose]());

test("a view is looked for in its own database, also if that has no tables, and a routine among those of its kind", async () => {
  const { source, target, dmctl, shows, startTask } = migration;
  const blog = "CREATE DATABASE blog; CREATE VIEW blog.top AS SELECT 1";
  await target.sql(`${blog}; CREATE FUNCTION blog.p() RETURNS INT DETERMINISTIC RETURN 1`);
  await source.sql(`${blog}; CREATE TABLE blog.post (id INT PRIMARY KEY); CREATE DATABASE report; CREATE VIEW report.top AS SELECT 1`);
  await source.sql("CREATE PROCEDURE blog.p() SELECT 1");
  expect(await startTask((text) => text.replace("name: t,", "name: b,").replace("[shop]", "[blog, report]"))).toMatchObject({
    result: true,
  });
  await shows("query-status b", '"synced": true');
  const report = await dmctl("cutover b --dry-run --reverse=false");
  expect(report).toContain("(blocking, 26177:report.top): the new side lacks the view");
  expect(report).toContain("(blocking, 26177:blog.p): the new side lacks the routine");
  await dmctl("stop-task b");
});

test("a way back is warned of another task that still replicates its database", async () => {
  const { dmctl, startTask } = migration;
  const others = "[shop], ignore-tables: [{db-name: shop, tbl-name: '~^(item|tag|log)'}]";
  expect(await startTask((text) => text.replace("name: t,", "name: rest, accept: [26170],").replace("[shop]", others))).toMatchObject({
    result: true,
  });
  expect(await dmctl("cutover t --dry-run")).toContain("create no tables in shop while task rest runs too");
  await dmctl("stop-task rest");
  expect(await dmctl("cutover t --dry-run")).not.toContain("create no tables");
});

test("both directions read the rows of tables that the hook has written and then altered", async () => {
  await using own = await startMigration();
  const { source, target, dmctl, untilEqual } = own;
  const hook = async (line: string, run: () => Promise<unknown>) => {
    expect(await dmctl(`${line} --accept 26107`, "false")).toContain("the hook failed");
    await run();
    expect(await dmctl(line, "true")).toContain("Verdict: equal");
    await untilEqual();
  };
  // Afterwards both sides have the same order of columns, which is not that of the logged rows.
  await target.sql("ALTER TABLE store.log MODIFY note TEXT FIRST");
  await hook("cutover t", () => target.sql("INSERT store.log VALUES ('new', 2); ALTER TABLE store.log MODIFY n INT FIRST"));
  expect(await dmctl("cutover t --back --dry-run")).toContain("Verdict: ready");
  await source.sql("SET STATEMENT sql_log_bin = 0 FOR ALTER TABLE shop.log MODIFY note TEXT FIRST");
  await hook("cutover t --back", () => source.sql("INSERT shop.log VALUES ('old', 3); ALTER TABLE shop.log MODIFY n INT FIRST"));
  expect(await target.sql("SELECT n FROM store.log WHERE note IN ('new', 'old') ORDER BY n")).toEqual([{ n: "2" }, { n: "3" }]);
}, 120_000);

test("the way back reads by position from a new side that has turned its GTIDs off", async () => {
  const { target, dmctl, untilEqual } = migration;
  await target.sql(["ON_PERMISSIVE", "OFF_PERMISSIVE", "OFF"].map((mode) => `SET GLOBAL gtid_mode = ${mode}`).join(";"));
  expect(await dmctl("cutover t", "true")).toContain("Task t-back now replicates to the old side");
  await target.sql("INSERT store.log VALUES (2, 'new')");
  await untilEqual();
});
