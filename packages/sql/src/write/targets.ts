/** The tables of an UPDATE or DELETE, and their parts of the rows that the planner selects. */
import { assert } from "@skein/base";
import type { Handle, Row, Value } from "@skein/expression";
import type { Ast, ByteString, TableName } from "@skein/mysql";
import { sameName, type Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import type { Privilege } from "../context/privileges.ts";
import type { TargetTable } from "../plan/target-rows.ts";
import type { BatchWriter } from "./batch-writer.ts";
import { writeErrors } from "./errors.ts";
import { writableTable } from "./resolve-names.ts";
import { codecOf, type StoredRow } from "./table-codec.ts";

/** An operand of the FROM clause. */
export interface Candidate {
  readonly alias: string;
  /** Undefined for a derived table or a common table expression. */
  readonly name: Required<TableName> | undefined;
}

export function candidatesOf({ from, with: common }: Ast.RowSelection, planning: PlanningContext): Candidate[] {
  const visit = (reference: Ast.TableReference): Candidate[] => {
    if (reference.kind === "join") return [...visit(reference.left), ...visit(reference.right)];
    if (reference.kind !== "table") return [{ alias: reference.alias, name: undefined }];
    const { schema, name } = reference.table;
    const isCommon = schema === undefined && common?.tables.some((table) => sameName(table.name, name));
    return [{ alias: reference.alias ?? name, name: isCommon ? undefined : { schema: databaseOf(reference.table, planning), name } }];
  };
  return visit(from);
}

export function tableToChange({ alias, name }: Candidate, privilege: Privilege, planning: PlanningContext): Table {
  if (name === undefined) throw writeErrors.notUpdatable(alias);
  return writableTable(name, [privilege], planning);
}

export function plannedTarget(planned: readonly TargetTable[], alias: string, table: Table): TargetTable {
  const target = planned.find((each) => each.table === table && each.alias === alias);
  assert(target !== undefined, "the plan returns the rows of every table");
  return target;
}

/** Undefined on the empty side of an outer join. */
export function recordKeyIn(row: Row, { table, handleColumn }: TargetTable): ByteString | undefined {
  const handle = row[handleColumn] as Handle | null;
  return handle === null ? undefined : codecOf(table).recordKey(handle);
}

export const valuesIn = (row: Row, { table, offset }: TargetTable): Value[] => row.slice(offset, offset + table.columns.length);

export const storedRowIn = (row: Row, target: TargetTable): StoredRow =>
  codecOf(target.table).stored(valuesIn(row, target), row[target.handleColumn] as Handle);

export function lockRecords(rows: readonly Row[], targets: readonly TargetTable[], writer: BatchWriter): Promise<void> {
  return writer.locked.lock(targets.flatMap((target) => rows.flatMap((row) => recordKeyIn(row, target) ?? [])));
}

/** Undefined if the row is gone. */
export async function currentRow(row: Row, target: TargetTable, writer: BatchWriter): Promise<StoredRow | undefined> {
  const key = recordKeyIn(row, target);
  if (key === undefined) return undefined;
  const record = await writer.locked.lockAndGet(key);
  return record === null ? undefined : codecOf(target.table).read(key, record);
}
