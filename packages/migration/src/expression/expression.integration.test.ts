import { nodeWorld, seededRandom } from "@skein/base";
import { parseCreateTable, type Row } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { compileExpression } from "./core/compile.ts";
import { disputedColumns } from "./core/disputed-columns.ts";
import { toText, truth } from "./core/values.ts";

const create = `CREATE TABLE d.t (
  id INT PRIMARY KEY, n INT, big BIGINT UNSIGNED, price DECIMAL(10,2), ratio DOUBLE,
  word VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci, exact VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin,
  born DATE, seen DATETIME(3), kind ENUM('low','high') CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci)`;
const latin = (text: string) => Buffer.from(text).toString("latin1");
/** Each value as SQL and as decoded from the binlog. */
const rows: readonly { readonly sql: string; readonly row: Row }[] = [
  {
    sql: "7, 3, 18446744073709551615, -12.50, 0.5, 'Größe_1', 'Abc ', '2024-02-29', '2024-01-02 03:04:05.500', 'high'",
    row: [7, 3, 18446744073709551615n, "-12.50", 0.5, latin("Größe_1"), "Abc ", "2024-02-29", "2024-01-02 03:04:05.500", "high"],
  },
  { sql: "8, NULL, 0, NULL, NULL, NULL, 'abc', NULL, NULL, NULL", row: [8, null, 0, null, null, null, "abc", null, null, null] },
  {
    sql: "-9, -2, 10, 0.00, -1e10, '12 ab', '', '1999-12-31', '1999-12-31 23:59:59.999', 'low'",
    row: [-9, -2, 10, "0.00", -1e10, "12 ab", "", "1999-12-31", "1999-12-31 23:59:59.999", "low"],
  },
];

/** Predicates from a grammar; operands of a comparison are of kinds that the servers compare without a conversion of their own. */
function predicates(count: number, seed: number): string[] {
  const random = seededRandom(seed);
  const number = (depth: number): string => {
    const leaves = ["id", "n", "price", "1", "-3", "2.5", "0", "10", "NULL", "LENGTH(word)", "CHAR_LENGTH(exact)", "YEAR(born)"];
    if (depth === 0 || random.chance(0.4)) return random.pick(leaves);
    const form = random.below(7);
    if (form === 0) return `(${number(depth - 1)} + ${number(depth - 1)} * 2)`;
    if (form === 1) return `(${random.pick(["id", "n", "price"])} - ${random.pick(["1", "0.25", "n"])})`;
    if (form === 2) return `(id / ${random.pick(["2", "n", "0"])})`;
    if (form === 3) return `(id ${random.pick(["DIV", "%"])} ${random.pick(["2", "n", "0"])})`;
    if (form === 4) return `ABS(${random.pick(["id", "n", "price"])})`;
    if (form === 5) return `IFNULL(${number(depth - 1)}, ${number(depth - 1)})`;
    return `CASE WHEN ${predicate(depth - 1)} THEN ${number(depth - 1)} ELSE 1 END`;
  };
  const text = (): string =>
    random.pick([
      "word",
      "exact",
      "'größe_1'",
      "'ABC'",
      "'abc'",
      "''",
      "UPPER(word)",
      "CONCAT(exact, 'x')",
      "SUBSTRING(word, 2, 3)",
      "kind",
      "'HIGH'",
    ]);
  const predicate = (depth: number): string => {
    const compare = random.pick(["=", "<>", "<", "<=", ">", ">=", "<=>"]);
    switch (depth <= 0 ? random.below(8) : random.below(12)) {
      case 0:
        return `${number(depth)} ${compare} ${number(depth)}`;
      case 1:
        return `word ${random.pick(["=", "<>", "<=>"])} ${random.pick(["'größe_1'", "'GROSSE_1'", "'12 AB'", "UPPER(word)", "''"])}`;
      case 2:
        return `exact ${compare} ${random.pick(["'Abc'", "'abc'", "''", "'abd'"])}`;
      case 3:
        return `${random.pick(["born", "seen"])} ${compare} ${random.pick(["'2024-01-02'", "'2024-02-29'", "'1999-12-31 23:59:59.999'", "DATE '2000-01-01'"])}`;
      case 4:
        return `${text()} ${random.chance(0.3) ? "NOT " : ""}LIKE ${random.pick(["'%b%'", "'a_c%'", "'GR%'", "'%\\\\_1'", "'_____'", "''"])}`;
      case 5:
        return `${number(depth)} IS ${random.chance(0.5) ? "NOT " : ""}${random.pick(["NULL", "TRUE", "FALSE"])}`;
      case 6:
        return `n ${random.chance(0.5) ? "NOT " : ""}IN (${number(0)}, ${number(0)}, 3)`;
      case 7:
        // Arithmetic on unsigned numbers fails there where it would be negative.
        return `big ${compare} ${random.pick(["10", "0", "18446744073709551615", "id", "n", "'10'", "9.5"])}`;
      case 8:
        return `price ${random.chance(0.5) ? "NOT " : ""}BETWEEN ${number(0)} AND ${number(0)}`;
      case 9:
        return `NOT (${predicate(depth - 1)})`;
      case 10:
        return `(${predicate(depth - 1)}) ${random.pick(["AND", "OR", "XOR"])} (${predicate(depth - 1)})`;
      default:
        return `kind ${random.pick(["=", "<>"])} ${random.pick(["'HIGH'", "'low'", "'none'"])}`;
    }
  };
  return Array.from({ length: count }, () => predicate(3));
}

