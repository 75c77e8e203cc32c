/** The end of one migration, in order: validation, repair, cutover and the way back. */
import { mkdtempDisposable, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Migration, startMigration } from "./testing/migration.ts";

let migration: Migration;
beforeAll(async () => {
  migration = await startMigration();
}, 120_000);
afterAll(() => migration[Symbol.asyncDispose]());

/** The worker's own comparison may come first, and the cutover would then refuse before it compares. */
const foundMeanwhile = "--accept 36174,36188";

test("validation reports damaged rows with both versions, and a repair resolves them", async () => {
  const { source, target, dmctl, shows, repair, untilEqual } = migration;
  await target.sql("CREATE TRIGGER store.harm BEFORE UPDATE ON store.item FOR EACH ROW SET NEW.name = REPLACE(NEW.name, 'a', 'A')");
  await target.sql("DELETE FROM store.log LIMIT 1");
  await source.sql("UPDATE shop.item SET stock = 1; INSERT INTO shop.log VALUES (1, 'x')");
  await shows("validation status t", "new/ignored/resolved: 2/0/0");
  await target.sql("DROP TRIGGER store.harm");
  expect(await dmctl("query-status t --why")).toContain("rows that validation found to differ: 2");
  expect(await dmctl("query-status t")).toMatch(/"synced": false.*rows of `store`.`\w+` differ.*validation show-error/s);
  expect(await dmctl("validation show-error t")).toMatch(/srcData.*"a\\".*\n.*\n.*dstData.*"A\\".*\n.*Column data not matched/);
  expect(await dmctl("validation repair t --apply other")).toContain("code=43103");
  expect(await repair()).toContain("Wrote 2 rows");
  expect(await dmctl("query-status t --why")).not.toContain("rows that validation found to differ");
  await untilEqual();
  expect(await dmctl("validation status t")).toContain("new/ignored/resolved: 0/0/2");
  await dmctl("validation ignore-error t --all");
  expect(await dmctl("validation status t")).toContain("new/ignored/resolved: 0/2/0");
  await dmctl("validation clear-error t --all");
  await dmctl("validation stop t");
  await shows("validation status t", '"stage": "Stopped"');
  expect(await dmctl("validation start t --mode fast")).toContain("all target validator has enabled");
  expect(await dmctl("validation start t")).toContain("success");
});

test("a warning about rows outlasts a pause, until a repair leaves all tables equal or it is dismissed", async () => {
  const { source, target, dmctl, shows, repair } = migration;
  const status = () => dmctl("query-status t");
  const createOverRow = async (name: string) => {
    await target.sql(`CREATE TABLE store.${name} (id INT PRIMARY KEY); INSERT INTO store.${name} VALUES (1)`);
    await source.sql(`CREATE TABLE shop.${name} (id INT PRIMARY KEY)`);
    await shows("query-status t", `\`${name}\` already had rows`);
    await dmctl("pause-task t");
    await dmctl("resume-task t");
    await shows("query-status t --why", `(blocking, 36156:store.${name})`);
    // The automatic comparison finds the row too, and a warning that comes during a repair stays.
    await shows("query-status t", `rows of \`store\`.\`${name}\` differ`);
    await expect.poll(() => dmctl("query-status t --why"), { timeout: 60_000 }).not.toContain("not compared yet");
  };
  await createOverRow("one");
  expect(await dmctl("validation repair t")).not.toContain("Cleared");
  expect(await dmctl("validation repair t --all-rows")).not.toContain("Cleared");
  expect(await status()).toMatch(/"synced": false.*36156/s);
  expect(await dmctl("cutover t --dry-run")).toMatch(/Warning 36156 \(blocking, 36156:store.one\).*`one` already had rows.*code=26175/s);
  expect(await repair(" --all-rows")).toContain("Cleared warning 36156: `store`.`one`");
  await createOverRow("two");
  expect(await dmctl("validation clear-warnings t")).toMatch(
    /^Cleared warning 36156: `store`.`two`.*\nCleared warning 36174: rows of `store`.`two`.*\nexit 0$/,
  );
  await expect.poll(status, { timeout: 60_000 }).not.toContain("36156");
  await source.sql("DROP TABLE shop.one, shop.two");
  await expect.poll(() => target.sql("SHOW TABLES FROM store"), { timeout: 60_000 }).toHaveLength(3);
  // The validator has found that row too.
  await expect.poll(() => dmctl("validation clear-error t --all").then(status), { timeout: 60_000 }).toContain('"synced": true');
});

