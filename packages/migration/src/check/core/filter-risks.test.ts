import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { createFilterRisks } from "./filter-risks.ts";

/** `ignored` has items such as `c: delete`; the event `some` stands for a row filter on deletes. */
function risks(definition: string, ignored: readonly string[], logsCascades = false, deleteValueExpr = "id > 1"): string[] {
  const rules = ignored.map((item) => item.split(": ") as [string, string]);
  const filters = rules
    .filter(([, event]) => event !== "some")
    .map(([tablePattern, event]) => ({ schemaPattern: "d", tablePattern, events: [event], sqlPatterns: [], action: "Ignore" as const }));
  const unused = { insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
  const expressionFilters = rules
    .filter(([, event]) => event === "some")
    .map(([table]) => ({ name: table, schema: "d", table, deleteValueExpr, ...unused }));
  const table = parseCreateTable(`CREATE TABLE c ${definition}`, { flavor: "mysql", schema: "d" });
  return createFilterRisks({ filters, expressionFilters, caseSensitive: false }, () => true)(table, null, logsCascades).map(
    ({ detail }) => detail,
  );
}

test.each([
  ["CASCADE", [], 0, 0],
  ["CASCADE", ["c: delete"], 1, 0],
  ["CASCADE", ["c: some"], 1, 0],
  ["CASCADE", ["p: delete"], 0, 1],
  ["CASCADE", ["p: some"], 0, 1],
  ["CASCADE", ["p: insert"], 1, 0],
  ["CASCADE", ["*: insert"], 0, 0],
  ["CASCADE", ["*: delete"], 0, 0],
  ["CASCADE", ["c: update"], 1, 0],
  ["SET NULL", ["c: update"], 1, 0],
  ["SET NULL", ["*: delete"], 0, 1],
  ["RESTRICT", ["c: all"], 0, 0],
])("ON DELETE %s with the filters %j: %i warnings, and %i if the source logs cascades", (action, ignored, unlogged, logged) => {
  const child = `(n int AUTO_INCREMENT PRIMARY KEY, id int, FOREIGN KEY (id) REFERENCES p (id) ON DELETE ${action})`;
  expect([risks(child, ignored).length, risks(child, ignored, true).length]).toEqual([unlogged, logged]);
});

test("a row without a key is not found after a filtered update", () => {
  expect(risks("(id int UNIQUE)", ["c: update"])).toEqual([expect.stringContaining("it has no key")]);
  expect(risks("(id int)", ["c: update", "c: delete"])).toEqual([]);
  expect(risks("(id int NOT NULL UNIQUE)", ["c: update"])).toEqual([expect.stringContaining("update of its key")]);
  expect(risks("(id int AUTO_INCREMENT PRIMARY KEY)", ["c: update"])).toEqual([]);
  expect(risks("(id int) PARTITION BY HASH (id)", ["c: update", "c: delete"])).toEqual([expect.stringContaining("former partition")]);
});

test("a kept row is in the way of a new one with its unique value", () => {
  expect(risks("(id int PRIMARY KEY, mail int UNIQUE)", ["c: delete"])).toEqual([expect.stringContaining("a unique value")]);
  expect(risks("(id int PRIMARY KEY, mail int UNIQUE)", ["c: all dml"])).toEqual([]);
  expect(risks("(code int PRIMARY KEY)", ["c: delete"])).toEqual([expect.stringContaining("a unique value")]);
  expect(risks("(id int AUTO_INCREMENT PRIMARY KEY, mail int)", ["c: delete"])).toEqual([]);
});

test("so is a row whose update was filtered", () => {
  expect(risks("(id int AUTO_INCREMENT PRIMARY KEY, mail int UNIQUE)", ["c: update"])).toEqual([expect.stringContaining("a unique value")]);
});

test("a filtered row without a key can be taken for its twin", () => {
  const rule = {
    name: "f",
    schema: "d",
    table: "c",
    insertValueExpr: "v = 1",
    updateOldValueExpr: "",
    updateNewValueExpr: "",
    deleteValueExpr: "",
  };
  const judge = createFilterRisks({ filters: [], expressionFilters: [rule], caseSensitive: false }, () => true);
  const found = (columns: string) => judge(parseCreateTable(`CREATE TABLE c (${columns})`, { flavor: "mysql", schema: "d" }), null, false);
  expect([found("v int"), found("v int PRIMARY KEY")]).toMatchObject([[{ detail: expect.stringContaining("the same values") }], []]);
});

test("a replaced row vanishes if only inserts are filtered", () => {
  expect(risks("(id int PRIMARY KEY, mail int UNIQUE)", ["c: insert"])).toEqual([expect.stringContaining("a REPLACE")]);
  expect(risks("(id int PRIMARY KEY, mail int)", ["c: insert"])).toEqual([]);
});

test("a row filter finds accented text that the source does not", () => {
  const table = "(id int AUTO_INCREMENT PRIMARY KEY, location text)";
  expect(risks(table, ["c: some"], false, "instr (location, 'E') > 0")).toEqual([expect.stringContaining("ignores accents")]);
  expect(risks(table, ["c: some"], false, "location LIKE '%E%'")).toEqual([]);
});

test.each([
  ["IF(e IS NULL, 0, e) = 2", ["ENUM column e"]],
  ["(e, id) IN (('new', 1), (2, 2))", ["ENUM column e"]],
  ["e BETWEEN 1 AND 'z'", ["ENUM column e"]],
  ["y = '0' OR s = e", ["YEAR column y", "SET column s", "ENUM column e"]],
  ["blank >= 2", ["ENUM column blank differently than the source; its member ''"]],
  ["FIND_IN_SET('büro', s)", ["SET column s"]],
  ["FIND_IN_SET('b', s)", ["SET column s"]],
  ["FIND_IN_SET('BÜRO', s)", []],
  ["YEAR(y) < 2021", ["YEAR column y"]],
  ["CASE y WHEN 20 THEN 1 END", ["YEAR column y"]],
  ["at <> ''", ["TIME column at"]],
  ["GREATEST(at, 1) = 7 OR j BETWEEN 'a' AND 'b'", ["TIME column at", "JSON column j"]],
  ["at BETWEEN '8:30' AND TIME '17:00:00' AND HOUR(at) > 7 AND j = 'a'", []],
  ["e IN ('new', 'paid') AND FIND_IN_SET('a', s) AND y > 1999 AND s IS NOT NULL", []],
])("a row filter is named if servers may read its columns differently: %s", (expression, columns) => {
  const table =
    "(id int AUTO_INCREMENT PRIMARY KEY, e enum('new', 'paid'), s set('a', 'b', 'B', 'BÜRO'), y year, blank enum('a', ''), at time, j json)";
  expect(risks(table, ["c: some"], false, expression)).toEqual(columns.map((column) => expect.stringContaining(column)));
});

test.each([
  ["latin1_german2_ci", [expect.stringContaining("in UTF-8, not in latin1")]],
  ["latin1_swedish_ci", []],
])("a row filter counts the bytes of %s", (collation, gaps) => {
  expect(risks(`(id int AUTO_INCREMENT PRIMARY KEY, x text COLLATE ${collation})`, ["c: some"], false, "LENGTH(x) = 1")).toEqual(gaps);
});

test("a row filter compares a FLOAT(M,D) with text", () => {
  const of = (expression: string) => risks("(id int AUTO_INCREMENT PRIMARY KEY, x float(7,2), y float)", ["c: some"], false, expression);
  expect(of("x = '1.1'")).toEqual([expect.stringContaining("FLOAT column x")]);
  expect(of("x = 1.1 OR y = '1.1'")).toEqual([]);
});

test("a row filter takes an array for NULL", () => {
  const of = (expression: string) => risks("(id int AUTO_INCREMENT PRIMARY KEY, j json)", ["c: some"], false, expression);
  expect(of("JSON_VALUE(j, '$.a') IS NULL")).toEqual([expect.stringContaining("NULL for arrays")]);
  expect(of("JSON_VALUE(j, '$.a') = 'x'")).toEqual([]);
});

test("a row filter hashes text in another charset than the source does", () => {
  const of = (expression: string) =>
    risks("(id int AUTO_INCREMENT PRIMARY KEY, x text CHARSET cp1251, y text)", ["c: some"], false, expression);
  expect(of("crc32(X) % 4 = 1")).toEqual([expect.stringContaining("in UTF-8, not in cp1251")]);
  expect([...of("hex(y) = '41'"), ...of("char_length(x) = 1")]).toEqual([]);
});

test("partitions are emptied in spite of a filter for their table", () => {
  const hashed = "(id int) PARTITION BY HASH (id)";
  expect(risks(hashed, ["c: truncate table", "c: drop table"])).toEqual([expect.stringContaining('"truncate table partition" is not')]);
  expect(risks(hashed, ["c: truncate table", "c: truncate table partition"])).toEqual([]);
  expect(risks("(id int)", ["c: truncate table"])).toEqual([]);
  expect(risks("(id int) PARTITION BY LIST (id) (PARTITION p VALUES IN (1))", ["c: drop table"])).toHaveLength(1);
});

test.each([
  ["Do", [], "^ALTER TABLE", ["name no change of rows"]],
  ["Do", ["all dml", "all ddl"], "^ALTER TABLE", []],
  ["Ignore", [], "^DELETE FROM", ["never matches the deletes"]],
  ["Ignore", ["delete"], "^DELETE FROM", []],
  ["Ignore", [], ".*", []],
  ["Ignore", [], "^UPDATE d\\.c SET", ["never matches the updates"]],
  ["Ignore", [], "^(DELETE|ALTER|DROP)", ["never matches the deletes"]],
  ["Error", [], "\\breplace\\s+into", ["never matches the inserts"]],
  ["Ignore", [], "^CREATE\\s+OR\\s+REPLACE|ON (DELETE) CASCADE|TABLE update_log", []],
] as const)("%s with the events %j and the pattern %s: %j", (action, events, pattern, gaps) => {
  const filters = [{ schemaPattern: "d", tablePattern: "", events, sqlPatterns: [pattern], action }];
  const table = parseCreateTable("CREATE TABLE c (id int AUTO_INCREMENT PRIMARY KEY)", { flavor: "mysql", schema: "d" });
  const found = createFilterRisks({ filters, expressionFilters: [], caseSensitive: false }, () => true)(table, null, false);
  expect(found).toMatchObject(gaps.map((gap) => ({ detail: expect.stringContaining(gap) })));
});

test("`where` may leave out the parent of a cascade", () => {
  const table = parseCreateTable("CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)", {
    flavor: "mysql",
    schema: "d",
  });
  const found = createFilterRisks({ filters: [], expressionFilters: [], caseSensitive: false, where: "id > 1" }, () => true);
  expect(found(table, null, false)).toMatchObject([{ code: 26131, detail: expect.stringContaining("cascades nothing") }]);
  expect(found(table, null, true)).toEqual([]);
});
