import { parseCreateTable, parseStatement, splitStatement } from "@skein/mysql";
import { expect, test } from "vitest";
import { unevenColumns, valueLoss } from "./value-loss.ts";

const flavor = "mariadb";
const columns = "id BIGINT PRIMARY KEY, n INT, s VARCHAR(9), b BINARY(2), at DATETIME(3)";
const target = parseCreateTable(`CREATE TABLE t (${columns}) CHARSET utf8mb4`, { flavor, schema: "merged" });
const lossOf = (sql: string) => valueLoss(splitStatement(parseStatement(sql, { flavor })), target, flavor, {});
const converts = (name: string) => `may convert the values of column \`${name}\``;

test.each([
  ["DROP n", "drops column `n`"],
  ["ADD m INT, DROP N, ADD n INT", "drops column `n`"],
  ["RENAME COLUMN n TO m", "renames column `n`"],
  ["CHANGE n s INT, CHANGE s n VARCHAR(9)", "renames column `n`"],
  ["MODIFY id INT", converts("id")],
  ["MODIFY n INT NOT NULL", converts("n")],
  ["MODIFY n INT AS (id + 1) STORED", converts("n")],
  ["MODIFY id BIGINT AUTO_INCREMENT", converts("id")],
  ["CHANGE s s VARCHAR(8)", converts("s")],
  ["MODIFY b BINARY(4)", converts("b")],
  ["MODIFY at DATETIME", converts("at")],
  ["CONVERT TO CHARACTER SET latin1", converts("s")],
  ["MODIFY s VARCHAR(20), DEFAULT CHARSET latin1", converts("s")],
  ["COLLATE latin1_bin, MODIFY s VARCHAR(20)", converts("s")],
  ["MODIFY n BIGINT, DEFAULT CHARSET latin1", null],
  ["ADD m INT AUTO_INCREMENT UNIQUE", "numbers the rows"],
  ["ENGINE = BLACKHOLE", "drops the rows"],
  ["DROP SYSTEM VERSIONING", "drops the history"],
  ["ADD m INT, MODIFY n BIGINT AFTER m", null],
  ["MODIFY id BIGINT COMMENT 'key'", null],
  ["MODIFY s TEXT, ADD UNIQUE (n), ALTER n SET DEFAULT 1, ENGINE = InnoDB", null],
  ["DROP gone, CHANGE former n INT, MODIFY absent INT", null],
])("%s: %s", (clauses, loss) => {
  expect(lossOf(`ALTER TABLE shop.t1 ${clauses}`)).toBe(loss);
});

test.each([
  ["ADD m INT DEFAULT 1, ADD g INT AS (n + 1), ADD c TEXT DEFAULT 'now()'", []],
  ["ADD m INT DEFAULT (n + 1), ADD u DATETIME ON UPDATE NOW(), ADD c DATE DEFAULT (CURDATE())", ["m", "u", "c"]],
  ["ADD n INT, ADD s VARCHAR(9) DEFAULT 'x'", ["s"]],
])("%s fills %j unevenly", (clauses, names) => {
  const parts = splitStatement(parseStatement(`ALTER TABLE shop.t1 ${clauses}`, { flavor }));
  expect(unevenColumns(parts, target, flavor, {}).map(({ name }) => name)).toEqual(names);
});

test("any new column is uneven in a table without a key", () => {
  const parts = [parseStatement("ALTER TABLE shop.t1 ADD m INT", { flavor })];
  expect(unevenColumns(parts, { ...target, indexes: [] }, flavor, {})).toMatchObject([{ name: "m" }]);
});

test("ALTER IGNORE drops the duplicates of all shards", () => {
  expect(lossOf("ALTER IGNORE TABLE shop.t1 ADD m INT, ADD UNIQUE (n)")).toBe("may drop rows as duplicates");
});

test("the one narrower column is found in an ALTER of 2,000", () => {
  const names = Array.from({ length: 2000 }, (_, at) => `c${at}`);
  const wide = parseCreateTable(`CREATE TABLE t (${names.map((name) => `${name} INT`).join()})`, { flavor, schema: "merged" });
  const alter = `ALTER TABLE t ${names.map((name) => `MODIFY ${name} ${name === "c1999" ? "TINYINT" : "BIGINT"}`).join()}`;
  expect(valueLoss(splitStatement(parseStatement(alter, { flavor })), wide, flavor, {})).toBe(converts("c1999"));
});