test("a default that was just set on the new side is listed, and only once", async () => {
  const { target, dmctl, shows } = migration;
  const listed = async () => (await dmctl("cutover t --dry-run")).match(/Warning 26107 .*`tag`.*/g);
  await target.sql("ALTER TABLE store.tag ALTER name SET DEFAULT 'new'");
  expect(await listed()).toHaveLength(1);
  await dmctl("pause-task t");
  await dmctl("resume-task t");
  await shows("query-status t", "26107");
  expect(await listed()).toHaveLength(1);
  await target.sql("ALTER TABLE store.tag ALTER name DROP DEFAULT");
  expect(await dmctl("cutover t --dry-run"), "although the status may still show it").toContain("Verdict: ready");
  await expect.poll(() => dmctl("query-status t"), { timeout: 60_000 }).not.toContain("26107");
});

test("a difference that no log shows stops the cutover", async () => {
  const { target, dmctl, repair, readOnly } = migration;
  await target.sql("SET sql_log_bin = 0; UPDATE store.tag SET name = 'É'; SET sql_log_bin = 1");
  expect(await dmctl(`cutover t ${foundMeanwhile}`, "true")).toMatch(/name="é".*missing in the target.*Verdict: different.*exit 1/s);
  expect(await readOnly()).toEqual([false, false]);
  expect(await repair(" --all-rows")).toContain("Wrote 2 rows");
  await migration.shows("cutover t --dry-run", "Verdict: ready");
});

test.each([
  ["a row", "UPDATE store.item SET stock = 7 WHERE id = 2", "`item`", 1],
  ["a cascade", "DELETE FROM store.item WHERE id = 3; INSERT INTO store.item (id, name, stock) VALUES (3, 'c', 1)", "`tag`", 1],
  ["a statement", "TRUNCATE store.log", "`log`", 3],
])("damage after the full comparison is found: %s", async (_kind, sql, table, rows) => {
  const { source, target, dmctl, repair, shows } = migration;
  const cutover = dmctl(`cutover t --wait-read-only --reverse=false ${foundMeanwhile}`);
  await shows("cutover t --status", "Waiting for you");
  await target.sql(sql);
  await source.sql("SET GLOBAL read_only = ON");
  expect(await cutover).toMatch(new RegExp(`${table}.*Verdict: different`, "s"));
  await source.sql("SET GLOBAL read_only = OFF");
  expect(await repair(" --all-rows")).toContain(`Wrote ${rows} rows`);
});

test("a definition that changes after the full comparison undoes the cutover", async () => {
  const { source, target, dmctl, shows } = migration;
  await shows("query-status t", '"synced": true');
  const cutover = dmctl("cutover t --wait-read-only --reverse=false", "false");
  await shows("cutover t --status", "Waiting for you");
  await target.sql("CREATE INDEX late ON store.item (stock)");
  await source.sql("SET GLOBAL read_only = ON");
  expect(await cutover).toMatch(/Warning 26107 .*index late.*has not been switched.*code=26175/s);
  await source.sql("SET GLOBAL read_only = OFF");
  await target.sql("DROP INDEX late ON store.item");
});

test("a rehearsal names the prepared XA transactions that would fail the cutover", async () => {
  const { source, dmctl } = migration;
  await source.sql("XA START 'x'; INSERT shop.log VALUES (9, 'xa'); XA END 'x'; XA PREPARE 'x'");
  try {
    expect(await dmctl("cutover t --dry-run")).toMatch(/Warning 26172 \(note\): source \S+ has 1 prepared XA transactions/);
  } finally {
    await source.sql("XA ROLLBACK 'x'");
  }
});

// Only the applying thread is started, so nothing connects to the primary that is named.
test("a source that is a replica is cut over only by an operator who stops the writes", async () => {
  const { source, dmctl } = migration;
  await source.sql(`CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = ${source.port}; START REPLICA SQL_THREAD`);
  try {
    expect(await dmctl("cutover t --dry-run")).toMatch(/which is a replica.*exit 1/s);
    expect(await dmctl("cutover t --dry-run --wait-read-only")).toMatch(/is or was a replica.*Verdict: ready/s);
  } finally {
    await source.sql("STOP REPLICA; RESET REPLICA ALL");
  }
});

test("a failed hook leaves the source read-only until the cutover is aborted", async () => {
  const { dmctl, readOnly } = migration;
  expect(await dmctl("cutover t", "exit 3")).toContain("the hook failed with exit code 3");
  expect(await readOnly()).toEqual([true, false]);
  expect(await dmctl("resume-task t")).toContain("in the middle of a cutover");
  expect(await dmctl("query-status t --why")).toMatch(/Stopped, Sync\n.*blocked: task t is in the middle of a cutover.*may be read-only/s);
  expect(await dmctl("cutover t --abort")).toContain("Verdict: aborted");
  expect(await readOnly()).toEqual([false, false]);
});

