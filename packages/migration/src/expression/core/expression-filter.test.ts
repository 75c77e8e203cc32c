import type { ColumnDefinition, ColumnType, Row, TableDefinition, Value } from "@skein/mysql";
import { describe, expect, test } from "vitest";
import { compileExpression } from "./compile.ts";
import { createExpressionFilter } from "./expression-filter.ts";
import { localTimeOf, zoneOffset } from "./local-time.ts";
import { toText, truth } from "./values.ts";

const column = (name: string, type: ColumnType): ColumnDefinition => ({ name, type, nullable: true });
const documentText =
  '{"t": true, "f": false, "n": 1, "s": "größe", "z": null, "o": {}, "l": [1, 2, 3], "big": 18446744073709551615, "x y": 5}';
const columns: readonly (readonly [ColumnDefinition, Value])[] = [
  [column("id", { name: "int" }), 7],
  [column("big", { name: "bigint", unsigned: true }), 18446744073709551615n],
  [column("price", { name: "decimal", length: 10, decimals: 2 }), "-12.50"],
  [column("ratio", { name: "double" }), 0.5],
  [column("single", { name: "float" }), 0.1],
  [column("word", { name: "varchar", charset: "utf8mb4", collation: "utf8mb4_general_ci" }), Buffer.from("Größe_1").toString("latin1")],
  [column("exact", { name: "varchar", charset: "utf8mb4", collation: "utf8mb4_bin" }), "Abc "],
  [column("bytes", { name: "varbinary" }), "a\u00ff"],
  [column("born", { name: "date" }), "2024-02-29"],
  [column("seen", { name: "datetime" }), "2024-01-02 03:04:05.5"],
  [column("stamp", { name: "timestamp" }), "2024-01-01 20:00:00"],
  [column("spent", { name: "time" }), "-01:30:00"],
  [column("kind", { name: "enum", members: ["low", "high"], collation: "utf8mb4_general_ci" }), "high"],
  [column("flags", { name: "set", members: ["a", "b", "c"] }), "a,c"],
  [column("bits", { name: "bit", length: 8 }), 5],
  [column("none", { name: "int" }), null],
  [column("doc", { name: "json" }), Buffer.from(documentText).toString("latin1")],
  [column("loose", { name: "longtext", charset: "utf8mb4", collation: "utf8mb4_bin" }), Buffer.from(documentText).toString("latin1")],
  [column("spot", { name: "point" }), "x"],
  [column("cost", { name: "float", length: 8, decimals: 2 }), 19.99],
];
const table: TableDefinition = {
  schema: "shop",
  name: "ord",
  columns: columns.map(([definition]) => definition),
  indexes: [],
  foreignKeys: [],
  checks: [],
  charset: "utf8mb4",
  collation: "utf8mb4_general_ci",
};
const row: Row = columns.map(([, value]) => value);
const nowMs = () => Date.UTC(2024, 2, 30, 20, 15, 16, 250);
const evaluate = (text: string): string | null => {
  const value = compileExpression(text, table, localTimeOf("+08:00"), nowMs)(row);
  return value === null ? null : toText(value);
};

