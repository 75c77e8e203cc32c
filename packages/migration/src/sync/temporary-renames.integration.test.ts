import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { check } from "./testing/history.ts";
import { world } from "./testing/running-unit.ts";

test.each([
  "RENAME TABLE w TO w2, t TO w; CREATE VIEW t AS SELECT * FROM w; INSERT t VALUES (2)",
  "DROP VIEW w; RENAME TABLE t TO w; CREATE VIEW t AS SELECT * FROM w",
  "DROP VIEW w; RENAME TABLE t TO w; CREATE OR REPLACE VIEW d.t AS SELECT * FROM w",
])("a table whose name a view takes for a while was no temporary one: %s", async (swap) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await check(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1); CREATE VIEW w AS SELECT 1",
    logged: `${swap}; CREATE TABLE n SELECT 3 id; RENAME TABLE t TO view, n TO t; DROP TABLE w`,
  });
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "t" }]);
});
