/** Builds the CREATE TABLE that reproduces a tracked table in a target of any family. */
import { quoteTable } from "../../core/quote.ts";
import { type ColumnDefinition, type IndexDefinition, isUnique, type TableDefinition } from "../../core/table.ts";
import { isLargeType, typeFacts } from "../../core/type-facts.ts";
import { columnsIn } from "./alter-table.ts";
import type { CheckSpec, ColumnSpec, CreateTable, IndexSpec, PeriodSpec, TableOption, TypeSpec } from "./ast.ts";
import type { DdlDialect } from "./collations.ts";
import { ddlErrors } from "./errors.ts";
import { readsSequence } from "./family-functions.ts";
import { withShortParts } from "./long-keys.ts";
import { mysqlCheckFitter } from "./mysql-checks.ts";
import { type PrintOptions, printStatement } from "./printer.ts";
import type { Mutable } from "./table-builder.ts";

export interface TargetTable {
  /** Names the table with its schema. */
  readonly sql: string;
  /** What differs in the target, one sentence each; empty when nothing does. */
  readonly notes: readonly string[];
}

export interface TargetOptions extends PrintOptions {
  /** The target's version, as in versioned comments (101100). Default: newer than all known. */
  readonly version?: number;
  /** Default: true. */
  readonly ifNotExists?: boolean;
  /** The statement's AUTO_INCREMENT option, which is not part of a tracked structure. */
  readonly nextNumber?: TableOption;
}

/** VECTOR was added in MariaDB 11.7 and MySQL 9.0. */
const vectorSince: Record<DdlDialect, number> = { mariadb: 110_700, mysql: 90_000, tidb: 0 };
/** The first MariaDB with the `general1400` collations. */
const general1400Since = 110_500;

/**
 * Charsets and collations are spelled out for every column, so that the target's defaults make no difference. Throws 44020 for
 * features that the target has no equivalent for.
 */
export function targetCreateTable(table: TableDefinition, options: TargetOptions): TargetTable {
  try {
    return translate(table, options);
  } catch (error) {
    throw ddlErrors.noEqual.is(error) ? error.with({ annotate: `table ${quoteTable(table.schema, table.name)}` }) : error;
  }
}

function translate(table: TableDefinition, options: TargetOptions): TargetTable {
  const vector = table.columns.find((column) => column.type.name === "vector");
  if (vector !== undefined && options.version !== undefined && options.version < vectorSince[options.dialect]) {
    throw ddlErrors.noEqual([options.dialect, `the type vector (column ${vector.name})`]);
  }
  if (options.dialect === "mariadb") refuseGeneratedKey(table);
  if (options.dialect === "mariadb" && options.version !== undefined && options.version < general1400Since) refuseGeneral1400(table);
  const notes = new Set<string>();
  const statement = definitionToStatement(table);
  const tableOptions = [...(statement.options ?? []), ...(options.nextNumber === undefined ? [] : [options.nextNumber])];
  const withExists: CreateTable = { ...statement, options: tableOptions, ...(options.ifNotExists === false ? {} : { ifNotExists: true }) };
  const { dialect, collations } = options;
  const note = (text: string, isStorage?: boolean) => {
    if (!notes.has(text)) options.note?.(text, isStorage);
    notes.add(text);
  };
  const sql = printStatement(forTarget(withExists, table, dialect, note), { dialect, collations, note });
  return { sql, notes: [...notes] };
}

function refuseGeneral1400({ collation, columns }: TableDefinition): void {
  const lacked = [collation, ...columns.map(({ type }) => type.collation)].find((name) => name?.includes("_general1400_"));
  if (lacked !== undefined) throw ddlErrors.noEqual(["mariadb", `the collation ${lacked}`]);
}

/** MySQL takes a stored generated column into a primary key, MariaDB does not. */
function refuseGeneratedKey(table: TableDefinition): void {
  const primary = table.indexes.find(({ kind }) => kind === "primary");
  const generated = table.columns.find(
    (column) => column.generated !== undefined && primary?.parts.some((part) => part.column?.toLowerCase() === column.name.toLowerCase()),
  );
  if (generated !== undefined) throw ddlErrors.noEqual(["mariadb", `a primary key over a generated column (${generated.name})`]);
}

