/** Tasks that give tables other places in the target or leave some out, and statements that move tables across those rules. */
import type { Random } from "@skein/base";
import type { DatabaseServer } from "@skein/servers";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";

export const sourceSchemas = ["Shop", "crm", "old"] as const;
const tableNames = ["Orders", "items", "Log", "tmp"];

/** `schema` or `schema.table`, in the source and in the target. No two tables end up in one. */
const routeSets: readonly Readonly<Record<string, string>>[] = [
  {},
  { Shop: "Store" },
  { Shop: "crm", crm: "Shop" },
  { Shop: "crm", crm: "Store" },
  { "Shop.Orders": "Shop.Sales" },
  { "Shop.Orders": "Store.Orders" },
  { "Shop.Orders": "crm.Sales" },
  { "Shop.Orders": "Shop.items", "Shop.items": "Shop.Orders" },
  { Shop: "Store", "Shop.Log": "Store.History", "crm.items": "Store.Goods" },
];
const ignoredSets: readonly (readonly string[])[] = [[], [], [], ["old"], ["Shop.tmp"], ["old", "crm.Log"]];

export interface Layout {
  readonly text: string;
  readonly rules: Pick<SubtaskConfig, "routes" | "blockAllowList">;
  /** The `schema.table` in the target, worked out without the router. */
  readonly placeOf: (name: string) => string;
  readonly isMigrated: (name: string) => boolean;
}

function partsOf(name: string) {
  const [schema = "", table = ""] = name.split(".");
  return { schema, table };
}

export function randomLayout(random: Random): Layout {
  const [moves, ignored] = [random.pick(routeSets), random.pick(ignoredSets)];
  const routes = Object.entries(moves).map(([from, to]) => ({
    schemaPattern: partsOf(from).schema,
    tablePattern: partsOf(from).table,
    targetSchema: partsOf(to).schema,
    targetTable: partsOf(to).table,
    extractTable: null,
    extractSchema: null,
    extractSource: null,
  }));
  const ignoreTables = ignored.filter((name) => name.includes(".")).map(partsOf);
  const ignoreDbs = ignored.filter((name) => !name.includes("."));
  const isSame = (one: string, other: string) => one.toLowerCase() === other.toLowerCase();
  const moved = (name: string) => Object.entries(moves).find(([from]) => isSame(from, name))?.[1];
  return {
    text: JSON.stringify({ moves, ignored }),
    rules: { routes, blockAllowList: { ...emptyTableFilter, ignoreDbs, ignoreTables } },
    placeOf: (name) => moved(name) ?? `${moved(partsOf(name).schema) ?? partsOf(name).schema}.${partsOf(name).table}`,
    isMigrated: (name) => !ignored.some((each) => isSame(each, name) || isSame(each, partsOf(name).schema)),
  };
}

/** Each as `schema.table`. */
export async function tablesOf(server: DatabaseServer): Promise<string[]> {
  const rows = await server.sql(`SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) name FROM information_schema.TABLES
    WHERE LOWER(TABLE_SCHEMA) IN ('shop', 'crm', 'old', 'store')`);
  return rows.map(({ name }) => String(name)).sort();
}

function createTable(random: Random, name: string, more = ""): string[] {
  const id = random.pick(["INT AUTO_INCREMENT PRIMARY KEY", "INT AUTO_INCREMENT PRIMARY KEY", "INT"]);
  return [
    `CREATE TABLE ${name} (id ${id}, a INT, p INT, s VARCHAR(9) DEFAULT 'é'${more})`,
    `INSERT ${name} (id, a, p) VALUES (1, ${random.below(1e6)}, NULL), (2, 2, NULL), (3, 3, NULL)`,
  ];
}

const collations = ["latin1_swedish_ci", "utf8mb4_general_ci", "utf8mb4_bin"];
const createSchema = (random: Random, schema: string) => `CREATE DATABASE IF NOT EXISTS ${schema} COLLATE ${random.pick(collations)}`;

