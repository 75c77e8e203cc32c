import { createSchemaTracker, parseCreateTable, parseStatement } from "@skein/mysql";
import { expect, test } from "vitest";
import { mayLoseRows, type ToolChange, toolDifferences, unloggedDrift } from "./tool-difference.ts";

function change(columns: string, clauses: string, isGhost = false): ToolChange {
  const flavor = "mariadb";
  const partitions = "PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (5), PARTITION q VALUES LESS THAN (9))";
  const before = parseCreateTable(`CREATE TABLE t (id INT, ${columns}) CHARSET utf8mb4 ${partitions}`, { flavor, schema: "d" });
  const alter = parseStatement(`ALTER TABLE d.t ${clauses}`, { flavor });
  const tracker = createSchemaTracker({ flavor });
  tracker.setTable(before);
  tracker.apply(alter);
  return { before, after: tracker.table("d", "t") ?? before, changes: alter.kind === "alterTable" ? alter.changes : [], isGhost };
}

const doubtedRows = (given: ToolChange) => toolDifferences(given).map(({ rows }) => rows?.condition ?? "all");

test.each([
  ["a INT", "ADD b INT NOT NULL, ADD c TEXT DEFAULT 'now()', ADD d TIMESTAMP NULL, ADD e DATETIME DEFAULT '2020-01-01', ADD KEY (a)"],
  ["a INT", "ADD g INT AS (a + 1) STORED, ALTER a SET DEFAULT 1, ENGINE = InnoDB"],
  ["a INT", "DROP a"],
  ["a INT NOT NULL", "CHANGE a a BIGINT UNSIGNED FIRST"],
  ["a DECIMAL(5,2), b DATETIME", "MODIFY a DECIMAL(9,3), MODIFY b DATETIME(6)"],
  ["a VARCHAR(5), b TEXT CHARSET utf8mb3", "MODIFY a TEXT, MODIFY b TEXT"],
  ["a VARCHAR(5) CHARSET latin1, b TEXT CHARSET latin1", "CONVERT TO CHARSET utf8mb4"],
  ["a ENUM('x')", "MODIFY a ENUM('x', 'y')"],
])("(%s) %s gives the same rows", (columns, clauses) => {
  expect(doubtedRows(change(columns, clauses))).toEqual([]);
  expect(mayLoseRows(change(columns, clauses))).toBe(false);
  expect(unloggedDrift(change(columns, clauses))).toBeNull();
});

test.each([
  ["a INT", "ADD b DATETIME ON UPDATE NOW()", "all"],
  ["a INT", "ADD b TIMESTAMP NULL DEFAULT '2020-01-01'", "all"],
  ["a INT", "ADD b INT DEFAULT (a + 1)", "all"],
  ["a INT", "ADD b JSON NOT NULL", "all"],
  ["a INT", "MODIFY a INT AUTO_INCREMENT UNIQUE", "all"],
  ["a INT", "CHANGE a b INT", "all"],
  ["a INT, b INT", "DROP b, RENAME COLUMN a TO b", "all"],
  ["a INT", "DROP PARTITION p", "all"],
  ["a INT", "TRUNCATE PARTITION p", "all"],
  ["a DATETIME", "MODIFY a TIMESTAMP NULL", "`a` IS NOT NULL"],
  ["a FLOAT", "MODIFY a VARCHAR(30)", "`a` IS NOT NULL"],
  ["a INT", "MODIFY a ENUM('2', '1')", "`a` IS NOT NULL"],
  ["a ENUM('x', 'y')", "MODIFY a ENUM('y', 'x')", "`a` IS NOT NULL"],
  ["a ENUM('é') CHARSET latin1", "CONVERT TO CHARSET utf8mb4", "`a` IS NOT NULL"],
  ["a TEXT", "CONVERT TO CHARSET latin1", "`a` IS NOT NULL"],
  ["a INT", "MODIFY a INT NOT NULL", "`a` IS NULL"],
  ["a INT AUTO_INCREMENT UNIQUE", "FORCE", "`a` = 0"],
])("(%s) %s leaves in doubt: %s", (columns, clauses, rows) => {
  expect(doubtedRows(change(columns, clauses))).toEqual([rows]);
});

test("gh-ost may not convert text as a server does, or understand that a column is dropped", () => {
  expect(doubtedRows(change("a TEXT CHARSET latin1", "CONVERT TO CHARSET utf8mb4", true))).toEqual(["`a` IS NOT NULL"]);
  expect(toolDifferences(change("a INT", "DROP a, ADD a INT", true))).toEqual([{ problem: expect.stringContaining("may have kept") }]);
});

test.each([
  ["a INT", "ADD UNIQUE (a)"],
  ["a INT", "MODIFY a INT UNIQUE"],
  ["a INT, b INT, g INT AS (a) STORED UNIQUE", "MODIFY g INT AS (b) STORED"],
  ["a INT, b INT, UNIQUE (a, b)", "DROP b"],
  ["a INT", "ADD CHECK (a > 0)"],
  ["a INT", "ADD FOREIGN KEY (a) REFERENCES p (id)"],
  ["a LONGTEXT", "MODIFY a JSON"],
  ["a CHAR(5) COLLATE utf8mb4_bin UNIQUE", "CONVERT TO CHARSET utf8mb4 COLLATE utf8mb4_general_ci"],
])("(%s) %s may lose rows", (columns, clauses) => {
  expect(mayLoseRows(change(columns, clauses))).toBe(true);
});

test("a rollback during the run parts tables of which only one has transactions", () => {
  const { before, after, ...rest } = change("a INT", "ENGINE = MyISAM");
  expect(unloggedDrift({ ...rest, before, after })).toContain("rollback");
  expect(unloggedDrift({ ...rest, before: after, after: before })).toContain("rollback");
  expect(unloggedDrift({ ...rest, before: after, after: { ...after, engine: "Aria" } })).toBeNull();
});
