/** The columns of CREATE TABLE … SELECT. */
import { columnTypeOf, notSupported, type SqlType } from "@skein/expression";
import { type ColumnSpec, type ColumnType, type CreateTable, parseSqlQuery, type TypeSpec } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import type { PlanningContext } from "../../context/context.ts";
import type { ResultColumn } from "../../context/result.ts";
import { prepareQuery } from "../../plan/prepare-query.ts";
import { writeErrors } from "../../write/errors.ts";
import { ddlErrors } from "../errors.ts";
import type { Draft } from "./draft.ts";
import { hasDefaultExpression } from "./expressions.ts";
import { checkDistinct } from "./names.ts";

/** As in MySQL, longer computed strings become TEXT or BLOB. */
const varcharLengthMax = 512;

const refused = (what: string) => notSupported(`${what} in CREATE TABLE ... SELECT; create the table, then use INSERT ... SELECT`);

/** Columns that are only declared come first. A declaration overrides the type of a selected column. */
export function withSelectedColumns(statement: CreateTable, sql: string, draft: Draft): CreateTable {
  if (/^(IGNORE|REPLACE)\b/i.test(sql)) throw refused("IGNORE and REPLACE");
  if (statement.foreignKeys.length > 0 || statement.columns.some(({ references }) => references)) throw refused("foreign keys");
  const { columns, isLocking } = prepareQuery(parseSqlQuery(sql), planningForJob(draft));
  if (isLocking) throw refused("locking reads");
  checkDistinct(
    columns.map(({ name }) => name),
    ddlErrors.duplicateColumn,
  );
  const selected = columns.map((column) => statement.columns.find(({ name }) => sameName(name, column.name)) ?? columnFor(column, draft));
  for (const { name, generated } of selected) if (generated !== undefined) throw writeErrors.generatedValue(name, statement.table.name);
  return { ...statement, columns: [...statement.columns.filter((column) => !selected.includes(column)), ...selected] };
}

/** The job runs the query without a session. It claims the query's tables, so that they keep their form until then. */
function planningForJob(draft: Draft): PlanningContext {
  return {
    ...draft.context,
    schema: { ...draft.schema, table: (database, name) => draft.find({ database, name }) },
    variable() {
      throw refused("variables");
    },
    virtualTable(database, name) {
      if (draft.context.virtualTable(database, name) !== undefined) throw refused("system views");
      return undefined;
    },
  };
}

function columnFor({ name, type, origin }: ResultColumn, { schema }: Draft): ColumnSpec {
  const table = origin && schema.table(origin.database, origin.table);
  const source = table?.kind === "table" ? table.definition.columns.find((column) => column.name === origin?.column) : undefined;
  const named = { name, ...(origin?.isNotNull && { nullable: false }) };
  if (source === undefined) return { ...named, type: computedType(type) };
  const { onUpdateSql, comment } = source;
  const defaultSql = source.autoIncrement ? "0" : source.defaultSql;
  return {
    ...named,
    type: typeSpecOf(source.type),
    // An expression may name columns that the new table lacks.
    ...(defaultSql !== undefined && !hasDefaultExpression(source) && { defaultSql }),
    ...(onUpdateSql !== undefined && { onUpdateSql }),
    ...(comment !== undefined && { comment }),
  };
}

function computedType(type: SqlType): TypeSpec {
  const spec = typeSpecOf(columnTypeOf(type));
  if (type.name === "double") return { name: "double" };
  if (type.kind !== "string" || spec.length === undefined || spec.length <= varcharLengthMax) return spec;
  const { length: _length, ...unsized } = spec;
  return { ...unsized, name: type.collation === "binary" ? "longblob" : "longtext" };
}

function typeSpecOf({ charset, collation, ...type }: ColumnType): TypeSpec {
  return { ...type, ...(charset && collation ? { charset, collation } : {}) };
}
