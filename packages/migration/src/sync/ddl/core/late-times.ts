/** Outside strict mode, a server whose TIMESTAMP ends in 2038 turns a later time into zero, and one whose ends in 2106 keeps it. */
import { type AlterTable, type ByteString, findColumn, type TableDefinition } from "@skein/mysql";
import { bytesOf, nameLiteral } from "../../../target/core/meta-tables.ts";
import type { ValueDifference } from "./family-differences.ts";

export function lateTimes(change: AlterTable["changes"][number], table: TableDefinition | undefined): ValueDifference | null {
  if (change.kind !== "addColumn" && change.kind !== "modifyColumn" && change.kind !== "changeColumn") return null;
  const { name, type, defaultSql = "" } = change.column;
  if (type.name !== "timestamp") return null;
  const columnNamed = (wanted: string) => findColumn(table?.columns ?? [], wanted);
  const old = columnNamed(change.kind === "changeColumn" ? change.from : name);
  // The margins cover every time zone.
  const lateRows = (value: ByteString) => ({
    condition: `CAST(${value} AS DATETIME) BETWEEN '2038-01-18' AND '2106-02-08'`,
    problem: `${name} would get times after January 2038, which only one of the two servers holds in a TIMESTAMP`,
  });
  if (change.kind !== "addColumn") return old === undefined || old.type.name === "timestamp" ? null : lateRows(nameLiteral(old.name));
  return old === undefined && defaultSql.startsWith("(") ? lateRows(bytesOf(defaultSql)) : null;
}
