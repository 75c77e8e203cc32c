import { expect, test } from "vitest";
import { omittedBy, updatesDirectly } from "./omitted-columns.ts";

test.each([
  ["REPLACE INTO t (id) VALUES (1)", "defaults"],
  ["/* it's */ replace low_priority`d` . `T` set id = 1", "defaults"],
  ["-- note\nSET STATEMENT sql_mode = ' FOR x' FOR REPLACE t SELECT 1", "defaults"],
  ["LOAD DATA INFILE 'a#b' REPLACE INTO TABLE d.t (id)", "defaults"],
  ["ANALYZE FORMAT = JSON REPLACE t VALUES (1)", "defaults"],
  ["CREATE OR REPLACE TABLE t (id INT PRIMARY KEY) REPLACE SELECT 1 id", "defaults"],
  ["LOAD DATA INFILE 'REPLACE INTO TABLE t' INTO TABLE other", "unchanged"],
  ["REPLACE INTO other.t VALUES (1)", "unchanged"],
  ["REPLACE INTO t2 SELECT * FROM t", "unchanged"],
  ["UPDATE t SET a = REPLACE(a, 'x', 'y')", "unchanged"],
  [null, "unknown"],
])("%s leaves the omitted columns of d.t: %s", (statement, omitted) => {
  expect(omittedBy(statement, { schema: "d", table: "t" })).toBe(omitted);
});

test.each([
  ["UPDATE other JOIN d.`t` USING (id) SET a = 1", true],
  ["/* t */ INSERT IGNORE INTO d . t(id) VALUES (1) ON DUPLICATE KEY UPDATE a = 1", true],
  ["ANALYZE UPDATE LOW_PRIORITY IGNORE t AS x SET a = 1", true],
  ["UPDATE other STRAIGHT_JOIN (t, third) SET a = 1", true],
  ["UPDATE other, d.t SET a = 1", true],
  ["UPDATE other SET t = 1", false],
  ["UPDATE other t SET a = 1", false],
  ["UPDATE t.other JOIN third ON t = 1 SET a = 1", false],
  ["INSERT other (t) VALUES (1)", false],
  ["REPLACE INTO view_of_t VALUES (1)", false],
  ["SELECT `d`.`f`()", false],
])("%s updates t directly: %s", (statement, isDirect) => {
  expect(updatesDirectly(statement, "t")).toBe(isDirect);
});
