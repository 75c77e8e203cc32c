/** `(condition) IS TRUE` is evaluated row by row, so it shows what a key or a hash table must find. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { openDatabase, type TestDatabase, type TestSession } from "../testing/open-database.ts";

const words = ["''", "' '", "'a'", "'A '", "'a\\t'", "'ab'", "'a b'", "'ä'", "'ß'", "'ss'", "'abc'", "'ÄBD'", "'a%'"];
const patterns = ["'a%'", "'a %'", "'A'", "'ss%'", "'ß%'", "'s%'", "'a\\%'", "''"];

/** The values of each type are also the operands for the other types of its family. */
const families: Record<string, Record<string, readonly string[]>> = {
  numbers: {
    TINYINT: ["-128", "0", "1", "127"],
    BIGINT: ["-9223372036854775808", "-1", "9007199254740992", "9007199254740993", "9223372036854775807"],
    "BIGINT UNSIGNED": ["0", "9223372036854775808", "18446744073709551615"],
    "DECIMAL(5,2)": ["-999.99", "0.1", "1", "127.5"],
    DOUBLE: ["-0e0", "0", "1e-1", "9007199254740992e0", "1e300"],
    FLOAT: ["0.1", "127.5"],
    YEAR: ["0", "1", "2024"],
    "BIT(8)": ["0", "b'1'", "255"],
    "CHAR(20)": ["'1'", "'1.0'", "'9007199254740993'"],
  },
  texts: {
    "VARCHAR(5)": words,
    "VARCHAR(5) COLLATE utf8mb4_bin": words,
    "VARCHAR(5) CHARSET utf8mb3 COLLATE utf8mb3_unicode_ci": words,
    "VARBINARY(5)": words,
    "ENUM('ss', 'a', '')": ["'ss'", "'a'", "''", "2"],
    "SET('ss', 'a')": ["''", "'a,ss'", "'a'"],
  },
  times: {
    DATE: ["'2024-10-27'", "20241028", "'1000-01-01'"],
    "DATETIME(1)": ["'2024-10-27'", "'2024-10-27 02:30:00.45'", "'2024-10-27 23:59:59.9'", "'2024-03-31 02:30:00'"],
    TIMESTAMP: ["'2024-10-27'", "'2024-10-27 02:30:00'", "'2024-03-31 03:00:00'"],
  },
  durations: { TIME: ["'-01:00:00'", "'00:00:01'", "100"], "TIME(2)": ["'00:00:01.25'", "'00:00:01'"] },
};

const tables = Object.entries(families).flatMap(([family, types]) =>
  Object.entries(types).map(([type, values], at) => ({ family, type, values, name: `${family}${at}` })),
);

let database: TestDatabase;
let session: TestSession;

beforeAll(async () => {
  database = await openDatabase();
  session = await database.connect();
  await session.execute("SET time_zone = 'Europe/Berlin'");
  for (const { name, type, values } of tables) {
    const rows = [...values, "NULL"].map((value, id) => `(${id}, ${value})`).join();
    await session.execute(`CREATE TABLE ${name} (id INT, v ${type}, KEY whole (v)${values === words ? ", KEY part (v(2))" : ""})`);
    await session.execute(`INSERT INTO ${name} VALUES ${rows}`);
  }
});
afterAll(() => database[Symbol.asyncDispose]());

test.each(tables)("keys and joins on $type find exactly the matching rows", async ({ name, family, values }) => {
  const differences: string[] = [];
  const compare = async (select: string, condition: string) => {
    const rowsOf = async (where: string) => (await session.query(`${select} WHERE ${where}`)).map(String).sort().join(" ");
    const [found, expected] = [await rowsOf(condition), await rowsOf(`(${condition}) IS TRUE`)];
    if (found !== expected) differences.push(`${select} WHERE ${condition}: ${found} instead of ${expected}`);
  };
  const relatives = tables.filter((table) => table.family === family);
  const operands = [...new Set(relatives.flatMap((table) => table.values))];
  const conditions = [
    ...operands.flatMap((operand) => ["=", "<", ">"].map((operator) => `v ${operator} ${operand}`)),
    ...operands.flatMap((operand, at) => [`v BETWEEN ${operands.at(at - 3)} AND ${operand}`, `v IN (${operands.at(at - 3)}, ${operand})`]),
    ...(family === "texts" ? patterns.map((pattern) => `v LIKE ${pattern}`) : []),
  ];
  for (const key of values === words ? ["whole", "part"] : ["whole"])
    for (const condition of conditions) await compare(`SELECT id FROM ${name} USE INDEX (${key})`, condition);
  for (const other of relatives)
    for (const key of ["whole", ""])
      await compare(`SELECT a.id, b.id FROM ${other.name} a STRAIGHT_JOIN ${name} b USE INDEX (${key})`, "a.v = b.v");
  expect(differences).toEqual([]);
});
