/** Cutovers of a task with a table that is meant to differ, and so is not compared. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { startMigration } from "./testing/migration.ts";

const filter = "filters: {f: {schema-pattern: shop, table-pattern: log, events: [insert], action: Ignore}}, routes:";
const withFilter = (task: string) => task.replace("routes:", filter).replace("route-rules:", "filter-rules: [f], route-rules:");

test("an abort names them if the new side has no binlog to show their writes", async () => {
  const settings = [{}, { "skip-log-bin": "" }];
  await using migration = await startMigration((world) => startMariadb(world, { settings: settings.shift() ?? {} }));
  const { dmctl, updateTask } = migration;
  expect(await updateTask(withFilter)).toMatchObject({ result: true });
  expect(await dmctl("cutover t --allow-skipped --reverse=false", "false")).toContain("the hook failed");
  expect(await dmctl("cutover t --abort")).toMatch(/\(note\): .* has written `store`.`log` there.*Verdict: aborted/s);
});

test("the way back needs their columns on the old side, and leaves the rows there that the filter left out", async () => {
  await using migration = await startMigration();
  const { source, target, dmctl, updateTask } = migration;
  expect(await updateTask(withFilter)).toMatchObject({ result: true });
  await source.sql("INSERT shop.log VALUES (2, 'only here')");
  await target.sql("ALTER TABLE store.log ADD extra INT");
  expect(await dmctl("cutover t --allow-skipped --dry-run")).toMatch(/code=43106.*`log` has columns that the source lacks/);
  await target.sql("ALTER TABLE store.log DROP extra");
  expect(await dmctl("cutover t --allow-skipped", "true")).toMatch(/only the old side has, in `store`.`log`.*Verdict: equal/s);

  const { cfg } = JSON.parse((await dmctl("config task t-back")).replace(/exit 0\s*$/, "")) as { readonly cfg: string };
  const file = cfg.replaceAll("******", source.password);
  expect(await updateTask(() => file.replace("worker-count: 16", "worker-count: 8"))).toMatchObject({ result: true });
  await target.sql("INSERT store.log VALUES (3, 'new')");
  const expectNoRepair = async () =>
    expect(await dmctl("validation repair t-back --all-rows")).toMatch(/`log` was not compared.*\nNo rows to repair/);
  await expectNoRepair();

  await dmctl("pause-task t-back");
  expect(await updateTask(() => file, { inPlace: false })).toMatchObject({ result: true, sources: [{ result: true }] });
  await dmctl("resume-task t-back");
  await expectNoRepair();

  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-export-`);
  await dmctl(`config export -p ${folder.path}`);
  await dmctl("stop-task t-back");
  expect(await dmctl(`config import -p ${folder.path}`)).toMatch(/not changed: a cutover.*exit 0/s);
  await expectNoRepair();
  expect(await dmctl("cutover t --back --allow-skipped", "true")).toContain("Verdict: equal");
  expect(await source.sql("SELECT note FROM shop.log WHERE n > 1 ORDER BY n")).toEqual([{ note: "only here" }, { note: "new" }]);
});

test("rows that an ignored TRUNCATE has kept survive a repair, and pass a cutover only on request", async () => {
  await using migration = await startMigration();
  const { source, target, dmctl, updateTask, repair } = migration;
  expect(await updateTask((task) => withFilter(task).replace("[insert]", "[truncate table]"))).toMatchObject({ result: true });
  const rows = await target.sql("SELECT * FROM store.log");
  await source.sql("TRUNCATE shop.log");
  expect(await dmctl("cutover t --dry-run --allow-skipped")).toMatch(/`log` has extra rows.*add --allow-extra.*code=43104/s);
  expect(await dmctl("validation repair t --all-rows")).toMatch(/`log` has extra rows.*--delete-extra.\nNo rows to repair/);
  expect(await dmctl("cutover t --dry-run --allow-extra")).toMatch(/\(note\): `store`.`log` has extra rows.*Verdict: ready/s);
  expect(await target.sql("SELECT * FROM store.log")).toEqual(rows);
  expect(await repair(" --all-rows --delete-extra")).toContain("Wrote");
  expect(await dmctl("cutover t --dry-run")).toContain("Verdict: ready");
});

test("a table whose extra rows a cutover has accepted does not keep it from returning, and is still protected afterwards", async () => {
  await using migration = await startMigration();
  const { source, dmctl, updateTask } = migration;
  expect(await updateTask((task) => withFilter(task).replace("[insert]", "[truncate table]"))).toMatchObject({ result: true });
  await source.sql("TRUNCATE shop.log");
  expect(await dmctl("cutover t --allow-extra", "true")).toContain("Verdict: equal");
  expect(await dmctl("cutover t --back --allow-skipped", "true")).toMatch(/`log` is not compared.*Verdict: equal/s);
  expect(await source.sql("SELECT * FROM shop.log")).toEqual([]);

  expect(await updateTask()).toMatchObject({ result: true });
  expect(await dmctl("validation repair t --all-rows")).toMatch(/`log` has extra rows.*--delete-extra.\nNo rows to repair/);
});
