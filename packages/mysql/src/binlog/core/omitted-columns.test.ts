import { expect, test } from "vitest";
import { omittedBy } from "./omitted-columns.ts";

test.each([
  ["REPLACE INTO t (id) VALUES (1)", "defaults"],
  ["/* it's */ replace low_priority`d` . `T` set id = 1", "defaults"],
  ["-- note\nSET STATEMENT sql_mode = ' FOR x' FOR REPLACE t SELECT 1", "defaults"],
  ["LOAD DATA INFILE 'a#b' REPLACE INTO TABLE d.t (id)", "defaults"],
  ["LOAD DATA INFILE 'REPLACE INTO TABLE t' INTO TABLE other", "unchanged"],
  ["REPLACE INTO other.t VALUES (1)", "unchanged"],
  ["REPLACE INTO t2 SELECT * FROM t", "unchanged"],
  ["UPDATE t SET a = REPLACE(a, 'x', 'y')", "unchanged"],
  [null, "unknown"],
])("%s leaves the omitted columns of d.t: %s", (statement, omitted) => {
  expect(omittedBy(statement, { schema: "d", table: "t" })).toBe(omitted);
});