test("a repeated cutover starts again if the application has gone on with the old side", async () => {
  const { source, target, dmctl, readOnly } = migration;
  await dmctl("cutover t", "false");
  await source.sql("SET GLOBAL read_only = OFF; INSERT INTO shop.log VALUES (0, 'meanwhile')");
  expect(await dmctl("cutover t", "false")).toMatch(/starting again.*tables are equal.*the hook failed/s);
  expect(await readOnly()).toEqual([true, false]);
  expect(await target.sql("SELECT n FROM store.log WHERE n = 0")).toHaveLength(1);
  expect(await dmctl("cutover t --abort")).toContain("Verdict: aborted");
});

test("over and back, neither direction repeats the other's changes", async () => {
  const { source, target, dmctl, readOnly, untilEqual } = migration;
  await source.sql("CREATE EVENT shop.daily ON SCHEDULE EVERY 1 DAY DO DO 0; CREATE VIEW shop.stocks AS SELECT id FROM shop.item");
  await source.sql("CREATE DATABASE kept; CREATE TABLE kept.audit (item INT, FOREIGN KEY (item) REFERENCES shop.item (id))");
  expect(await dmctl("cutover t --dry-run")).toMatch(/disable these events on the old side.*: daily.*\n.*foreign keys: `kept`.`audit`/);
  await target.sql("CREATE EVENT store.daily ON SCHEDULE EVERY 1 DAY DISABLE DO DO 0");
  await source.sql("DROP TABLE kept.audit; CREATE TABLE kept.spare (id INT PRIMARY KEY)");
  await source.sql("ALTER TABLE shop.item ALTER weight SET DEFAULT 16777215; BEGIN; INSERT INTO shop.item (id) VALUES (70); ROLLBACK");
  expect(await dmctl("cutover t --accept 26177:shop.stocks", `test "$PPID $CUTOVER_PORT" = "${process.pid} ${target.port}"`)).toContain(
    "Verdict: equal",
  );
  await target.sql("CREATE TABLE store.stocks (id INT); DROP TABLE store.stocks"); // as a dump restores a view
  await target.sql("INSERT INTO store.item (name) VALUES ('n')");
  expect(await target.sql("SELECT id, weight + 0e0 weight FROM store.item WHERE id > 69")).toEqual([{ id: "71", weight: "16777215" }]);
  await target.sql("INSERT INTO store.log VALUES (2, 'new'); ALTER TABLE store.item ADD size INT; UPDATE store.item SET size = id");
  expect(await dmctl("resume-task t")).toContain("would overwrite the side in use");
  expect((await migration.updateTask((text) => text.replace("[shop]", "[shop, kept]")))["msg"]).toMatch(/code=43113.*`kept`.`spare`/);
  expect(await dmctl("query-status t --why")).toMatch(/this direction rests\n.*`dmctl cutover t --back`/);
  expect(await dmctl("cutover t-back", "true")).toContain("is the way back of task t: use `cutover t --back`");
  await target.sql("CREATE DATABASE shop; CREATE TABLE shop.late (id INT PRIMARY KEY); CREATE TABLE store.stocks (id INT)");
  expect(await dmctl("cutover t --back --dry-run")).toMatch(
    /nor compares these tables: `store`.`stocks`\..*so move them yourself: shop\./s,
  );
  await target.sql("DROP TABLE store.stocks; DROP DATABASE shop");
  expect(await dmctl("cutover t --back", "true")).toMatch(new RegExp(`New side: ${source.host}:${source.port}.*Verdict: equal`, "s"));
  expect(await dmctl("query-status t-back --why")).toMatch(/this direction rests\n.*`dmctl cutover t`/);
  expect(await readOnly()).toEqual([false, true]);
  await source.sql("DROP VIEW shop.stocks; INSERT INTO shop.log VALUES (3, 'old'); UPDATE shop.item SET size = 9");
  await untilEqual();
  expect(await source.sql("SELECT n FROM shop.log WHERE n > 1 ORDER BY n")).toEqual([{ n: "2" }, { n: "3" }]);
});

test("the task file still updates a task that was cut back, and no table is added without its rows unasked", async () => {
  const { source, updateTask, untilEqual } = migration;
  expect(await updateTask()).toMatchObject({ result: true, sources: [{ result: true, msg: "" }] });
  await source.sql("CREATE DATABASE crm; CREATE TABLE crm.lead (id INT PRIMARY KEY); INSERT INTO shop.log VALUES (1, 'updated')");
  await untilEqual();
  const withCrm = (text: string) => text.replace("[shop]", "[shop, crm]");
  expect((await updateTask(withCrm))["msg"]).toMatch(/code=43113.*`crm`.`lead`/);
  expect(await updateTask(withCrm, { noHistory: true, dryRun: true })).toMatchObject({ result: true });
});

