import { parseStatements, withDefaultSchema } from "@skein/mysql";
import { expect, test } from "vitest";
import { fateOf } from "./table-fate.ts";

test.each([
  ["RENAME TABLE t TO old, u TO t; DROP TABLE t", "s.old", 0],
  ["ALTER TABLE t ADD a INT, RENAME other.u; CREATE INDEX k ON other.u (a); ALTER TABLE t ADD b INT", "other.u", 2],
  ["RENAME TABLE t TO u; DROP TABLE u", undefined, undefined],
  ["CREATE OR REPLACE TABLE t (a INT)", undefined, undefined],
  ["DROP DATABASE s", undefined, undefined],
])("after %s, the table is %s", (sql, name, alterCount) => {
  const later = parseStatements(sql, { flavor: "mariadb" }).map((statement) => withDefaultSchema(statement, "s"));
  const fate = fateOf({ schema: "s", name: "t" }, later);
  expect(fate === null ? undefined : `${fate.place.schema}.${fate.place.name}`).toBe(name);
  expect(fate?.alters.length).toBe(alterCount);
});
