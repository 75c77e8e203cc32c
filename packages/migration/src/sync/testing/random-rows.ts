/**
 * Tables of random columns and keys, and random transactions over them: committed, rolled back as a whole or in part, beside
 * temporary tables, or prepared and ended later. A statement that the source refuses is part of the work.
 */

import type { Random } from "@skein/base";
import type { DatabaseServer, SqlSession } from "@skein/servers";
import { expect } from "vitest";

interface Column {
  readonly name: string;
  readonly type: string;
  readonly value: (random: Random) => string;
}

interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The columns used to look up rows. */
  readonly keys: readonly Column[];
}

const texts = ["", "a", "A", "a ", "ä", "ß", "it''s", "back\\\\slash", "x  y", "日本", "NULL", "0", "long text ".repeat(30)];
const text = (random: Random) => `'${random.pick(texts)}'`;
const number = (max: number) => (random: Random) => String(random.below(max) - (max >> 2));

export const columnTypes: readonly Omit<Column, "name">[] = [
  { type: "TINYINT", value: number(300) },
  { type: "SMALLINT UNSIGNED", value: number(70_000) },
  { type: "INT", value: number(50) },
  { type: "BIGINT UNSIGNED", value: (random) => random.pick(["0", "18446744073709551615", "9007199254740993", "5"]) },
  { type: "DECIMAL(12,4)", value: (random) => `${random.below(1000) - 500}.${random.below(99_999)}` },
  { type: "FLOAT", value: (random) => random.pick(["0.1", "-0.0", "1e30", "3.4028235e38", "1.17549e-38", "2"]) },
  { type: "DOUBLE", value: (random) => random.pick(["0.1", "-1.5e300", "1e-300", "3"]) },
  { type: "BIT(10)", value: number(1200) },
  { type: "YEAR", value: (random) => random.pick(["1901", "2155", "0"]) },
  { type: "DATE", value: (random) => random.pick(["'2024-02-29'", "'0000-00-00'", "'9999-12-31'"]) },
  { type: "DATETIME(3)", value: (random) => random.pick(["'2024-02-29 01:02:03.456'", "'0000-00-00 00:00:00'", "'1000-01-01 00:00:00'"]) },
  { type: "TIMESTAMP(6) NULL", value: (random) => random.pick(["'2024-02-29 01:02:03.456789'", "'0000-00-00'", "'1970-01-02 00:00:00'"]) },
  {
    type: "TIMESTAMP(2) NULL ON UPDATE CURRENT_TIMESTAMP(2)",
    value: (random) => random.pick(["'2024-02-29 01:02:03.45'", "'1970-01-01 12:00:00.5'"]),
  },
  {
    type: "DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)",
    value: (random) => random.pick(["DEFAULT", "'2024-02-29'"]),
  },
  { type: "TIME(2)", value: (random) => random.pick(["'-838:59:59'", "'00:00:00.01'", "'12:00:00'"]) },
  { type: "CHAR(12)", value: text },
  { type: "VARCHAR(400)", value: text },
  { type: "VARCHAR(30) CHARACTER SET latin1", value: (random) => `'${random.pick(["a", "A", "ä", "a "])}'` },
  { type: "TEXT", value: text },
  { type: "BINARY(4)", value: (random) => random.pick(["x'00'", "x'61000000'", "x'ff'"]) },
  { type: "VARBINARY(20)", value: (random) => random.pick(["x'00'", "x'6100'", "x'61'", "''"]) },
  { type: "BLOB", value: (random) => `REPEAT(x'${random.pick(["00", "27", "5c"])}', ${random.below(2000)})` },
  { type: "ENUM('a','b','')", value: (random) => random.pick(["'a'", "'b'", "''", "'none'"]) },
  { type: "SET('x','y','z')", value: (random) => random.pick(["'x,z'", "''", "'y'", "7"]) },
  { type: "JSON", value: (random) => random.pick(["'{\"a\": [1, 2.5, null]}'", "'[]'", "'\"ä\"'", "JSON_ARRAY(2, 1e3)"]) },
  { type: "POINT", value: (random) => `ST_GeomFromText('POINT(${random.below(3)} 1.5)')` },
];

export class RandomRows {
  readonly #random: Random;
  readonly #schema: string;
  readonly #flavor: "mysql" | "mariadb";
  readonly #tables: Table[] = [];
  readonly #prepared: string[] = [];
  #serial = 0;

  constructor(random: Random, schema: string, flavor: "mysql" | "mariadb") {
    this.#random = random;
    this.#schema = schema;
    this.#flavor = flavor;
  }