test("a task that was cut back copies the tables that a restart adds", async () => {
  const { source, target, dmctl, shows, startTask } = migration;
  await source.sql("CREATE DATABASE hr; CREATE TABLE hr.desk (id INT PRIMARY KEY); INSERT hr.desk VALUES (1)");
  await dmctl("stop-task t");
  // The return has left no record of the first copy.
  expect(await startTask((text) => text.replace("[shop]", "[shop, hr]"), { accept: ["26119"] })).toMatchObject({ result: true });
  await shows("query-status t", '"synced": true');
  expect(await target.sql("SELECT id FROM hr.desk")).toEqual([{ id: "1" }]);
});

test("an abort names the task that has been cut over from the same source meanwhile", async () => {
  const { source, dmctl, shows, startTask } = migration;
  await source.sql("CREATE DATABASE blog; CREATE TABLE blog.post (id INT PRIMARY KEY)");
  expect(await startTask((text) => text.replace("name: t,", "name: v,").replace("[shop]", "[blog]"))).toMatchObject({ result: true });
  await shows("query-status v", '"synced": true');
  expect(await dmctl("cutover t", "false")).toContain("the hook failed");
  expect(await dmctl("cutover v --reverse=false", "true")).toContain("Verdict: equal");
  expect(await dmctl("cutover t --abort")).toMatch(
    /Source s is writable again.\nWarning 26172 \(note\): source s is also the old side of task v\./,
  );
  await dmctl("stop-task v");
});

test("writes on either side during the hook are not lost silently", async () => {
  const { source, target, dmctl } = migration;
  expect(await dmctl("cutover t", "false")).toContain("the hook failed");
  await target.sql("INSERT INTO store.log VALUES (4, 'early')");
  expect(await dmctl("cutover t --abort")).toContain("has already been written");
  await source.sql("DELETE FROM shop.item WHERE id = 2");
  expect(await dmctl("cutover t", "true")).toMatch(/Verdict: different.*code=43111.*`item`.*exit 1/s);
});

test("another task's cutover names a way back for the same database, a source that has left, and a --reverse that comes too late", async () => {
  const { source, target, dmctl, shows, startTask } = migration;
  const secondTask = (text: string) =>
    text.replace("name: t,", "name: u,").replace("[shop]", "[crm]").replace("pattern: shop", "pattern: crm");
  await dmctl("pause-task t-back");
  await source.sql("INSERT INTO crm.lead VALUES (1)");
  expect(await startTask(secondTask, { accept: ["26170"] })).toMatchObject({ result: true });
  await shows("query-status u", '"synced": true');
  await target.sql(
    "INSERT dm_meta.u_syncer_checkpoint (id, cp_schema, cp_table, table_info, is_global) VALUES ('gone', '', '', 'null', 1)",
  );
  await target.sql(
    "CREATE TEMPORARY TABLE dm_meta.half SELECT * FROM dm_meta.u_copy_table; UPDATE dm_meta.half SET id = 'half'; INSERT dm_meta.u_copy_table SELECT * FROM dm_meta.half",
  );
  expect(await dmctl("cutover u --dry-run")).toMatch(
    /source gone has left the task.*source half has left.*create no tables in store while task t-back runs.*code=26175/s,
  );
  expect(await dmctl("cutover u --reverse=false --accept 26174", "true")).toContain("Verdict: equal");
  expect(await dmctl("cutover u --reverse", "true")).toContain("--reverse is ignored");
});

test("after its way back has run, a task is not started by an import, and by hand only if that is accepted", async () => {
  const { dmctl, shows, startTask } = migration;
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-export-`);
  await dmctl(`config export -p ${folder.path}`);
  for (const name of await readdir(`${folder.path}/tasks`)) if (name !== "t.yaml") await rm(`${folder.path}/tasks/${name}`);
  const file = `${folder.path}/tasks/t.yaml`;
  const unchecked = (await readFile(file, "utf8")).replace("ignore-checking-items: []", "ignore-checking-items: [all]");
  expect(unchecked).toContain("[all]");
  await writeFile(file, unchecked);
  for (const task of ["t", "t-back"]) await dmctl(`stop-task ${task}`);
  expect(await dmctl(`config import -p ${folder.path}`)).toContain("not started: a cutover");
  expect(await startTask((text) => text)).toMatchObject({ result: false, checkResult: expect.stringContaining("[code=36194:") });
  expect(await startTask((text) => text, { accept: ["36194", "26119", "26170"] })).toMatchObject({ result: true });
  await shows("query-status t", "36194");
});