/** The statement that makes the table; building it again gives the same structure. */
export function definitionToStatement(table: TableDefinition): CreateTable {
  const options: TableOption[] = [];
  if (table.engine !== undefined) options.push({ name: "ENGINE", value: table.engine });
  options.push({ name: "CHARACTER SET", value: table.charset }, { name: "COLLATE", value: table.collation });
  if (table.rowFormat !== undefined) options.push({ name: "ROW_FORMAT", value: table.rowFormat });
  if (table.comment !== undefined) options.push({ name: "COMMENT", value: table.comment });
  const periods: PeriodSpec[] = [];
  let systemVersioning = false;
  for (const option of table.options ?? []) {
    const period = /^PERIOD FOR (.*) \((.*), (.*)\)$/s.exec(option);
    if (period !== null) periods.push({ name: period[1] as string, start: period[2] as string, end: period[3] as string });
    else if (option === "WITH SYSTEM VERSIONING") systemVersioning = true;
    else {
      const equals = option.indexOf("=");
      options.push({ name: option.slice(0, equals), value: option.slice(equals + 1) });
    }
  }
  return {
    kind: "createTable",
    table: { schema: table.schema, name: table.name },
    columns: table.columns.map(columnSpec),
    indexes: table.indexes.map(indexSpec),
    foreignKeys: table.foreignKeys.map((key) => ({
      name: key.name,
      columns: key.columns,
      references: {
        table: { schema: key.referencedSchema ?? table.schema, name: key.referencedTable },
        columns: key.referencedColumns,
        ...(key.onDelete === undefined ? {} : { onDelete: key.onDelete }),
        ...(key.onUpdate === undefined ? {} : { onUpdate: key.onUpdate }),
      },
    })),
    checks: table.checks.map(
      ({ name, expression, enforced }): CheckSpec => (enforced ? { name, expression } : { name, expression, enforced: false }),
    ),
    options,
    ...(periods.length > 0 ? { periods } : {}),
    ...(table.partitioning === undefined ? {} : { partitioning: table.partitioning }),
    ...(systemVersioning ? { systemVersioning: true } : {}),
  };
}

function columnSpec(column: ColumnDefinition): ColumnSpec {
  const { charset, collation, ...rest } = column.type;
  const type: Mutable<TypeSpec> = { ...rest };
  if (typeof charset === "string") type.charset = charset;
  if (typeof collation === "string") type.collation = collation;
  const spec: Mutable<ColumnSpec> = { name: column.name, type };
  const rowBound = column.attributes?.find((attribute) => attribute.startsWith("GENERATED ALWAYS AS ROW "));
  const attributes = column.attributes?.filter((attribute) => attribute !== rowBound) ?? [];
  if (rowBound !== undefined) spec.rowBound = rowBound.endsWith("START") ? "start" : "end";
  else spec.nullable = column.nullable;
  if (column.defaultSql !== undefined) spec.defaultSql = asWritten(column.defaultSql);
  if (column.onUpdateSql !== undefined) spec.onUpdateSql = asWritten(column.onUpdateSql);
  if (column.autoIncrement) spec.autoIncrement = true;
  if (column.generated !== undefined) spec.generated = column.generated;
  if (column.invisible) spec.invisible = true;
  if (column.comment !== undefined) spec.comment = column.comment;
  if (column.check !== undefined) spec.checks = [{ expression: column.check }];
  if (attributes.length > 0) spec.attributes = attributes;
  return spec;
}

/** MariaDB prints `current_timestamp()`; statements have one form for all families. */
function asWritten(sql: string): string {
  const found = /^current_timestamp(?:\((\d?)\))?$/i.exec(sql);
  if (found === null) return sql;
  return found[1] ? `CURRENT_TIMESTAMP(${found[1]})` : "CURRENT_TIMESTAMP";
}

/** Display widths mean nothing to MySQL and TiDB, except with ZEROFILL and to mark a boolean. */
function withoutDisplayWidth(column: ColumnSpec): ColumnSpec {
  const { length, ...type } = column.type;
  const isInteger = typeFacts[type.name].family === "integer";
  if (!isInteger || type.zerofill || (type.name === "tinyint" && length === 1) || (type.name === "year" && length === 2)) return column;
  return { ...column, type };
}