describe.each([
  ["MariaDB", "mariadb", startMariadb],
  ["MySQL", "mysql", startMysql],
] as const)("expressions compared with %s", (_name, flavor, start) => {
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await start(nodeWorld());
    await server.sql("SET GLOBAL time_zone = '+00:00'");
    await server.sql(`CREATE DATABASE d; ${create}; INSERT INTO d.t VALUES ${rows.map(({ sql }) => `(${sql})`).join(", ")}`);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  /** Values of time and text, of the same row there and here; what is written for MySQL alone has its long form in the other. */
  const values = [
    ...["born", "seen", "'2023-12-31'", "'2024-01-01 00:00:00'", "'1971-07-20 20:17:40'"].flatMap((date) => [
      ...["DAYOFWEEK", "WEEKDAY", "DAYOFYEAR", "QUARTER", "LAST_DAY", "DAYNAME", "MONTHNAME", "TO_DAYS", "UNIX_TIMESTAMP"].map(
        (name) => `${name}(${date})`,
      ),
      ...["90 DAY", "-1 MONTH", "13 MONTH", "1 YEAR", "3 QUARTER", "36 HOUR", "1 WEEK"].map(
        (interval) => `DATE(${date} + INTERVAL ${interval})`,
      ),
      `DATE_FORMAT(${date}, '%Y-%m-%d %H:%i:%s %W %a %w %M %b %c %e %j %h %l %p %y %T %r %%')`,
      ...["DAY", "HOUR", "WEEK", "MONTH", "YEAR", "QUARTER"].map((unit) => `TIMESTAMPDIFF(${unit}, ${date}, '2024-02-29 12:00:00')`),
      `DATEDIFF(${date}, '2024-02-29')`,
    ]),
    "WEEK(born, 3)",
    "YEARWEEK(seen)",
    "DATE_FORMAT(born, '%U %v %x %D')",
    "EXTRACT(YEAR_MONTH FROM seen)",
    "MICROSECOND(seen)",
    "seen + INTERVAL '1:30' HOUR_MINUTE",
    "TIMESTAMPADD(DAY, n, born)",
    "FLOOR(TIME_TO_SEC(TIME(seen)))",
    "CAST(seen AS TIME) > '03:00'",
    "STR_TO_DATE('02.03.2024', '%m.%d.%Y')",
    "CONVERT_TZ(seen, '+00:00', '+05:30')",
    "FROM_UNIXTIME(id + 9, '%Y %s')",
    "SHA2(exact, 256)",
    "HEX(word)",
    "CONV(id, 10, 2)",
    "INET_ATON('1.2.3.4')",
    "BIT_COUNT(big)",
    "SQRT(n) > 1.7",
    "TRIM(LEADING 'G' FROM word)",
    "TRIM(exact)",
    "POSITION('_' IN word)",
    "SUBSTRING(word FROM 2 FOR 3)",
    "STRCMP(word, 'h')",
    "INSTR(word, 'g')",
    "LOCATE('A', exact)",
    "ELT(n, 'a', 'b', 'c')",
    "REPEAT(kind, 2)",
    "FORMAT(price, 1)",
    "CONVERT(id, CHAR)",
    "REGEXP_REPLACE(exact, '[a-z]', '-')",
    "CONVERT(TRIM(exact) USING utf8mb4) = _utf8mb4'ABC'",
    "ASCII(word)",
    "PI() > 3",
    "(id, n) IN ((7, 3), (8, 1))",
    "(n, id) = (1, 0)",
    "ROW(n, id) < ROW(3, 8)",
    "(id, n) <=> (8, NULL)",
    "(id, n) <> (8, 1)",
    "JSON_LENGTH(JSON_ARRAY(id, word))",
    "JSON_CONTAINS('[7, 1]', CONCAT(id))",
    "JSON_TYPE(JSON_OBJECT('a', n))",
    "FROM_UNIXTIME(1700000000)",
    "CRC32(word)",
    "CRC32(id)",
    "FIELD(exact, 'x', 'abc', 'Abc ')",
    "FIND_IN_SET('b', 'a,b,c')",
    "FIND_IN_SET('', '')",
    "LOCATE('r', word)",
    "LOCATE('b', 'abcb', 3)",
    "LOCATE('z', word)",
    "LPAD(id, 5, '0')",
    "RPAD('abc', 2, 'x')",
    "SUBSTRING_INDEX('a.b.c', '.', 2)",
    "SUBSTRING_INDEX('a.b.c', '.', -2)",
    "POW(2, 10) = 1024",
    'JSON_EXTRACT(\'{"a": {"b": [1, 2.50, "x"]}}\', \'$.a.b[1]\') = 2.5',
    'JSON_UNQUOTE(JSON_EXTRACT(\'{"a": {"b": [1, 2, "x"]}}\', \'$.a.b[2]\'))',
    "JSON_VALID('{')",
  ];

  test("functions give the same values", async () => {
    const [shown] = await server.sql("SHOW CREATE TABLE d.t");
    const table = parseCreateTable(shown?.["Create Table"] ?? "", { schema: "d", flavor });
    const differences: string[] = [];
    const answers = await server.sql(`SELECT id, ${values.map((text, index) => `CAST(${text} AS CHAR) AS v${index}`).join(", ")} FROM d.t`);
    for (const { row } of rows)
      for (const [index, text] of values.entries()) {
        const theirs = answers.find((answer) => answer["id"] === String(row[0]))?.[`v${index}`] ?? null;
        const value = compileExpression(text, table, (utc) => utc)(row);
        const ours = value === null ? null : toText(value);
        const same = (one: string | null) => one?.replace(/\.?0+$/, "") ?? null;
        if (same(ours) !== same(theirs)) differences.push(`row ${String(row[0])}: ${text}: ${ours}, and ${theirs} there`);
      }
    expect(differences).toEqual([]);
  });

  test("the uses of an ENUM, a SET and a YEAR that get no warning give the same values", async () => {
    const stored: Row[] = [
      [1, "paid", "a,c", 2020],
      [2, "new", "", 0],
      [3, null, null, null],
      [4, "", "b", 2000],
      [5, "New ones", "a,b,c", 1999],
    ];
    const columns = "(id INT PRIMARY KEY, e ENUM('paid', 'new', 'New ones'), s SET('a', 'b', 'c'), y YEAR) COLLATE utf8mb4_general_ci";
    const tuples = stored.map((row) => `(${row.map((value) => JSON.stringify(value)).join()})`);
    await server.sql(`CREATE TABLE d.m ${columns}; INSERT IGNORE d.m VALUES ${tuples.join()}`);
    const table = parseCreateTable(`CREATE TABLE m ${columns}`, { schema: "d", flavor });
    const literals = [
      "'new'",
      "'A,C'",
      "'b'",
      "'b '",
      "''",
      "'2020'",
      "'0'",
      "'20'",
      "0",
      "2",
      "5",
      "20",
      "70",
      "1999",
      "2020",
      "3000",
      "20.0",
    ];
    const withOne = (column: string, literal: string) => [
      ...["=", "<=>", "<>", "<", "<=", ">", ">=", "+", "*", "&", "|", "LIKE"].map((operator) => `${column} ${operator} ${literal}`),
      `${literal} < ${column}`,
      `CASE ${column} WHEN ${literal} THEN 1 ELSE 0 END`,
      `FIND_IN_SET(${literal}, ${column})`,
      `CONCAT(${column}, ${literal})`,
      ...literals.flatMap((other) => [`${column} IN (${literal}, ${other})`, `${column} BETWEEN ${literal} AND ${other}`]),
    ];
    const plain = ["e", "s", "y"]
      .flatMap((column) => [
        ...["YEAR", "UPPER", "LOWER", "LENGTH", "CHAR_LENGTH"].map((name) => `${name}(${column})`),
        ...["LEFT", "RIGHT", "SUBSTRING", "SUBSTR"].map((name) => `${name}(${column}, 2)`),
        `LEFT(${column}, 1)`,
        `FIND_IN_SET('c', ${column})`,
        `${column} REGEXP '^[an]'`,
        `${column} - 0`,
        ...literals.flatMap((literal) => withOne(column, literal)),
      ])
      .filter((text) => disputedColumns(text, table.columns).length === 0);
    expect(plain.length).toBeGreaterThan(500);
    // It gets a warning only because it is NULL in MySQL 8.0.
    if (!server.version.startsWith("8.0.")) plain.push("YEAR(y)");
    const answers = await server.sql(`SELECT ${plain.map((text, at) => `${text} AS v${at}`).join()} FROM d.m ORDER BY id`);
    const differences = plain.flatMap((text, at) =>
      stored.flatMap((row, number) => {
        const value = compileExpression(text, table, String, undefined, flavor === "mariadb")(row);
        const [ours, theirs] = [value === null ? null : toText(value), answers[number]?.[`v${at}`] ?? null];
        return ours === theirs ? [] : `row ${String(row[0])}: ${text}: ${ours}, and ${theirs} there`;
      }),
    );
    expect(differences).toEqual([]);
  });

  test("a bare JSON value is the same condition", async () => {
    const document = (text: string) => (flavor === "mysql" ? `CAST('${text}' AS JSON)` : `'${text}'`);
    const members = ['"X"', "false", "null", "0", "2"].map((value) => `JSON_EXTRACT(${document(`{"a": ${value}}`)}, '$.a')`);
    for (const text of members.flatMap((member) => [member, `NOT ${member}`, `1 AND ${member}`])) {
      const theirs = (await server.sql(`SELECT id FROM d.t WHERE ${text}`)).length > 0;
      const ours = compileExpression(text, null, String, undefined, flavor === "mariadb")([]);
      expect(truth(ours) === true, text).toBe(theirs);
    }
  });

  test("random predicates are true, false and unknown for the same rows", async () => {
    const [shown] = await server.sql("SHOW CREATE TABLE d.t");
    const table = parseCreateTable(shown?.["Create Table"] ?? "", { schema: "d", flavor });
    const seed = 20241121;
    const differences: string[] = [];
    const all = predicates(2_000, seed);
    for (let at = 0; at < all.length; at += 100) {
      const part = all.slice(at, at + 100);
      const answers = await server.sql(
        `SELECT id, ${part.map((text, index) => `(${text}) IS TRUE AS t${index}, (${text}) IS NULL AS u${index}`).join(", ")} FROM d.t`,
      );
      for (const { row } of rows) {
        const answer = answers.find((candidate) => candidate["id"] === String(row[0]));
        for (const [index, text] of part.entries()) {
          const theirs = answer?.[`u${index}`] === "1" ? null : answer?.[`t${index}`] === "1";
          const ours = truth(compileExpression(text, table, (utc) => utc)(row));
          // MySQL 8.0.15 says NULL for an XOR after a row of which it was NULL
          if (text.includes(" XOR ") && server.version.startsWith("8.0.")) continue;
          if (ours !== theirs) differences.push(`row ${String(row[0])}: ${text}: ${String(ours)}, and ${String(theirs)} there`);
        }
      }
    }
    expect(differences, `seed ${seed}`).toEqual([]);
  });
});