  setUp(): string[] {
    const statements = [`CREATE DATABASE ${this.#schema} CHARACTER SET utf8mb4`, `USE ${this.#schema}`];
    for (let at = 0; at < 6; at++) statements.push(this.#createTable(`t${at}`));
    return statements;
  }

  #createTable(name: string): string {
    const random = this.#random;
    const id: Column = { name: "id", type: "INT", value: number(40) };
    const picked = Array.from({ length: random.between(1, 7) }, (_, at): Column => ({ name: `c${at}`, ...random.pick(columnTypes) }));
    const columns = [id, ...picked];
    const isText = (column: Column | undefined) => column !== undefined && /^(VARCHAR\(400\)|TEXT)/.test(column.type);
    const [first] = picked;
    const extras: string[] = [];
    let options = "";
    const kind = random.below(7);
    if (kind <= 2) extras.push("PRIMARY KEY (id)");
    else if (kind === 3) extras.push("KEY (id)");
    else if (kind === 4) extras.push("UNIQUE KEY (id)");
    if (this.#flavor === "mariadb" && isText(first) && random.chance(0.7)) extras.push(`UNIQUE KEY u (${first?.name})`);
    if (random.chance(0.2)) extras.push("g INT GENERATED ALWAYS AS (id * 2) STORED");
    if (this.#flavor === "mariadb" && random.chance(0.2)) options = " WITH SYSTEM VERSIONING";
    this.#tables.push({ name, columns, keys: [id, ...picked.slice(0, 1)] });
    const definitions = columns.map((column) => `${column.name} ${column.type}${column === id && kind <= 2 ? " NOT NULL" : ""}`);
    return `CREATE TABLE ${name} (${[...definitions, ...extras].join(", ")})${options}`;
  }

  /** Statements of one session, in order. */
  transaction(): string[] {
    const random = this.#random;
    const [prepared] = this.#prepared;
    if (prepared !== undefined && random.chance(0.3)) {
      this.#prepared.shift();
      return [`XA ${random.chance(0.6) ? "COMMIT" : "ROLLBACK"} ${prepared}`];
    }
    if (random.chance(0.08)) return this.#prepare();
    const isBeside = random.chance(0.2);
    const statements = ["START TRANSACTION"];
    if (isBeside) statements.push(`CREATE TEMPORARY TABLE beside${this.#serial++} (id INT)`);
    statements.push(...this.#work());
    if (random.chance(0.2)) statements.push("SAVEPOINT s", ...this.#work(), "ROLLBACK TO s", ...this.#work());
    statements.push(random.chance(0.15) ? "ROLLBACK" : "COMMIT");
    return statements;
  }

  /** Transactions that are still prepared. */
  finish(): string[] {
    return this.#prepared.splice(0).map((xid) => `XA COMMIT ${xid}`);
  }

  #prepare(): string[] {
    const xid = `'x${this.#serial++}','${this.#schema}'`;
    this.#prepared.push(xid);
    // It uses separate rows, so its locks block nothing.
    const { name } = this.#random.pick(this.#tables);
    const rows = [1, 2].map((at) => `(${1_000_000 + this.#serial * 10 + at})`);
    return [`XA START ${xid}`, `INSERT INTO ${name} (id) VALUES ${rows.join(", ")}`, `XA END ${xid}`, `XA PREPARE ${xid}`];
  }

  #work(): string[] {
    return Array.from({ length: this.#random.between(1, 4) }, () => this.#statement());
  }

  #statement(): string {
    const random = this.#random;
    const { name, columns, keys } = random.pick(this.#tables);
    const valueOf = (column: Column) => (random.chance(0.15) ? "NULL" : column.value(random));
    const row = () => `(${columns.map(valueOf).join(", ")})`;
    const list = columns.map((column) => column.name).join(", ");
    const key = random.pick(keys);
    const where = random.chance(0.2) ? `${key.name} IS NULL` : `${key.name} = ${key.value(random)}`;
    switch (random.below(8)) {
      case 0:
      case 1:
      case 2:
        return `INSERT IGNORE INTO ${name} (${list}) VALUES ${Array.from({ length: random.between(1, 5) }, row).join(", ")}`;
      case 3:
        return `REPLACE INTO ${name} (${list}) VALUES ${row()}`;
      case 4:
      case 5: {
        const changed = random.pick(columns);
        const kept = random.pick(columns);
        const keeps = kept === changed ? "" : `, ${kept.name} = ${kept.name}`;
        return `UPDATE IGNORE ${name} SET ${changed.name} = ${valueOf(changed)}${keeps} WHERE ${where}`;
      }
      case 6:
        return `DELETE FROM ${name} WHERE ${where}${random.chance(0.5) ? " LIMIT 1" : ""}`;
      default: {
        const other = random.pick(columns);
        return `INSERT IGNORE INTO ${name} (${list}) SELECT ${list} FROM ${name} WHERE ${other.name} IS NOT NULL LIMIT 3`;
      }
    }
  }
}

/**
 * Call after a session's statements. MariaDB refuses another session's XA COMMIT until the one that prepared the transaction has ended, and
 * a transaction that is left over holds up every later copy.
 */
export async function releasePrepared(server: DatabaseServer, session: SqlSession, statements: readonly string[]): Promise<void> {
  if (statements.at(-1)?.startsWith("XA PREPARE") !== true) return;
  const [own] = await session.query("SELECT CONNECTION_ID() id");
  session.destroy();
  const listed = () => server.sql(`SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ${own?.["id"]}`);
  await expect.poll(listed, { interval: 5, timeout: 60_000 }).toEqual([]);
}