describe("expressions", () => {
  test.each([
    ["IFNULL(cost, 0) = 19.99 AND GREATEST(cost, 0) >= 19.99 AND IF(id, cost, 0.5) = 19.99", "1"],
    ["IFNULL(cost, ratio) = 19.99", "0"],
    ["doc->'$.f' IS TRUE AND doc->'$.f' IS NOT FALSE", "1"],
    // three-valued logic
    ["none = 1 OR id = 7", "1"],
    ["none = 1 AND id = 7", null],
    ["none = 1 AND id = 8", "0"],
    ["NOT none", null],
    ["none XOR 1", null],
    ["1 XOR 1", "0"],
    ["none IS NULL AND id IS NOT NULL", "1"],
    ["none <=> NULL", "1"],
    ["(none = 1) IS UNKNOWN", "1"],
    ["none IN (1, 2)", null],
    ["id IN (1, 7, NULL)", "1"],
    ["id NOT IN (1, NULL)", null],
    ["id NOT BETWEEN 1 AND 6", "1"],
    ["none BETWEEN 8 AND 9", null],
    ["id BETWEEN none AND 6", "0"],
    // numbers
    ["big = 18446744073709551615", "1"],
    ["big = '18446744073709551615'", "1"],
    ["big > 18446744073709551614", "1"],
    ["price = -12.5", "1"],
    ["price + 0.10", "-12.40"],
    ["price * 2", "-25.00"],
    ["id / 2", "3.5000"],
    ["7 DIV 2", "3"],
    ["-7 % 3", "-1"],
    ["id / 0", null],
    ["0.1 + 0.2 = 0.3", "1"],
    ["single = 0.1", "0"],
    ["ratio + 1", "1.5"],
    ["2 + 3 * 4", "14"],
    ["5 | 2 & 3", "7"],
    ["1 << 3", "8"],
    ["~0", "18446744073709551615"],
    ["bits & 4", "4"],
    ["'3 pieces' + 1", "4"],
    ["id = '7'", "1"],
    ["1e3", "1000"],
    ["ROUND(2.5)", "3"],
    // text
    ["word = 'GROSSE_1'", "0"],
    ["word = 'grösse_1'", "0"],
    ["word = 'größe_1'", "1"],
    ["word = 'GroßE_1  '", "1"],
    ["exact = 'abc'", "0"],
    ["exact = 'Abc'", "1"],
    ["BINARY word = 'größe_1'", "0"],
    ["word LIKE 'GR%\\_1'", "1"],
    ["word LIKE 'gr_ße'", "0"],
    ["word LIKE 'grö!%' ESCAPE '!'", "0"],
    ["exact LIKE 'abc%'", "0"],
    ["word REGEXP '^gr.+[0-9]$'", "1"],
    ["word REGEXP word", "1"],
    ["word NOT REGEXP '^x'", "1"],
    ["bytes = 0x61ff", "1"],
    ["CONCAT(word, '-', id)", "Größe_1-7"],
    ["CONCAT('a', none)", null],
    ["CHAR_LENGTH(word)", "7"],
    ["LENGTH(word)", "9"],
    ["SUBSTRING(word, -2)", "_1"],
    ["UPPER('straw') = 'STRAW'", "1"],
    ["word COLLATE utf8mb4_bin = 'größe_1'", "0"],
    ["'a' 'b'", "ab"],
    // dates
    ["born = '2024-2-29'", "1"],
    ["born < '2024-03-01 00:00:00'", "1"],
    ["born = 20240229", "1"],
    ["seen > '2024-01-02 03:04:05'", "1"],
    ["seen >= DATE '2024-01-02'", "1"],
    ["stamp = '2024-01-02 04:00:00'", "1"],
    ["spent < '00:00:00'", "1"],
    ["YEAR(born) = 2024 AND MONTH(born) = 2 AND DAY(born) = 29", "1"],
    ["HOUR(seen)", "3"],
    ["DATE(seen) = '2024-01-02'", "1"],
    // members
    ["kind = 'HIGH'", "1"],
    ["kind + 0", "2"],
    ["kind > 1", "1"],
    ["flags = 'a,c'", "1"],
    ["flags & 4", "4"],
    // conditions
    ["IF(id > 5, 'more', 'less')", "more"],
    ["CASE id WHEN 7 THEN 'seven' ELSE 'other' END", "seven"],
    ["CASE WHEN none THEN 1 WHEN id THEN 2 END", "2"],
    ["COALESCE(none, id)", "7"],
    ["IFNULL(none, 'x')", "x"],
    ["NULLIF(id, 7)", null],
    ["GREATEST(1, 9, 3)", "9"],
    ["CAST('12.7' AS SIGNED)", "12"],
    ["CAST(12.7 AS SIGNED)", "13"],
    ["CAST('1.005' AS DECIMAL(10, 2))", "1.01"],
    ["CAST(id AS CHAR) = '7'", "1"],
    ["doc IS NOT NULL", "1"],
    ["`ord`.`id` = 7 and shop.ord.ID = 7", "1"],
  ] as const)("%s is %j", (text, expected) => {
    expect(evaluate(text)).toBe(expected);
  });

  test.each([
    ["NOW()", "2024-03-31 04:15:16"],
    ["CURRENT_TIMESTAMP", "2024-03-31 04:15:16"],
    ["NOW(3)", "2024-03-31 04:15:16.250"],
    ["UTC_TIMESTAMP()", "2024-03-30 20:15:16"],
    ["CURDATE()", "2024-03-31"],
    ["CURRENT_TIME()", "04:15:16"],
    ["stamp < NOW() - INTERVAL 88 DAY", "1"],
    ["stamp < NOW() - INTERVAL 90 DAY", "0"],
    ["born >= CURDATE() - INTERVAL 1 MONTH", "1"], // the 29th of February itself
    ["CURDATE() - INTERVAL 1 MONTH", "2024-02-29"],
    ["born + INTERVAL 1 YEAR", "2025-02-28"],
    ["INTERVAL 2 HOUR + seen", "2024-01-02 05:04:05.500000"],
    ["DATE_SUB(seen, INTERVAL 90 SECOND)", "2024-01-02 03:02:35.500000"],
    ["DATE_ADD(born, INTERVAL -2 QUARTER)", "2023-08-29"],
    ["ADDDATE(born, 2)", "2024-03-02"],
    ["DATEDIFF(NOW(), born) > 30", "1"],
    ["none + INTERVAL 1 DAY", null],
  ] as const)("time: %s is %j", (text, expected) => {
    expect(evaluate(text)).toBe(expected);
  });

  /** Matches MySQL 8's JSON columns and MariaDB's text-based ones. */
  test.each([
    ["$.t' = 1", "0", "1"],
    ["$.t' = TRUE", "1", "1"],
    ["$.f' = FALSE", "1", "1"],
    ["$.f' = 0", "0", "1"],
    ["$.t' = 'true'", "0", "1"],
    ["$.n' = 1", "1", "1"],
    ["$.n' = '1'", "0", "1"],
    ["$.n' > 0.5", "1", "1"],
    ["$.n' IN (1, 2)", "1", "1"],
    ["$.big' = 18446744073709551615", "1", "1"],
    ["$.s' = 'größe'", "1", "1"],
    ["$.s' = 'GRÖSSE'", "0", "0"],
    ["$.s' LIKE 'g%'", "0", "0"],
    ["$.s' LIKE '\"g%'", "1", "1"],
    ["$.z' IS NULL", "0", "0"],
    ["$.z' = 0", "0", "1"],
    ["$.no' IS NULL", "1", "1"],
    ["$.t' IS TRUE", "1", "1"],
    ["$.l[1]' = 2", "1", "1"],
    ["$.l[last]' = 3", "1", "1"],
    ["$.l[*]'", "[1, 2, 3]", "[1, 2, 3]"],
    ['$."x y"\' = 5', "1", "1"],
  ] as const)("JSON: ->'%s is %j in a JSON column, %j in a text", (text, ofJson, ofText) => {
    expect([evaluate(`doc->'${text}`), evaluate(`loose->'${text}`)]).toEqual([ofJson, ofText]);
  });

  test("JSON functions are the long forms of the arrows", () => {
    expect(evaluate("doc->>'$.s'")).toBe("größe");
    expect(evaluate("JSON_UNQUOTE(JSON_EXTRACT(doc, '$.s'))")).toBe("größe");
    expect(evaluate("JSON_VALUE(loose, '$.l')")).toBeNull();
    expect(evaluate("JSON_VALID(word)")).toBe("0");
  });

  test.each([
    ["id =", "it ends too early"],
    ["id = 7, 1", "`,` is not expected here"],
    ["id = 7 id", "`id` is not expected here"],
    ["nope = 1", "unknown column `nope`"],
    ["SLEEP(1)", "function SLEEP is not supported"],
    ["ROUND()", "`)` is not expected here"],
    ["IFNULL(1)", "does not take 1 arguments"],
    ["spot = 1", "supports only IS NULL"],
    ["doc->'a' = 1", "is not a JSON path"],
    ["doc->'$.a[x]' = 1", "is not a JSON path"],
    ["born + INTERVAL 1 FORTNIGHT", "`FORTNIGHT` is not an interval unit"],
    ["'open", ""],
    ["word REGEXP '(?=a)'", "look-around"],
    ["RAND() < 0.5", "does not depend on the row alone"],
    ["MD5()", "MD5"],
    ["(id, 1) = 7", "can only be compared with another"],
    ["(".repeat(500), "nested deeper"],
    ["DATE 'soon'", "is no date"],
  ])("%s is refused", (text, part) => {
    expect(() => evaluate(text)).toThrow(part);
  });

  test("a pattern that backtracks takes no longer than pattern times text", () => {
    const long = compileExpression(`'${"a".repeat(5_000)}' LIKE '${"%a".repeat(40)}b'`, table, localTimeOf(""));
    expect(toText(long(row) as bigint)).toBe("0");
  });

  test("time zones by name follow their summer time", () => {
    const berlin = localTimeOf("Europe/Berlin");
    expect(berlin("2024-07-01 22:30:00.25")).toBe("2024-07-02 00:30:00.25");
    expect(berlin("2024-12-31 23:30:00")).toBe("2025-01-01 00:30:00");
    expect(berlin("0000-00-00 00:00:00")).toBe("0000-00-00 00:00:00");
    expect(localTimeOf("-05:30")("2024-03-01 02:00:00")).toBe("2024-02-29 20:30:00");
  });

  test("as an offset a zone is what it is at that moment", () => {
    const at = (text: string) => Date.parse(text) / 1_000;
    expect(zoneOffset("Europe/Berlin", at("2024-07-01T00:00:00Z"))).toBe("+02:00");
    expect(zoneOffset("Europe/Berlin", at("2024-12-01T00:00:00Z"))).toBe("+01:00");
    expect(zoneOffset("America/St_Johns", at("2024-12-01T00:00:00Z"))).toBe("-03:30");
    expect(zoneOffset("+05:45", 0)).toBe("+05:45");
    expect(zoneOffset("Mars/Base", 0)).toBeNull();
  });
});

