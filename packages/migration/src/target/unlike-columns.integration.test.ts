/**
 * Every kind of column into every other. The checks of `converted-values.ts` and the servers' strict mode decide what may pass; whatever
 * does must mean the same in the target, whether it was copied, loaded or replicated.
 */
import { type ColumnDefinition, parseCreateTable } from "@skein/mysql";
import type { DatabaseServer } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { catchUp, dumpAndLoad, prepare, warningsOf } from "../sync/testing/history.ts";
import { useLeanServers } from "../sync/testing/lean-servers.ts";
import { changesValue } from "./core/converted-values.ts";

const servers = useLeanServers("mariadb", "other", "mysql");

const texts = `|a|A|a |ab\t|a,b|a,a|é|ß|0|1|2|007|-1|1.5|1.555|1e3|16777217|24|2024|2024-01-02|24-01-02
2024-01-02 03:04:05|2024-01-02 03:04:05.5|10:11:12|10:11:12.5|20240102|1700000000`.split(/[|\n]/);
const numbers = ["0", "1", "2", "24", "61", "101", "2024", "20240102", "16777217", "1700000000"];

const valuesByType: Readonly<Record<string, readonly string[]>> = {
  "VARCHAR(30)": texts,
  "VARBINARY(30)": texts,
  BIGINT: [...numbers, "-1", "9007199254740993"],
  "BIT(64)": [...numbers, "9007199254740993"],
  "DECIMAL(20,3)": ["0.000", "1.000", "1.500", "1.555", "-2.000", "20240102.000"],
  DOUBLE: ["0", "1", "2", "0.5", "0.1", "1.555", "20240102", "1.2345678e21", "1.2345678e-9"],
  FLOAT: ["1", "0.5", "0.10000000149011612", "2024"],
  YEAR: ["1901", "2024"],
  DATE: ["2024-01-02"],
  "DATETIME(1)": ["2024-01-02 00:00:00.0", "2024-01-02 03:04:05.0", "2024-01-02 03:04:05.5"],
  "TIME(1)": ["00:00:01.0", "10:11:12.0", "10:11:12.5"],
  "ENUM('a','B','ß','1','2024')": ["a", "B", "ß", "1", "2024"],
  "SET('a','b','é')": ["", "a", "a,b", "é"],
};

const targetTypes = `TINYINT|BIGINT|DECIMAL(20,2)|FLOAT|DOUBLE|BIT(64)|YEAR|DATE|DATETIME|TIMESTAMP NULL|TIME
CHAR(2)|VARCHAR(5)|TEXT|TEXT CHARSET utf16|BINARY(4)|VARBINARY(30)|ENUM('a','b','s','e','2')|SET('a','b','e')`.split(/[|\n]/);

const options = "CHARSET utf8mb4 COLLATE utf8mb4_general_ci";
const tableOf = (types: readonly string[]) =>
  `CREATE TABLE t (id INT PRIMARY KEY, ${types.map((type, at) => `c${at} ${type}`).join()}) ${options}`;
const columnOf = (type: string) => parseCreateTable(tableOf([type]), { flavor: "mariadb", schema: "d" }).columns[1] as ColumnDefinition;
const isNumeric = (type: string) => /^(?:\w*INT|BIT|DECIMAL|FLOAT|DOUBLE|YEAR)/.test(type);
const literalOf = (type: string, value: string) => (isNumeric(type) ? value : `'${value}'`);

/** Without what a column only prints: zeros around a number, and the separators and the empty clock of a time. */
function meaningOf(text: string, type: string): string {
  if (type === "FLOAT" || type === "DOUBLE") return String(Number(text));
  if (isNumeric(type)) return text.replace(/\.0*$|(?<=\.\d+?)0+$/, "");
  if (type === "TIME") return text.replace(/\.0*$/, "").replaceAll(/(?<=^-?)[0:]+|:/g, "");
  if (/^(?:DATE|TIMESTAMP)/.test(type)) return text.replaceAll(/\D/g, "").replace(/0+$/, "");
  return text;
}

