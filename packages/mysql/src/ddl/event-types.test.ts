import { expect, test } from "vitest";
import { ddlEventTypes, parseCreateTable, parseStatement } from "../index.ts";

function eventsOf(column: string, sql: string): readonly string[] {
  const before = parseCreateTable(`CREATE TABLE t (id int PRIMARY KEY, c ${column}) CHARSET utf8mb4 COLLATE utf8mb4_unicode_ci`, {
    flavor: "mariadb",
    schema: "s",
  });
  return ddlEventTypes(parseStatement(sql, { flavor: "mariadb" }), before);
}

const range = "value range decrease";
const precision = "precision decrease";

test.each([
  ["int", "bigint", []],
  ["int", "int unsigned", [range]],
  ["int unsigned", "bigint", []],
  ["bigint", "decimal(19,0)", []],
  ["bigint", "decimal(4,0)", [range]],
  ["int", "double", []],
  ["int", "float", [precision]],
  ["decimal(12,2)", "int", [range, precision]],
  ["decimal(5,2)", "decimal(6,3)", []],
  ["decimal(5,2)", "decimal(5,2) unsigned", [range]],
  ["double", "float", [range, precision]],
  ["float", "double", []],
  ["double", "decimal(10,2)", [range, precision]],
  ["bit(8)", "bit(4)", [range]],
  ["datetime(6)", "datetime", [precision]],
  ["datetime", "timestamp null", [range]],
  ["timestamp(3) null", "datetime(3)", []],
  ["datetime", "date", [precision]],
  ["date", "datetime", []],
  ["datetime", "time", [range]],
  ["int", "varchar(11)", []],
  ["int", "varchar(5)", [range]],
  ["varchar(5)", "int", [range]],
  ["varchar(100)", "tinytext", [range]],
  ["varchar(100)", "text", []],
  ["text", "varchar(255)", [range]],
  ["text", "json", [range]],
  ["json", "json", []],
  ["enum('a','bcd')", "varchar(3)", []],
  ["enum('a','bcd')", "char(2)", [range]],
  ["varchar(3)", "enum('a')", [range]],
  ["point", "geometry", []],
  ["geometry", "point", [range]],
  ["varchar(9) charset latin1", "varchar(9) collate utf8mb4_bin", ["modify charset", "modify collation"]],
  ["varchar(9) charset latin1", "varchar(9)", ["modify charset", "modify collation"]],
  ["varchar(9) collate utf8mb4_bin", "varchar(19)", ["modify collation"]],
  ["varchar(9) collate utf8mb4_bin", "varchar(19) binary", []],
  ["varchar(9) charset utf8", "varchar(19) charset utf8", []],
  ["decimal(5,2) default 1", "decimal(6,2) default '1'", []],
  ["blob", "blob(100)", [range]],
  ["binary(4)", "binary", [range]],
  ["varchar(4)", "char(4)", [range]],
  ["varbinary(9)", "varchar(9)", ["modify charset", "modify collation"]],
  ["varchar(9) collate utf8mb4_general_ci", "varchar(9) charset utf8mb4", ["modify collation"]],
  ["enum('a','c')", "enum('a','b','c')", []],
  ["varchar(36) default uuid()", "varchar(40) default (uuid())", []],
  ["date default curdate()", "date default (current_date)", []],
  ["text default (_utf8mb4'x')", "mediumtext default ('x')", []],
  ["int default 1", "int", ["modify default value"]],
])("%s modified to %s is %j", (old, now, events) => {
  expect(eventsOf(old, `ALTER TABLE t MODIFY c ${now}`)).toEqual(["alter table", "modify column", ...events]);
});

test.each([
  ["DROP INDEX `primary` ON t", "drop primary key"],
  ["ALTER TABLE t DROP INDEX `primary`", "drop primary key"],
  ["ALTER TABLE t DROP CONSTRAINT `PRIMARY`", "drop primary key"],
  ["ALTER IGNORE TABLE t ADD UNIQUE (c)", "modify constraint"],
  ["ALTER TABLE t DROP SYSTEM VERSIONING", "drop column"],
  ["ALTER TABLE t DISCARD TABLESPACE", "truncate table"],
  ["ALTER TABLE t DISCARD PARTITION p TABLESPACE", "truncate table partition"],
])("%s is %s", (sql, event) => {
  expect(eventsOf("int", sql)).toContain(event);
});
