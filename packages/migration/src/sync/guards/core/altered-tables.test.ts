import { type AlterTable, createSchemaTracker, parseCreateTable, parseStatement } from "@skein/mysql";
import { expect, test } from "vitest";
import { type AlteredTable, ComparisonQueue, rebuildsTable, tookLong } from "./altered-tables.ts";

function rebuilds(clauses: string, engine = "InnoDB", keys = ""): boolean {
  const flavor = "mysql";
  const columns = "id INT PRIMARY KEY, v VARCHAR(10), e ENUM('a', 'b')";
  const before = parseCreateTable(`CREATE TABLE t (${columns}${keys}) ENGINE ${engine} CHARSET utf8mb4 COLLATE utf8mb4_bin`, {
    flavor,
    schema: "d",
  });
  const alter = parseStatement(`ALTER TABLE d.t ${clauses}`, { flavor }) as AlterTable;
  const tracker = createSchemaTracker({ flavor });
  tracker.setTable(before);
  tracker.apply(alter);
  return rebuildsTable(alter, before, tracker.table("d", "t") ?? before);
}

test.each([
  "MODIFY id BIGINT",
  "CHANGE v w VARCHAR(300)",
  "MODIFY v VARCHAR(10) NOT NULL",
  "MODIFY e ENUM('b', 'a')",
  "ADD n DATETIME DEFAULT NOW()",
  "ADD g INT AS (id + 1) STORED",
  "ADD KEY (v), ALGORITHM = COPY",
  "DROP PRIMARY KEY",
  "CONVERT TO CHARSET latin1",
  "ENGINE = InnoDB",
  "FORCE",
  "PARTITION BY HASH (id)",
])("%s may copy the table", (clauses) => expect(rebuilds(clauses)).toBe(true));

test.each([
  "ADD n INT NOT NULL DEFAULT 1, ADD m TEXT, ADD g INT AS (id + 1)",
  "MODIFY v VARCHAR(10) DEFAULT 'x' COMMENT 'y'",
  "CHANGE v w VARCHAR(10)",
  "MODIFY e ENUM('a', 'b', 'c')",
  "DROP v, ADD UNIQUE (e), COMMENT 'x'",
])("%s does not", (clauses) => expect(rebuilds(clauses)).toBe(false));

test("MyISAM copies a table for a column or an index, but not for a default", () => {
  expect(["ADD n INT", "ADD KEY (v)", "ALTER v SET DEFAULT 'x'"].map((clauses) => rebuilds(clauses, "MyISAM"))).toEqual([
    true,
    true,
    false,
  ]);
});

test("a full-text index makes InnoDB copy a table for a new column", () => {
  expect(rebuilds("ADD n INT", "InnoDB", ", FULLTEXT (v)")).toBe(true);
});

const place = (name: string) => ({ schema: "d", name });

test("a rebuilt table stays so under another name, and its earlier mark is out of date", () => {
  let kept: readonly AlteredTable[] = [];
  const altered = new ComparisonQueue([{ ...place("t"), isRebuilt: true }], (tables) => (kept = tables));
  const earlier = altered.all;
  altered.add([place("t"), place("u")], false);
  expect(earlier.map((table) => altered.isCurrent(table))).toEqual([false]);
  altered.remove([place("t")]);
  expect(kept).toEqual([{ ...place("u"), isRebuilt: true }]);
});

test("a checkpoint holds a thousand tables, and the worker all", () => {
  let kept: readonly AlteredTable[] = [];
  const altered = new ComparisonQueue([], (tables) => (kept = tables));
  altered.add(
    Array.from({ length: 1001 }, (_, at) => place(`t${at}`)),
    false,
  );
  expect([kept.length, altered.size]).toEqual([1000, 1001]);
});

test.each([
  ["ADD x INT", 1, false],
  ["ADD x INT", 2, true],
  ["DROP PARTITION p", 60, false],
])("ALTER TABLE t %s that took %i s may have copied the table: %s", (clause, executionSeconds, expected) => {
  expect(tookLong({ executionSeconds }, parseStatement(`ALTER TABLE t ${clause}`, { flavor: "mysql" }))).toBe(expected);
});