function isSame(value: string, own: string, arrived: string, there: string): boolean {
  // Bytes stay bytes in a BIT.
  if (own.includes("BINARY") && there.startsWith("BIT")) return BigInt(`0x0${Buffer.from(value).toString("hex")}`) === BigInt(arrived);
  // A FLOAT prints six digits as they were written.
  if (there === "FLOAT" && Number(value) === Number(Number(value).toPrecision(6))) return Math.fround(Number(value)) === Number(arrived);
  const type = isNumeric(own) && /CHAR|TEXT|BINARY/.test(there) ? own : there;
  return meaningOf(value, type) === meaningOf(arrived, type);
}

async function passes(target: DatabaseServer, own: string, there: string, value: string): Promise<boolean> {
  // It arrives as its bytes, which the tests of keys read back.
  if (own.startsWith("BIT") && there.includes("BINARY")) return false;
  const bytes = /FLOAT|DOUBLE/.test(own) ? String(Number(value)) : Buffer.from(value).toString("latin1");
  if (changesValue(columnOf(own), columnOf(there))?.(bytes) === true) return false;
  const insert = `INSERT probe.t (id, c${targetTypes.indexOf(there)}) VALUES (1, ${literalOf(own, value)})`;
  return await target.sql(`SET sql_mode = STRICT_ALL_TABLES; BEGIN; ${insert}; ROLLBACK`).then(
    () => true,
    () => false,
  );
}

describe.each(["other", "mysql"] as const)("into %s", (name) => {
  test.each(Object.entries(valuesByType))("what may pass of a %s arrives unchanged", async (own, values) => {
    const [source, target] = [servers.mariadb, servers[name]];
    const prepared = tableOf(targetTypes);
    await target.sql(`DROP DATABASE IF EXISTS probe; CREATE DATABASE probe; USE probe; ${prepared}`);
    const rows: (string | null)[][] = [];
    for (const value of values) {
      const row: (string | null)[] = [];
      for (const there of targetTypes) row.push((await passes(target, own, there, value)) ? value : null);
      rows.push(row);
    }
    const created = tableOf(targetTypes.map(() => own));
    const literals = rows.map((row, id) => `(${id}, ${row.map((value) => (value === null ? "NULL" : literalOf(own, value))).join()})`);
    const filled = `INSERT t VALUES ${literals.join()}`;
    const ways = {
      copied: () => prepare(source, target, { prepared, copied: `${created}; ${filled}`, logged: "DO 0" }),
      replicated: () => prepare(source, target, { prepared, copied: created, logged: filled }).then(catchUp),
      // A load converts no charset.
      loaded: () => dumpAndLoad(source, target, `${created}; ${filled}`, prepared.replace(" CHARSET utf16", "")),
    };
    const select = targetTypes.map(
      (type, at) => `CAST(c${at}${/^(?:BIT|FLOAT)/.test(type) ? " + 0" : ""} AS CHAR CHARSET utf8mb4) AS c${at}`,
    );
    for (const [way, migrate] of Object.entries(ways)) {
      if (way === "loaded" && own.startsWith("BIT")) {
        await expect(migrate()).rejects.toThrow(/code=36104.*`d`.`t`/s);
        continue;
      }
      await migrate();
      const arrived = await target.sql(`SELECT ${select.join()} FROM d.t ORDER BY id`);
      const changed = rows.flatMap((row, id) =>
        targetTypes.flatMap((there, at) => {
          const [value, got] = [row[at], String(arrived[id]?.[`c${at}`])];
          return value == null || isSame(value, own, got, there) ? [] : `${way}: ${value} became ${got} in a ${there}`;
        }),
      );
      expect(changed).toEqual([]);
    }
    // Without a key, a row is found by each of its values.
    const keyless = (sql: string) => sql.replace(" PRIMARY KEY", "");
    const history = { prepared: keyless(prepared), copied: `${keyless(created)}; ${filled}`, logged: `${filled}; DELETE FROM t` };
    await catchUp(await prepare(source, target, history));
    expect(await target.sql("SELECT * FROM d.t")).toEqual([]);
  });
});

