import { describe, expect, test } from "vitest";
import { utf8ByteString } from "../../core/charset.ts";
import { parseStatement } from "../../ddl/core/parser.ts";
import { SqlParseError } from "./errors.ts";
import { parseSql, parseSqlExpression, parseSqlQuery } from "./parse-sql.ts";

const parseAll = (sql: string, sqlMode?: string) => [...parseSql(utf8ByteString(sql), sqlMode)];
const parse = (sql: string, sqlMode?: string) => parseAll(sql, sqlMode)[0]?.statement;

/** 0 if the text parses. */
function errnoOf(sql: string): number {
  try {
    parseAll(sql);
    return 0;
  } catch (error) {
    if (error instanceof SqlParseError) return error.errno;
    throw error;
  }
}

const equalExpressions = [
  ["a OR b XOR c AND NOT d = e", "a OR (b XOR (c AND (NOT (d = e))))"],
  ["a | b & c << d + e * f ^ -g", "a | (b & (c << (d + (e * (f ^ (-g))))))"],
  ["a - b - c MOD d DIV e", "(a - b) - ((c % d) DIV e)"],
  ["a = b IN (1, 2) IS NOT NULL", "NOT ((a = (b IN (1, 2))) IS NULL)"],
  ["a NOT BETWEEN b AND c AND d", "(NOT (a BETWEEN b AND c)) AND d"],
  ["!a = BINARY b COLLATE c", "(NOT a) = CAST((b COLLATE c) AS BINARY)"],
  ["a + INTERVAL 1 + 1 DAY - INTERVAL b HOUR", "DATE_SUB(ADDDATE(a, 1 + 1), INTERVAL b HOUR)"],
  ["INTERVAL 1 DAY + a > b", "TIMESTAMPADD(SQL_TSI_DAY, 1, a) > b"],
  ["TRIM(LEADING 'x' FROM MID(a FROM POSITION(b IN c) FOR 2))", "ltrim(SUBSTRING(a, locate(b, c), 2), 'x')"],
  ["t.select->>'$.a'", "json_unquote(json_extract(`t`.`select`, '$' \".a\"))"],
  ["a IN ((SELECT 1) UNION (SELECT 2))", "a = SOME (SELECT 1 UNION DISTINCT SELECT 2)"],
  ["_binary 0x141 = _utf8 b'1000001'", "_BINARY x'0141' = N'A'"],
] as const;

const equalStatements = [
  ["SELECT * FROM a, b JOIN c ON x", "SELECT * FROM a JOIN (b INNER JOIN c ON x)"],
  ["SELECT * FROM a JOIN b RIGHT JOIN c USING (x)", "SELECT * FROM (a, b) RIGHT OUTER JOIN c USING (x)"],
  ["SELECT * FROM a LEFT JOIN b JOIN c ON x ON y", "SELECT * FROM a LEFT JOIN (b JOIN c ON x) ON y"],
  ["SELECT * FROM (((SELECT 1) UNION (SELECT 2)) t, ((TABLE u)) v)", "SELECT * FROM (SELECT 1 UNION SELECT 2) t, (SELECT * FROM u) v"],
  ["SELECT 1 EXCEPT SELECT 2 INTERSECT SELECT 3 LIMIT 1, 2", "(SELECT 1 EXCEPT (SELECT 2 INTERSECT SELECT 3)) LIMIT 2 OFFSET 1"],
  ["SELECT a INTO @x FROM t LOCK IN SHARE MODE", "SELECT a FROM t FOR SHARE INTO @`X`"],
  ["SELECT SUM(a) OVER (w ROWS 1 PRECEDING) s", "/*!40101 SELECT SUM(a) OVER (w ROWS 1 PRECEDING) */ AS 's' /*!99999 x */ FROM DUAL"],
  ["INSERT t SET a = 1, b = DEFAULT", "INSERT INTO t (a, b) VALUE (1, DEFAULT)"],
  ["INSERT t SELECT 1 FROM a JOIN b ON DUPLICATE KEY UPDATE c = 1", "INSERT t (SELECT 1 FROM a, b) ON DUPLICATE KEY UPDATE c = 1"],
  ["DELETE a.*, d.b FROM a, d.b", "DELETE FROM a, d.b.* USING a, d.b"],
  ["SET GLOBAL a = ON, b = c, LOCAL d = 1", "SET @@global.a = 'ON', @@GLOBAL.`b` := 'c', @@session.d = 1"],
  ["SET PASSWORD FOR u = 'p'", "ALTER USER 'u'@'%' IDENTIFIED BY 'p'"],
  ["GRANT CREATE VIEW ON d.* TO u@H WITH GRANT OPTION", "GRANT create view, GRANT OPTION ON `d`.* TO `u`@`h`"],
  ["DESC d.t a", "SHOW FIELDS IN t FROM d LIKE 'a'"],
  ["LOAD DATA LOCAL INFILE 'f' INTO TABLE t", "LOAD DATA LOCAL INFILE 'f' INTO TABLE t COLUMNS TERMINATED BY 0x09 IGNORE 0 ROWS ()"],
] as const;