describe("row filters", () => {
  const rule = {
    name: "e1",
    schema: "shop",
    table: "ord",
    insertValueExpr: "",
    updateOldValueExpr: "",
    updateNewValueExpr: "",
    deleteValueExpr: "",
  };
  const filterOf = (change: Partial<typeof rule>) =>
    createExpressionFilter([{ ...rule, ...change }], { caseSensitive: false, timezone: "", nowMs }).forTable({
      ...table,
      columns: [column("a", { name: "int" })],
    });

  test("leave out rows whose expression is true, not those where it is unknown", () => {
    const filter = filterOf({ insertValueExpr: "a > 5" });
    expect(filter?.keepRow("insert", null, [6])).toBe(false);
    expect(filter?.keepRow("insert", null, [5])).toBe(true);
    expect(filter?.keepRow("insert", null, [null])).toBe(true);
    expect(filter?.keepRow("delete", [6], null)).toBe(true);
    expect(filter?.keepRow("update", [6], [6])).toBe(true);
  });

  test("an update is skipped when both sides are true; an omitted side counts as true", () => {
    const both = filterOf({ updateOldValueExpr: "a = 1", updateNewValueExpr: "a = 2" });
    expect(both?.keepRow("update", [1], [2])).toBe(false);
    expect(both?.keepRow("update", [1], [3])).toBe(true);
    const newOnly = filterOf({ updateNewValueExpr: "a = 2" });
    expect(newOnly?.keepRow("update", [9], [2])).toBe(false);
    expect(filterOf({ deleteValueExpr: "a = 1" })?.keepRow("delete", [1], null)).toBe(false);
  });

  test("a function that fails on a row is a coded error", () => {
    const filter = filterOf({ insertValueExpr: "JSON_LENGTH(CONCAT('[', a)) > 0" });
    expect(() => filter?.keepRow("insert", null, [1])).toThrow(/code=36120.*e1/);
  });

  test("no rule for a table is no filter; case of names is ignored unless asked", () => {
    const create = (caseSensitive: boolean) =>
      createExpressionFilter([{ ...rule, schema: "SHOP", deleteValueExpr: "id = 1" }], { caseSensitive, timezone: "", nowMs });
    expect(create(false).forTable(table)).not.toBeNull();
    expect(create(true).forTable(table)).toBeNull();
  });

  test("20041 reports syntax errors immediately, and unknown columns once the table is known", () => {
    expect(() => createExpressionFilter([{ ...rule, insertValueExpr: "a >" }], { caseSensitive: false, timezone: "", nowMs })).toThrow(
      /code=20041.*e1.*too early/,
    );
    expect(() => filterOf({ insertValueExpr: "b > 1" })).toThrow(/code=20041.*unknown column `b`/);
    expect(truth(null)).toBeNull();
  });
});
