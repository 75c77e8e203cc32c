import { expect, test } from "vitest";
import { qualifyTables } from "./qualify-tables.ts";

// § marks where the database belongs.
test.each([
  "SELECT 'ä', t.*, (SELECT 1 FROM §`ü`) FROM §t JOIN other.u, (§v, §w x) FOR UPDATE OF t",
  "SELECT 1 FROM DUAL WHERE 1 BETWEEN (TABLE §t) AND 2 UNION TABLE §u",
  "WITH a AS (SELECT 1 FROM §a, §b), b AS (SELECT 1 FROM A) SELECT (SELECT 1 FROM b) FROM a, §c",
  "SELECT 1 FROM (WITH RECURSIVE a AS (SELECT 1 UNION SELECT 1 FROM a) SELECT 1 FROM a) d, §a",
])("%s", (marked) => {
  expect(qualifyTables(marked.replaceAll("§", ""), "dö")).toBe(marked.replaceAll("§", "`dö`."));
});
