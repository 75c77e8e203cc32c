/** Numbers that MariaDB takes from a sequence for a default, and does not log because the table is a parent. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Migration, startMigration } from "./testing/migration.ts";

let migration: Migration;
beforeAll(async () => {
  migration = await startMigration();
  await migration.source.sql(`USE shop; CREATE SEQUENCE s NOCACHE; CREATE SEQUENCE cached;
    CREATE TABLE sale (id INT PRIMARY KEY DEFAULT NEXTVAL(s), n INT UNIQUE DEFAULT NEXTVAL(cached), up INT,
      FOREIGN KEY (up) REFERENCES sale (id))`);
  await migration.shows("cutover t --dry-run", "Verdict: ready");
});
afterAll(() => migration[Symbol.asyncDispose]());

const sell = "INSERT shop.sale (up) VALUES (NULL)";

test("a repair sets back a sequence that is ahead in the target", async () => {
  const { target, dmctl, repair } = migration;
  await target.sql("DO SETVAL(store.s, 500)");
  expect(await dmctl("cutover t --dry-run")).toMatch(/`store`.`s`.*Verdict: different/s);
  expect(await repair(" --all-rows")).toMatch(/Wrote.*exit 0/s);
  expect(await target.sql("SELECT next_not_cached_value n FROM store.s")).toEqual([{ n: "1" }]);
});

test("a filter for updates leaves a sequence in the comparison", async () => {
  const { dmctl, updateTask } = migration;
  const filter = "filters: {f: {schema-pattern: shop, table-pattern: s, events: [update], action: Ignore}}, routes:";
  const withFilter = (task: string) => task.replace("routes:", filter).replace("route-rules:", "filter-rules: [f], route-rules:");
  expect(await updateTask(withFilter)).toMatchObject({ result: true });
  expect(await dmctl("cutover t --dry-run")).toContain("Verdict: ready");
});

test("the new side continues after the numbers that were taken up to the switch, and so does the old one on return", async () => {
  const { source, target, dmctl, shows } = migration;
  // A trial on the new side caches the numbers that the old side takes next.
  await target.sql("DO NEXTVAL(store.cached)");
  await source.sql(sell);
  const cutover = dmctl("cutover t --wait-read-only", "true");
  const waiting = shows("cutover t --status", "Waiting for you").then(() => true);
  while (!(await Promise.race([waiting, source.sql(sell).then(() => false)])));
  await source.sql(`${sell}; SET GLOBAL read_only = ON`);
  expect(await cutover).toContain("Verdict: equal");
  await target.sql(sell.replace("shop", "store"));
  expect(await dmctl("cutover t --back", "true")).toContain("Verdict: equal");
  await source.sql(`SET GLOBAL read_only = OFF; ${sell}`);
  expect(await source.sql("SELECT MAX(id) - COUNT(*) gaps FROM shop.sale")).toEqual([{ gaps: "0" }]);
});