export function firstTables(random: Random): string[] {
  return [
    ...sourceSchemas.map((schema) => createSchema(random, schema)),
    ...["Shop.Orders", "Shop.items", "crm.items", "crm.Log", "old.Orders"].flatMap((name) => createTable(random, name)),
  ];
}

/** The server refuses some of them. */
export async function randomMove(random: Random, source: DatabaseServer): Promise<string[]> {
  const listed = (await tablesOf(source)).map((name) => name.toLowerCase());
  const all = sourceSchemas.flatMap((schema) => tableNames.map((table) => `${schema}.${table}`));
  const [current, schema] = [random.pick(sourceSchemas), random.pick(sourceSchemas)];
  const pick = (isPresent: boolean) => {
    const names = all.filter((name) => listed.includes(name.toLowerCase()) === isPresent);
    const name = random.pick(names.length === 0 ? all : names);
    return random.chance(0.7) ? name.replace(`${current}.`, "") : name;
  };
  const [table, other, free, spare] = [pick(true), pick(true), pick(false), pick(false)];
  const writes = (name: string) => [
    `INSERT ${name} (a) VALUES (${random.below(1e6)})`,
    `UPDATE ${name} SET a = a + 1 WHERE id = ${random.between(1, 4)}`,
    `DELETE FROM ${name} WHERE id = ${random.between(1, 6)}`,
  ];
  const column = `x${random.below(2)}`;
  const key = `FOREIGN KEY (p) REFERENCES ${other} (id) ON DELETE CASCADE`;
  const statements = random.pick<() => string[]>([
    () => writes(table),
    () => writes(table),
    () => createTable(random, free),
    () => [...createTable(random, free, `, ${key}`), `UPDATE IGNORE ${free} SET p = id`, ...writes(other)],
    () => [`ALTER TABLE ${table} ADD ${key}`, `UPDATE IGNORE ${table} SET p = id`, ...writes(other)],
    () => [`CREATE TABLE IF NOT EXISTS ${random.pick([free, other])} LIKE ${table}`, `INSERT ${free} SELECT * FROM ${table}`],
    () => [`CREATE TABLE ${free} SELECT * FROM ${table}`],
    () => [`DROP TABLE IF EXISTS ${table}`, ...createTable(random, table)],
    () => [`DROP TABLE IF EXISTS ${free}, ${table}`],
    () => [`TRUNCATE ${table}`, ...writes(table)],
    () => [`RENAME TABLE ${table} TO ${free}`, ...writes(free)],
    () => [`RENAME TABLE ${table} TO ${free}, ${other} TO ${random.pick([table, spare])}`],
    () => [`RENAME TABLE ${table} TO ${free}, ${other} TO ${table}, ${free} TO ${other}`],
    () => [`RENAME TABLE ${table} TO ${free}`, `CREATE TABLE ${table} LIKE ${free}`, ...writes(table)],
    () => [`ALTER TABLE ${table} ADD ${column} INT DEFAULT 7 FIRST, RENAME TO ${free}`, ...writes(free)],
    () => [`ALTER TABLE ${table} ${random.pick([`ADD ${column} CHAR(2) DEFAULT 'ü' AFTER id`, `DROP ${column}`])}`, ...writes(table)],
    () => [`ALTER TABLE ${table} AUTO_INCREMENT = ${random.between(100, 999)}`],
    () => [`CREATE INDEX ia ON ${table} (a)`],
    () => [`ALTER DATABASE ${random.pick(["", schema])} COLLATE ${random.pick(collations)}`],
    () => [`DROP DATABASE ${schema}`],
    () => [`DROP DATABASE ${schema}`, createSchema(random, schema), ...createTable(random, `${schema}.${random.pick(tableNames)}`)],
  ])();
  return [createSchema(random, current), `USE ${current}`, ...statements];
}
