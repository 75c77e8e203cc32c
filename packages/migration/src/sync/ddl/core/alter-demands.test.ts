import { expect, test } from "vitest";
import { withoutDemands } from "./alter-demands.ts";

test.each([
  ["ALTER TABLE t MODIFY a BIGINT, ALGORITHM=INSTANT, lock = none", "ALTER TABLE t MODIFY a BIGINT, ALGORITHM=DEFAULT, lock = DEFAULT"],
  ["ALTER ONLINE IGNORE TABLE t ALGORITHM `nocopy`, FORCE;", "ALTER  IGNORE TABLE t ALGORITHM DEFAULT, FORCE;"],
  ["CREATE INDEX k ON t (a) ALGORITHM INPLACE LOCK SHARED", "CREATE INDEX k ON t (a) ALGORITHM DEFAULT LOCK DEFAULT"],
  ["ALTER TABLE t ALGORITHM=INPLACE PARTITION BY KEY ALGORITHM=2 (a)", "ALTER TABLE t ALGORITHM=DEFAULT PARTITION BY KEY ALGORITHM=2 (a)"],
  [
    "SET STATEMENT a=1 FOR SET STATEMENT alter_algorithm=NOCOPY FOR ALTER TABLE t FORCE",
    "SET STATEMENT a=1 FOR SET STATEMENT alter_algorithm=DEFAULT FOR ALTER TABLE t FORCE",
  ],
  ["SET STATEMENT alter_algorithm='instant' FOR ALTER TABLE t FORCE", "SET STATEMENT alter_algorithm=DEFAULT FOR ALTER TABLE t FORCE"],
])("%s may run in any way", (sql, expected) => {
  expect(withoutDemands(sql, { flavor: "mariadb" })).toBe(expected);
});

test.each([
  "ALTER TABLE t DROP PARTITION p, ALGORITHM=COPY, LOCK=EXCLUSIVE",
  "ALTER TABLE t CHANGE algorithm instant INT COMMENT 'LOCK=NONE'",
  "ALTER TABLE t ADD b INT AS (IF(algorithm = inplace, 1, 2)), ALTER online SET DEFAULT 1",
  "SET STATEMENT alter_algorithm=COPY FOR ALTER TABLE t ADD CHECK (alter_algorithm = 'INSTANT')",
  "ALTER TABLE online ADD `lock` INT",
])("%s stays as it is", (sql) => {
  expect(withoutDemands(sql, { flavor: "mariadb" })).toBe(sql);
});
