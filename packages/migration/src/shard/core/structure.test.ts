import { type ColumnDefinition, parseCreateTable, parseStatement } from "@skein/mysql";
import { expect, test } from "vitest";
import { describeChange } from "./change.ts";
import { fillsAlike, isSameColumn } from "./structure.ts";

test.each([
  ["0.1", false],
  ["0.5", true],
  ["NULL", true],
])("a FLOAT and a DOUBLE with the default %s fill rows alike: %s", (value, expected) => {
  const sql = `CREATE TABLE t (a FLOAT DEFAULT ${value}, b DOUBLE DEFAULT ${value})`;
  const [float, double] = parseCreateTable(sql, { flavor: "mariadb", schema: "s" }).columns;
  expect(fillsAlike(float as ColumnDefinition, double as ColumnDefinition)).toBe(expected);
});

test.each([
  ["bigint(20)", "bigint", true],
  ["int(10) unsigned", "int unsigned", true],
  ["int(10)", "int", false],
  ["tinyint(1)", "tinyint", false],
  ["tinyint(4)", "tinyint(1)", false],
])("MariaDB's %s and MySQL's %s are the same column: %s", (mariadb, mysql, expected) => {
  const column = (type: string, flavor: "mariadb" | "mysql") =>
    parseCreateTable(`CREATE TABLE t (a ${type})`, { flavor, schema: "s" }).columns[0] as ColumnDefinition;
  expect(isSameColumn(column(mariadb, "mariadb"), column(mysql, "mysql"))).toBe(expected);
});

test.each([
  ["VARBINARY(2)", "VARBINARY(4)", { kind: "widenColumn" }],
  ["BINARY(2)", "BINARY(4)", { kind: "together", reason: "other" }],
  ["BINARY(4)", "BINARY(2)", { kind: "together", reason: "other" }],
])("a change from %s to %s is %j", (was, now, effect) => {
  const flavor = "mariadb";
  const table = (type: string) => parseCreateTable(`CREATE TABLE t (id INT PRIMARY KEY, b ${type})`, { flavor, schema: "s" });
  const sql = `ALTER TABLE t MODIFY b ${now}`;
  expect(describeChange(sql, parseStatement(sql, { flavor }), table(was), table(now)).effect).toMatchObject(effect);
});
