/** Small tables with few distinct values, so that random conditions and joins often match. */
import type { Random } from "@skein/base";

export type Kind = "number" | "text" | "date";

export const tableNames = ["t1", "t2", "t3"];

export const literals: Record<Kind, readonly string[]> = {
  number: ["-2", "0", "1", "1", "2", "3", "4", "7", "1.5", "2.00", "300", "-0.5"],
  text: ["''", "'a'", "'A'", "'ab'", "'aB'", "'abc'", "'a c'", "'b'", "'ba'", "'c'"],
  date: ["DATE '2024-01-01'", "DATE '2024-01-02'", "DATE '2024-02-29'", "TIMESTAMP '2024-01-01 12:00:00'"],
};

interface ColumnChoice {
  readonly name: string;
  readonly kind: Kind;
  readonly types: readonly string[];
  readonly values: readonly string[];
}

export const dataColumns: readonly ColumnChoice[] = [
  { name: "a", kind: "number", types: ["INT", "TINYINT", "BIGINT"], values: ["-2", "0", "1", "2", "3"] },
  { name: "b", kind: "number", types: ["INT", "SMALLINT UNSIGNED"], values: ["0", "1", "2", "4", "7"] },
  { name: "c", kind: "number", types: ["DECIMAL(6,2)", "DECIMAL(4,1)", "DOUBLE"], values: ["-0.5", "0", "1", "1.5", "2"] },
  { name: "s", kind: "text", types: ["VARCHAR(8)", "CHAR(4)"], values: literals.text },
  { name: "d", kind: "date", types: ["DATE", "DATETIME"], values: ["'2024-01-01'", "'2024-01-02'", "'2024-02-29'"] },
];

export const times = <Item>(count: number, make: (at: number) => Item): Item[] => Array.from({ length: count }, (_, at) => make(at));

/** SQL that creates the same rows with random keys and without any. `id` is unique in both. */
export function randomTables(random: Random): { withKeys: string; withoutKeys: string } {
  const tables = tableNames.map((name) => randomTable(name, random));
  return { withKeys: tables.map((sql) => sql(true)).join(";\n"), withoutKeys: tables.map((sql) => sql(false)).join(";\n") };
}

function randomTable(name: string, random: Random): (hasKeys: boolean) => string {
  const primaryKey = random.pick([[], ["id"], ["id"], ["a", "id"], ["s", "b", "id"]]);
  const columns = ["id INT NOT NULL", ...dataColumns.map((column) => `${column.name} ${random.pick(column.types)}`)];
  const keys = times(random.between(1, 4), (at) => randomKey(`k${at}`, random));
  if (primaryKey.length > 0) keys.push(`PRIMARY KEY (${primaryKey.join()})`);
  const valueOf = (column: ColumnChoice) =>
    !primaryKey.includes(column.name) && random.chance(0.15) ? "NULL" : random.pick(column.values);
  const rows = times(random.between(3, 14), (at) => `(${((at * 5) % 17) - 2}, ${dataColumns.map(valueOf).join()})`);
  return (hasKeys) =>
    `CREATE TABLE ${name} (${[...columns, ...(hasKeys ? keys : [])].join(", ")}) COLLATE utf8mb4_general_ci; INSERT INTO ${name} VALUES ${rows.join()}`;
}

function randomKey(name: string, random: Random): string {
  const names = new Set(times(random.between(0, 3), () => random.pick(dataColumns).name));
  const parts = [...names].map((column) => (column === "s" && random.chance(0.4) ? "s(2)" : column));
  return parts.length === 0 || random.chance(0.2) ? `UNIQUE ${name} (${[...parts, "id"].join()})` : `KEY ${name} (${parts.join()})`;
}