function indexSpec(index: IndexDefinition): IndexSpec {
  const spec: Mutable<IndexSpec> = { kind: index.kind, parts: index.parts };
  if (index.kind !== "primary") spec.name = index.name;
  if (index.using !== undefined) spec.using = index.using;
  if (index.invisible) spec.invisible = true;
  if (index.comment !== undefined) spec.comment = index.comment;
  const overlaps = index.options?.find((option) => option.startsWith("WITHOUT OVERLAPS "));
  const options = index.options?.filter((option) => option !== overlaps) ?? [];
  if (overlaps !== undefined) spec.withoutOverlaps = overlaps.slice("WITHOUT OVERLAPS ".length);
  if (options.length > 0) spec.options = options;
  return spec;
}

/** The differences that are about more than the spelling of one clause. */
function forTarget(statement: CreateTable, table: TableDefinition, dialect: DdlDialect, note: (text: string) => void): CreateTable {
  if (dialect === "mariadb") return statement;
  const refuse = (what: string): never => {
    throw ddlErrors.noEqual([dialect, what]);
  };
  // Sent to MySQL and TiDB: bounds of system versioning hold nothing that a replica needs, and their table works without.
  const bounds = new Set(statement.columns.filter((column) => column.rowBound !== undefined).map((column) => column.name.toLowerCase()));
  if (bounds.size > 0) note(`columns ${[...bounds].join(", ")} (row start and end of system versioning) are left out`);
  const periods = (statement.periods ?? []).filter((period) => period.name.toUpperCase() !== "SYSTEM_TIME");
  if (periods.length > 0) refuse(`the period ${periods[0]?.name}`);
  const numbered = dialect === "mysql" ? table.columns.find(({ defaultSql = "" }) => readsSequence(defaultSql)) : undefined;
  if (numbered !== undefined) refuse(`the sequence in the default of column ${numbered.name}`);
  const indexes = statement.indexes.map((written) => {
    const index = dialect === "mysql" ? withShortParts(written, table) : written;
    for (const part of index.parts) {
      const column = table.columns.find((one) => one.name === part.column);
      const needsPrefix = column !== undefined && isLargeType(column.type.name) && part.prefixLength === undefined;
      // MariaDB makes a hash of it; TiDB has nothing that would keep such values unique.
      if (needsPrefix && isUnique(index))
        refuse(`the unique key ${index.name ?? "PRIMARY"} on the whole of ${column.name} (${column.type.name})`);
    }
    return index.using === "hash" && dialect === "tidb" ? { ...index, using: "btree" as const } : index;
  });
  // MariaDB numbers checks per table, but the others need names unique in the schema, so let the target generate them.
  const checks = statement.checks.map((check): CheckSpec => {
    const { name, ...unnamed } = check;
    if (name === undefined || !/^CONSTRAINT_\d+$/.test(name)) return check;
    note(`check ${name} is named by the target`);
    return unnamed;
  });
  const { periods: _, ...rest } = statement;
  const fitted = mysqlCheckFitter(table);
  // Only MariaDB lets the check of a column read others.
  const readsOthers = ({ name, checks: own = [] }: ColumnSpec) =>
    own.some(({ expression }) => [...columnsIn(expression, table.columns, "mariadb")].some((other) => other !== name.toLowerCase()));
  return {
    ...rest,
    checks: [...statement.columns.filter(readsOthers).flatMap((column) => column.checks ?? []), ...checks].map(fitted),
    indexes: indexes.flatMap((index) => {
      const parts = index.parts.filter((part) => part.column === null || !bounds.has(part.column.toLowerCase()));
      return parts.length === 0 ? [] : [{ ...index, parts }];
    }),
    columns: statement.columns
      .filter((column) => column.rowBound === undefined)
      .map((column) =>
        withoutDisplayWidth(
          column.checks === undefined ? column : { ...column, checks: readsOthers(column) ? [] : column.checks.map(fitted) },
        ),
      ),
  };
}
