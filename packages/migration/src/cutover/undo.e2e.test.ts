import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { startMigration } from "./testing/migration.ts";

test("an abort names the filtered tables, whose writes a new side without a binlog cannot show", async () => {
  const settings = [{}, { "skip-log-bin": "" }];
  await using migration = await startMigration((world) => startMariadb(world, { settings: settings.shift() ?? {} }));
  const { dmctl, updateTask } = migration;
  const filter = "filters: {f: {schema-pattern: shop, table-pattern: log, events: [delete], action: Ignore}}, routes:";
  const filtered = (text: string) => text.replace("routes:", filter).replace("route-rules:", "filter-rules: [f], route-rules:");
  expect(await updateTask(filtered)).toMatchObject({ result: true });
  expect(await dmctl("cutover t --allow-skipped --reverse=false", "false")).toContain("the hook failed");
  expect(await dmctl("cutover t --abort")).toMatch(/Warning: .* has written `store`.`log` there.*Verdict: aborted/s);
});
