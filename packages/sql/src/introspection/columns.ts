/** Listings of columns. */

import {
  collationNamed,
  columnTypeOf,
  decodeUtf8,
  floatingScale,
  isNumeric,
  isString,
  isTemporal,
  type SqlType,
  sqlTypeOf,
} from "@skein/expression";
import type { IndexDefinition } from "@skein/mysql";
import { type ColumnDefinition, parseSqlExpression, parseSqlQuery, quoteTable, typeFacts } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import { fullAccess } from "../context/full-access.ts";
import { prepareQuery } from "../plan/prepare-query.ts";
import { withShownDefault } from "../write/literal-defaults.ts";
import { type Fields, integer, text, yesOrNo } from "./fields.ts";
import { typeSql } from "./show-create.ts";
import { type Listed, tableNameFields } from "./tables.ts";

export interface ColumnItem {
  readonly table: Listed;
  readonly column: ColumnDefinition;
  readonly type: SqlType;
  readonly position: number;
  readonly privileges: string;
}

const columnPrivileges = ["SELECT", "INSERT", "UPDATE", "REFERENCES"] as const;

/** Throws for a view that is no longer valid. */
export function columnItems(table: Listed, context: PlanningContext): ColumnItem[] {
  const granted = columnPrivileges.filter((privilege) => context.access.has(privilege, table.database, table.name));
  const privileges = granted.join(",").toLowerCase();
  return definitionsOf(table, context).map((column, at) => ({ table, column, type: sqlTypeOf(column.type), position: at + 1, privileges }));
}

function definitionsOf(table: Listed, context: PlanningContext): readonly ColumnDefinition[] {
  if (table.kind === "table") return table.definition.columns.map((column) => withShownDefault(column, context));
  const query = parseSqlQuery(`SELECT * FROM ${quoteTable(table.database, table.name)}`);
  const { columns } = prepareQuery(query, { ...context, access: fullAccess });
  return columns.map(({ name, type, origin }) => ({ name, type: columnTypeOf(type), nullable: origin?.isNotNull !== true }));
}

export const columnFields = {
  ...tableNameFields,
  COLUMN_NAME: text(({ column }) => column.name),
  ORDINAL_POSITION: integer(({ position }) => position),
  COLUMN_DEFAULT: text(({ column }) => defaultText(column)),
  IS_NULLABLE: yesOrNo(({ column }) => column.nullable),
  DATA_TYPE: text(({ type }) => type.name),
  CHARACTER_MAXIMUM_LENGTH: integer(({ type }) => (isString(type) ? type.length : undefined)),
  CHARACTER_OCTET_LENGTH: integer(octetLength),
  NUMERIC_PRECISION: integer(({ type }) => numericPrecision(type)),
  NUMERIC_SCALE: integer(({ type }) => (hasScale(type) ? type.scale : undefined)),
  DATETIME_PRECISION: integer(({ type }) => (isTemporal(type) && type.kind !== "date" ? type.scale : undefined)),
  CHARACTER_SET_NAME: text(({ column }) => column.type.charset ?? undefined),
  COLLATION_NAME: text(({ column }) => column.type.collation ?? undefined),
  COLUMN_TYPE: text(({ column }) => typeSql(column.type)),
  COLUMN_KEY: text(keyRole),
  // Without DEFAULT_GENERATED: mydumper 0.10 takes such a column for a generated one, and silently leaves its values out of the dump.
  EXTRA: text(({ column }) => extra(column, { marksDefault: false })),
  PRIVILEGES: text(({ privileges }) => privileges),
  COLUMN_COMMENT: text(({ column }) => column.comment ?? ""),
  GENERATION_EXPRESSION: text(({ column }) => column.generated?.expression ?? ""),
  SRS_ID: integer(),
} satisfies Fields<ColumnItem>;

export function showColumnFields(isFull: boolean): Fields<ColumnItem> {
  return {
    Field: columnFields.COLUMN_NAME,
    Type: columnFields.COLUMN_TYPE,
    ...(isFull ? { Collation: columnFields.COLLATION_NAME } : {}),
    Null: columnFields.IS_NULLABLE,
    Key: columnFields.COLUMN_KEY,
    Default: columnFields.COLUMN_DEFAULT,
    Extra: text(({ column }) => extra(column, { marksDefault: true })),
    ...(isFull ? { Privileges: columnFields.PRIVILEGES, Comment: columnFields.COLUMN_COMMENT } : {}),
  };
}

function defaultText({ defaultSql }: ColumnDefinition): string | undefined {
  if (defaultSql === undefined || defaultSql === "NULL") return undefined;
  if (defaultSql.startsWith("(")) return defaultSql.slice(1, -1);
  const parsed = parseSqlExpression(defaultSql);
  return parsed.kind === "literal" && parsed.type === "string" ? decodeUtf8(parsed.value) : defaultSql;
}

function octetLength({ column, type }: ColumnItem): number | undefined {
  return isString(type) ? (typeFacts[column.type.name].bytesMax ?? type.length * collationNamed(type.collation).bytesMax) : undefined;
}

function numericPrecision(type: SqlType): number | undefined {
  // MySQL reports the signed precision for both forms.
  if (type.name === "mediumint") return 7;
  return isNumeric(type) && type.name !== "year" ? type.length : undefined;
}

const hasScale = (type: SqlType) => numericPrecision(type) !== undefined && type.name !== "bit" && type.scale !== floatingScale;

function keyRole({ table, column }: ColumnItem): string {
  if (table.kind !== "table") return "";
  const { indexes, columns } = table.definition;
  const identifiesRows = ({ kind, parts }: IndexDefinition) =>
    kind === "unique" &&
    parts.every((part) => part.prefixLength === undefined && columns.some(({ name, nullable }) => name === part.column && !nullable));
  const primary = indexes.find(({ kind }) => kind === "primary") ?? indexes.find(identifiesRows);
  if (primary?.parts.some((part) => part.column === column.name)) return "PRI";
  const led = indexes.filter(({ parts }) => parts[0]?.column === column.name);
  if (led.some(({ kind, parts }) => kind === "unique" && parts.length === 1)) return "UNI";
  return led.length > 0 ? "MUL" : "";
}

function extra(
  { autoIncrement, defaultSql = "", onUpdateSql, generated, invisible }: ColumnDefinition,
  { marksDefault }: { marksDefault: boolean },
): string {
  const parts = [
    autoIncrement && "auto_increment",
    marksDefault && /^(\(|CURRENT_TIMESTAMP)/.test(defaultSql) && "DEFAULT_GENERATED",
    onUpdateSql !== undefined && `on update ${onUpdateSql}`,
    generated !== undefined && `${generated.stored ? "STORED" : "VIRTUAL"} GENERATED`,
    invisible && "INVISIBLE",
  ];
  return parts.filter(Boolean).join(" ");
}
