/** The statements that give the target the source's rows. */
import { type ByteString, exactJsonSql, hasJsonMarks, markJson, quoteByteString } from "@skein/mysql";
import { type ComparedTable, nameOf } from "../../compare/core/compared-table.ts";
import { hasKey } from "../../compare/core/conditions.ts";
import type { CountedRow, Difference, RowKey, TextRow } from "../../compare/core/rows.ts";
import { lacksTransactions, tableKind } from "../../copy/core/row-rules.ts";
import { takesSameValues } from "../../target/core/strictness.ts";

export interface RepairStatement {
  readonly kind: "delete" | "update" | "insert";
  readonly sql: ByteString;
  /** Any other count of affected rows means that the target has changed since it was compared. */
  readonly rows: number;
  /** Some column of the target is narrower, so a value that does not fit must fail. */
  readonly isStrict: boolean;
}

interface RowRepair {
  readonly table: ComparedTable;
  /** Of one row: see `rowByRow`. */
  readonly difference: Difference;
}

export function repairedRows({ source, target }: Difference): Readonly<Record<"delete" | "insert" | "overwrite", number>> {
  const count = (rows: readonly CountedRow[]) => rows.reduce((sum, { copies }) => sum + copies, 0);
  const overwrite = Math.min(count(source), count(target));
  return { delete: count(target) - overwrite, insert: count(source) - overwrite, overwrite };
}

/**
 * Deletes come first: they free unique values that other rows need. With GTIDs, MySQL takes a table without transactions only before
 * any other.
 */
export function repairStatements(repairs: readonly RowRepair[]): (RepairStatement & { readonly table: string })[] {
  const byKind = Map.groupBy(repairs, ({ table }) => lacksTransactions(table.target.definition));
  return [true, false].flatMap((lacks) => {
    const all = (byKind.get(lacks) ?? []).flatMap(({ table, difference }) =>
      statementsFor(table, difference).map((statement) => ({ ...statement, table: nameOf(table.target.definition) })),
    );
    return (["delete", "update", "insert"] as const).flatMap((wanted) => all.filter(({ kind }) => kind === wanted));
  });
}

function statementsFor(table: ComparedTable, { key, source, target }: Difference): RepairStatement[] {
  const { sql: name, definition, columns } = table.target;
  const isStrict = !table.sources.every((side) => takesSameValues(side.definition, definition));
  const written = columns.flatMap(({ sql, index }, at) => (definition.columns[index]?.generated === undefined ? [{ sql, at }] : []));
  const [wanted] = source;
  const [present] = target;
  // Replacing the row would lose the columns that only the target has.
  if (table.targetOnly.length > 0 && source.length === 1 && target.length === 1 && wanted?.copies === 1 && present?.copies === 1) {
    const values = written.map(({ sql, at }) => `${sql}=${valueSql(table, wanted.row, at)}`).join(",");
    return [{ kind: "update", sql: `UPDATE ${name} SET ${values} WHERE ${isRow(table, key, present.row)} LIMIT 1`, rows: 1, isStrict }];
  }
  const deletes = target.map(({ row, copies }): RepairStatement => {
    return { kind: "delete", sql: `DELETE FROM ${name} WHERE ${isRow(table, key, row)} LIMIT ${copies}`, rows: copies, isStrict: false };
  });
  const inserts = source.flatMap(({ row, copies }) => {
    const values = written.map(({ at }) => valueSql(table, row, at)).join(",");
    const sql = `INSERT INTO ${name} (${written.map((column) => column.sql).join(",")}) VALUES (${values})`;
    return Array.from({ length: copies }, (): RepairStatement => ({ kind: "insert", sql, rows: 1, isStrict }));
  });
  // An INSERT replaces a sequence's only row, and nothing else can change it.
  return tableKind(definition) === "sequence" ? inserts : [...deletes, ...inserts];
}

function valueSql({ columns, typedJson }: ComparedTable, row: TextRow, at: number): ByteString {
  const value = row[at] ?? null;
  if (value === null) return "NULL";
  const marked = typedJson.includes(at) ? markJson(value, row[columns.length + typedJson.indexOf(at)] ?? null) : "";
  return hasJsonMarks(marked) ? exactJsonSql(marked) : (columns[at]?.literal(value) ?? "NULL");
}

/** Matches byte for byte, since a collation may treat other rows as equal. */
function isRow(table: ComparedTable, key: RowKey, row: TextRow): ByteString {
  const exact = table.target.columns.map(({ select, type }, at) => {
    const value = row[at] ?? null;
    if (value === null) return `${select} IS NULL`;
    if (type.name === "float" || type.name === "double") return `${select}=${quoteByteString(value)}`;
    return `CAST(CONCAT(${select}) AS BINARY)=_binary${quoteByteString(value)}`;
  });
  return [`(${hasKey(table, [key])(table.target)})`, ...exact].join(" AND ");
}
