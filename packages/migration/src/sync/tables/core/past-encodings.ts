/**
 * The binlog may omit charsets, signedness and the members of an ENUM or SET. If the source's current table and the target's disagree on
 * them, either the target differs on purpose or a pending ALTER has changed the source.
 */
import { type ColumnDefinition, type DdlStatement, statementTables, type TableDefinition } from "@skein/mysql";
import { standsForJson } from "./first-structure.ts";

export function encodeDifferently(present: TableDefinition, target: TableDefinition): boolean {
  const differs = (column: ColumnDefinition) => (differingTwin(column, target) ?? fewerMembers(column, target)) !== undefined;
  return present.charset !== target.charset || present.columns.some(differs);
}

/** The present table, with the target's encodings wherever a pending statement explains the difference. */
export function withPastEncodings(present: TableDefinition, target: TableDefinition, pending: readonly DdlStatement[]): TableDefinition {
  const changes = pending.flatMap((statement) =>
    statement.kind === "alterTable" && isSameName(statement.table.schema, present.schema) && isSameName(statement.table.name, present.name)
      ? statement.changes
      : [],
  );
  const isConverted = changes.some(({ kind }) => kind === "convertCharset");
  const hasNewDefault =
    isConverted ||
    changes.some(
      (change) => change.kind === "options" && change.options.some(({ name }) => name === "CHARACTER SET" || name === "COLLATE"),
    );
  const redefined = changes.flatMap((change) => ("column" in change ? [change.column] : []));
  const withPastMembers = (column: ColumnDefinition): ColumnDefinition => {
    const members = redefined.some(({ name }) => isSameName(name, column.name)) ? fewerMembers(column, target) : undefined;
    return members === undefined ? column : { ...column, type: { ...column.type, members } };
  };
  const columns = present.columns.map(withPastMembers).map((column) => {
    const twin = differingTwin(column, target);
    // JSON has no charset, although the text that stands for it in MariaDB does.
    if (twin === undefined || standsForJson(twin, column.type)) return column;
    const specs = redefined.filter(({ name }) => isSameName(name, column.name));
    // MODIFY without a charset gives the column the table's default.
    const changesAnyway = hasNewDefault || twin.type.charset !== target.charset;
    const isExplained =
      (isConverted && typeof twin.type.charset === "string") ||
      specs.some(({ type }) => changesAnyway || (type.charset ?? type.collation) !== undefined);
    return isExplained ? { ...column, type: twin.type } : column;
  });
  const { charset, collation } = hasNewDefault ? target : present;
  return { ...present, charset, collation, columns };
}

/** Whether the table was altered, or its name now belongs to a different one. */
export function isRedefined(schema: string, name: string, pending: readonly DdlStatement[]): boolean {
  return pending
    .filter(({ kind }) => kind !== "createIndex" && kind !== "dropIndex" && kind !== "truncateTable")
    .flatMap(statementTables)
    .some((table) => isSameName(table.schema, schema) && isSameName(table.name, name));
}

function differingTwin({ name, type }: ColumnDefinition, target: TableDefinition): ColumnDefinition | undefined {
  const twin = target.columns.find((column) => isSameName(column.name, name));
  return twin?.type.charset === type.charset && twin?.type.unsigned === type.unsigned ? undefined : twin;
}

/** The target's members, if the source has only more at the end. Any other order may be the user's own, and says nothing about the past. */
function fewerMembers({ name, type }: ColumnDefinition, target: TableDefinition): ColumnDefinition["type"]["members"] {
  const twin = target.columns.find((column) => isSameName(column.name, name))?.type;
  const { members = [] } = type;
  if (twin?.name !== type.name || twin.members === undefined || twin.members.length >= members.length) return undefined;
  return twin.members.every((member, at) => member === members[at]) ? twin.members : undefined;
}

function isSameName(one: string | undefined, other: string): boolean {
  return one?.toLowerCase() === other.toLowerCase();
}
