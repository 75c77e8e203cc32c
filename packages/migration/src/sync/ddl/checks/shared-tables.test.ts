import { outlineStatement } from "@skein/mysql";
import { expect, test } from "vitest";
import { removalOf } from "./shared-tables.ts";

test.each([
  ["ALTER TABLE t DROP PARTITION p0", "empty"],
  ["ALTER TABLE t DROP /* January */ PARTITION p0", "empty"],
  ["alter table t truncate -- January\n partition all", "empty"],
  ["ALTER TABLE t DROP /*!50100 PARTITION p0 */", "empty"],
  ["SET STATEMENT lock_wait_timeout = 5 FOR ALTER TABLE t TRUNCATE/**/PARTITION p0", "empty"],
  ["ALTER TABLE t ADD c INT COMMENT 'until we drop partition p0'", null],
  ["ALTER TABLE t ADD `drop partition p0` INT /* truncate partition p0 */", null],
  ["ALTER TABLE truncate PARTITION BY HASH (id)", null],
  ["ALTER TABLE t DROP truncate PARTITION BY HASH (id)", null],
])("%j removes rows: %s", (sql, removal) => {
  const outline = outlineStatement(sql, { flavor: "mariadb" });
  expect(outline && removalOf(outline)).toBe(removal);
});