describe.each(["other", "mysql"] as const)("in %s", (name) => {
  const types = ["BIGINT", "BIGINT(21) ZEROFILL", "DECIMAL(22,2)", "BIT(64)", "VARCHAR(30)", "CHAR(30) CHARSET utf16", "VARBINARY(30)"];
  // As doubles, they are all one number.
  const keyOf = (id: number) => `123456789012345678${id}`;

  test.each(types)("a change finds only its own row by a %s", async (own) => {
    const [source, target] = [servers.mariadb, servers[name]];
    const tables = types
      .filter((there) => there !== own && (!there.startsWith("BIT") || isNumeric(own)))
      .filter((there) => !own.includes("utf16") || !there.includes("BINARY"))
      .flatMap((there) => ["PRIMARY KEY", ""].map((key) => ({ there, key })))
      .filter(({ there }) => changesValue(columnOf(own), columnOf(there))?.(keyOf(1)) !== true);
    const each = (sql: (table: string, there: string, key: string) => string) =>
      tables.map(({ there, key }, at) => sql(`t${at}`, there, key)).join(";");
    const literal = (id: number) => literalOf(own, keyOf(id));
    const rows = (...ids: number[]) => ids.map((id) => `(${literal(id)}, 0)`).join();
    const config = await prepare(source, target, {
      prepared: each((table, there, key) => `CREATE TABLE ${table} (k ${there} ${key}, v INT)`),
      copied: each((table, _, key) => `CREATE TABLE ${table} (k ${own} ${key}, v INT); INSERT ${table} VALUES ${rows(1, 2, 3, 4, 5)}`),
      logged: each(
        (table) => `INSERT ${table} VALUES ${rows(6, 7, 8)}; DELETE FROM ${table} WHERE k = ${literal(2)};
          UPDATE ${table} SET v = 1 WHERE k = ${literal(3)}; DELETE FROM ${table} WHERE k IN (${literal(4)}, ${literal(7)});
          UPDATE ${table} SET k = ${literal(9)} WHERE k = ${literal(8)}`,
      ),
    });
    const warnings = await warningsOf(config);
    for (const [at, { there, key }] of tables.entries()) {
      const isBits = own.startsWith("BIT") && there.includes("BINARY");
      const printed = isBits ? "CONV(HEX(k), 16, 10)" : isNumeric(there) ? "k + 0" : "k";
      const found = await target.sql(`SELECT CAST(${printed} AS CHAR) AS k, v FROM d.t${at} ORDER BY 1`);
      const zeros = own.includes("ZEROFILL") && !isNumeric(there) ? "00" : "";
      const expected = [1, 3, 5, 6, 9].map((id) => `${zeros}${keyOf(id)} ${id === 3 ? 1 : 0}`);
      expect(
        found.map(({ k, v }) => `${String(k).replace(".00", "")} ${v}`),
        `${there} ${key}`,
      ).toEqual(expected);
    }
    // Text is reported if its number prints in another form.
    if (isNumeric(own)) expect(warnings.filter(({ code }) => code === 36174).map(({ detail }) => detail)).toEqual([]);
  });
});

test.each([
  ["INT(5) ZEROFILL", "1234", "CHAR(5)", "01234"],
  ["DATE", "'2024-01-02'", "TEXT CHARSET utf16", "date to utf16"],
])("a load stops at a %s such as %s, which a %s would change", (own, value, there, said) =>
  expect(
    dumpAndLoad(servers.mariadb, servers.other, `CREATE TABLE t (v ${own}); INSERT t VALUES (${value})`, `CREATE TABLE t (v ${there})`),
  ).rejects.toThrow(new RegExp(`code=36104.*${said}`, "s")),
);
