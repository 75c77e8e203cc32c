/** Defaults that the source and the target both accept, but read differently. */

import {
  type AlterTable,
  type ColumnDefinition,
  type ColumnSpec,
  findColumn,
  isLargeType,
  type ServerFlavor,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { computed, dependsOnServer, mentions } from "../../../check/core/dependencies.ts";

/** A bare number is a member's name in MySQL 9.7 and its position elsewhere, so the member that the source chose is quoted. */
export function withQuotedMembers(statement: AlterTable, after: TableDefinition): AlterTable {
  const quoted = <Spec extends Pick<ColumnSpec, "name" | "defaultSql">>(spec: Spec): Spec => {
    const { type, defaultSql } = findColumn(after.columns, spec.name) ?? {};
    return type?.name === "enum" && defaultSql !== undefined && /^\d+$/.test(spec.defaultSql ?? "") ? { ...spec, defaultSql } : spec;
  };
  return {
    ...statement,
    changes: statement.changes.map((change) =>
      change.kind === "addColumn" || change.kind === "modifyColumn" || change.kind === "changeColumn"
        ? { ...change, column: quoted(change.column) }
        : change,
    ),
  };
}

interface Servers {
  readonly source: ServerFlavor;
  readonly sourceVersion: number;
  readonly isOtherFamily: boolean;
  readonly isOtherVersion: boolean;
}

/** Whether the target may fill a new column with another value. `sql` is the statement as it was written. */
export function mayBeMisread({ type, defaultSql = "" }: ColumnSpec, sql: string, servers: Servers): boolean {
  const { source, sourceVersion, isOtherFamily, isOtherVersion } = servers;
  const isExpression = defaultSql.startsWith("(") || isLargeType(type.name) || type.name === "json";
  // MariaDB garbles a string with a charset when it stores an expression. It gets MySQL's without one, or in hex.
  const isGarbled = ([, charset = "", text = ""]: RegExpExecArray) =>
    source === "mariadb"
      ? /[^ -~]/.test(text) || (charset.toLowerCase() === "binary" && text.includes("\\"))
      : isOtherFamily && !/^(?:utf8|binary)/i.test(charset) && /\P{ASCII}/u.test(text);
  if (isExpression && [...defaultSql.matchAll(/(?<![\w'])_(\w+) ?'((?:[^'\\]|''|\\.)*)'/gs)].some(isGarbled)) return true;
  if (/^\d+$/.test(defaultSql) && type.members?.includes(defaultSql) === true) {
    // The tracker does not know which release before 9.7 began to take the name.
    const isUnknown = type.name === "set" || (source === "mysql" && sourceVersion >= 90_000 && sourceVersion < 90_700);
    return isUnknown && (isOtherFamily || (source === "mysql" && isOtherVersion));
  }
  if (!isOtherFamily) return false;
  const { family } = typeFacts[type.name];
  // Only MariaDB tells x'31', a string, from 0x31, a number.
  if (family === "integer" || family === "decimal" || family === "float") return /^\(?0x/.test(defaultSql) && /\bx'/i.test(sql);
  if (family !== "temporal") return false;
  if (type.name === "date" && /23:59:59\.[5-9]/.test(defaultSql)) return true;
  if (!isExpression) return false;
  // MariaDB gives the current time the column's precision, and cuts the digits that MySQL rounds.
  const { decimals = 0 } = type;
  if (/^\((?:now|current_timestamp|localtime(?:stamp)?)(?:\(0?\))?\)$/i.test(defaultSql)) return source === "mariadb" && decimals > 0;
  return Number(/(?:now|time|timestamp)\((\d)\)/i.exec(defaultSql)?.[1] ?? 0) > decimals;
}

/** For a new column that is filled from the other columns of each row. Servers differ in the range of their Unix times and TIMESTAMPs. */
export function mayBeComputedDifferently({ type, defaultSql = "" }: ColumnDefinition, table: TableDefinition, servers: Servers): boolean {
  if (!table.columns.some(({ name }) => mentions(defaultSql, name))) return false;
  if (type.name === "timestamp" || /\b(?:unix_timestamp|from_unixtime)\s*\(/i.test(defaultSql))
    return servers.isOtherFamily || servers.isOtherVersion;
  return servers.isOtherFamily && dependsOnServer(computed(defaultSql, type), table);
}