describe("grammar", () => {
  test.each(equalExpressions)("%s", (short, explicit) => expect(parseSqlExpression(short)).toEqual(parseSqlExpression(explicit)));
  test.each(equalStatements)("%s", (short, explicit) => expect(parse(short)).toEqual(parse(explicit)));

  test("sql_mode changes quotes, backslashes, || and NOT", () => {
    const mode = "ANSI,NO_BACKSLASH_ESCAPES,HIGH_NOT_PRECEDENCE";
    expect(parse(`SET @a = NOT "a" = b || '\\'`, mode)).toEqual(parse("SET @a = (NOT a) = concat(b, '\\\\')"));
  });

  test("names are decoded and literals stay bytes", () => {
    expect(parseSqlQuery("SELECT größe, 'é', 1 +  ? AS 名").body).toMatchObject({
      items: [{ expression: { name: "größe" } }, { expression: { value: "\xc3\xa9" }, label: "é" }, { label: "1 +  ?", alias: "名" }],
    });
    expect(parse("CREATE TABLE é (a INT COMMENT '名')")).toMatchObject({
      statement: { table: { name: "é" }, columns: [{ comment: "名" }] },
    });
    expect(() => [...parseSql("SELECT `\xff`")]).toThrow("Invalid utf8mb4 character string: 'ff'");
  });

  test("a view's text does not depend on the session", () => {
    expect(parse(`/*!50001 CREATE VIEW v AS SELECT "a" */ FROM t`, "ANSI")).toMatchObject({ querySql: "SELECT `a` FROM t" });
  });

  test("statements before a syntax error are returned first", () => {
    const statements = parseSql("DO ?, ?;; DO ? ;\n'open");
    expect(statements.next().value).toMatchObject({ text: "DO ?, ?", parameterCount: 2, last: false });
    expect(statements.next().value).toMatchObject({ text: "DO ?", parameterCount: 1, last: false });
    expect(() => statements.next()).toThrow("this string has no end near ''open' at line 2");
  });

  test.each([
    ["SELECT FROM t", 1064],
    ["SELECT * FROM a LEFT JOIN b", 1064],
    ["SELECT (SELECT 1 INTO @a)", 1064],
    ["SELECT ABS(DISTINCT a)", 1064],
    ["CREATE TABLE t (a INT CHECK (a > ?))", 1064],
    ["UPDATE a, b SET c = 1 LIMIT 1", 1221],
    ["SELECT * FROM (SELECT 1)", 1248],
    ["CREATE VIEW v AS SELECT @a", 1351],
    ["SELECT * FROM a FULL JOIN b ON x", 1235],
    ["SELECT * FROM t PARTITION (p)", 1235],
    ["CREATE TEMPORARY TABLE t (a INT)", 1235],
    ["LOAD DATA INFILE 'f' INTO TABLE t", 1235],
    ["GRANT SELECT (a) ON t TO u", 1235],
    ["XA START 'x'", 1235],
  ])("%s fails with %i", (sql, errno) => expect(errnoOf(sql)).toBe(errno));
});

describe("clauses that are not in the tree", () => {
  test.each([
    "DROP TABLE t NOWAIT",
    "TRUNCATE t WAIT 1",
    "CREATE ONLINE INDEX i ON t (a)",
    "ALTER DATABASE d UPGRADE DATA DIRECTORY NAME",
    "ALTER TABLE t DROP other.a",
    "CREATE TABLE t (a INT) START TRANSACTION",
    "CREATE TABLE t (a VARCHAR(1 BYTE))",
    "CREATE TABLE t (a ENUM(_latin1 'a'))",
    "CREATE TABLE t (a INT CONSTRAINT c REFERENCES p (a))",
  ])("the server refuses %s, which the migration reads", (sql) => {
    expect(errnoOf(sql)).toBe(1235);
    expect(parseStatement(sql, { flavor: "mariadb" }).kind).not.toBe("other");
  });

  test("harmless ones are reported with their statement", () => {
    const statements = parseAll("DROP TABLE t CASCADE; DO 1; UPDATE /*+ BKA(t) */ LOW_PRIORITY t SET a = 1");
    expect(statements.map(({ ignored }) => ignored)).toEqual([["CASCADE"], [], ["an optimizer hint", "LOW_PRIORITY"]]);
  });
});

describe("limits", () => {
  test.each([
    "(",
    "NOT ",
    "- ",
    "f(",
    "CASE ",
    "(SELECT ",
    "@a := ",
    "INTERVAL ",
    "POSITION(",
    "1 BETWEEN 1 AND ",
    "1 + ",
    "1 = ",
    "1 UNION SELECT ",
  ])("repeating %j is refused before the stack overflows", (piece) => expect(errnoOf(`SELECT ${piece.repeat(10_000)} 1`)).toBe(1436));

  test.each(["(", "t, ", "t JOIN ", "t NATURAL JOIN "])("so is repeating %j in FROM", (piece) => {
    expect(errnoOf(`SELECT 1 FROM ${piece.repeat(10_000)} t`)).toBe(1436);
  });

  test("long lists are not deep", () => {
    expect(errnoOf(`SELECT ${"a = 1 OR ".repeat(10_000)} a IN (${"1,".repeat(150_000)} 1)`)).toBe(0);
    expect(errnoOf(`DO f(${"?,".repeat(65_535)} ?)`)).toBe(1390);
  });

  test("a string with many escapes is read whole", () => {
    expect(parseSqlExpression(`'${"a\\0''".repeat(5000)}'`)).toMatchObject({ value: "a\0'".repeat(5000) });
  });

  test("a statement that is cut anywhere parses or fails with a MySQL error", () => {
    for (const sql of [...equalStatements.flat(), ...equalExpressions.map(([expression]) => `DO ${expression}`)]) {
      for (let end = 0; end < sql.length; end += 1) expect([0, 1064, 1235, 1248]).toContain(errnoOf(sql.slice(0, end)));
    }
  });
});
