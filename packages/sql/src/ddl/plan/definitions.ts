/** Builds table definitions by MySQL's rules, and refuses or notes the clauses that this server cannot honour. */

import { collationNamed, notSupported } from "@skein/expression";
import {
  type BuildContext,
  type ColumnSpec,
  type ForeignKeySpec,
  type IndexSpec,
  isStructureError,
  type TableDefinition,
  type TableOption,
  typeFacts,
} from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { writeErrors } from "../../write/errors.ts";
import { ddlErrors } from "../errors.ts";
import type { Step } from "../job.ts";
import { keyBytesMax } from "./check-table.ts";
import type { Draft, FullName } from "./draft.ts";
import { chosenCollation } from "./names.ts";

/** What a statement says, where the built definition no longer shows it. */
export interface Clauses {
  readonly columns: readonly ColumnSpec[];
  readonly indexes: readonly IndexSpec[];
  readonly foreignKeys: readonly ForeignKeySpec[];
  readonly options: readonly TableOption[];
}

const columnsMax = 1017;
const keysMax = 64;
const displayWidthMax = 255;
const definitionCharactersMax = 400_000;
/** From this version on, MySQL honours REFERENCES on a column. */
const mysqlVersion = 90_000;
const honouredOptions = new Set(["CHARACTER SET", "COLLATE", "COMMENT", "AUTO_INCREMENT"]);
const tuningOptions =
  /^(ROW_FORMAT|KEY_BLOCK_SIZE|AVG_ROW_LENGTH|(MIN|MAX)_ROWS|PACK_KEYS|(PAGE_)?CHECKSUM|DELAY_KEY_WRITE|COMPRESSION|STATS_\w+|TABLESPACE|TRANSACTIONAL)$/;
const ordinaryEngines = /^(myisam|aria|memory|heap|archive|rocksdb|tokudb)$/i;

export function buildDefinition(
  name: FullName,
  clauses: Clauses,
  draft: Draft,
  build: (context: BuildContext) => TableDefinition,
): TableDefinition {
  checkCounts(clauses);
  for (const column of clauses.columns) checkColumnClauses(column, draft);
  checkOptions(clauses.options, draft);
  for (const { references } of [...clauses.columns, ...clauses.foreignKeys])
    if ((references?.match ?? "SIMPLE") !== "SIMPLE") draft.notes.push(ddlErrors.noEffect(`MATCH ${references?.match}`));
  try {
    const { engine: _engine, rowFormat: _rowFormat, options: _options, ...definition } = build(buildContext(name, draft));
    checkCounts(definition);
    if (JSON.stringify(definition).length > definitionCharactersMax) throw ddlErrors.definitionTooLarge();
    for (const index of clauses.indexes) checkIndexClauses(index, definition, draft);
    checkPrimaryColumns(clauses.columns, definition);
    return definition;
  } catch (error) {
    throw isStructureError(error) ? ddlErrors[error.problem](error.subject, name.name) : error;
  }
}

export function autoIncrementSteps(options: readonly TableOption[], counterId: number): Step[] {
  const value = optionValue(options, "AUTO_INCREMENT");
  if (value === undefined) return [];
  if (!/^\d{1,20}$/.test(value)) throw notSupported(`AUTO_INCREMENT=${value}`);
  return [{ kind: "raiseCounter", counterId, next: BigInt(value) || 1n }];
}

const optionValue = (options: readonly TableOption[], name: string) => options.findLast((option) => option.name === name)?.value;

function buildContext({ database }: FullName, draft: Draft): BuildContext {
  const { charset, collation } = draft.database(database);
  const tableOf = (schema: string | null, name: string) => {
    const table = draft.schema.table(schema ?? database, name);
    return table?.kind === "table" ? table.definition : undefined;
  };
  return {
    flavor: "mysql",
    version: mysqlVersion,
    charset,
    collation,
    collations: {},
    explicitDefaultsForTimestamp: true,
    fromServer: false,
    hasExactDefaults: true,
    tableOf,
  };
}

function checkCounts({ columns, indexes }: Clauses | TableDefinition): void {
  if (columns.length > columnsMax) throw ddlErrors.tooManyColumns(columnsMax);
  if (indexes.length > keysMax) throw ddlErrors.tooManyKeys(keysMax);
}

function checkPrimaryColumns(written: readonly ColumnSpec[], { indexes }: TableDefinition): void {
  const parts = indexes.find(({ kind }) => kind === "primary")?.parts ?? [];
  for (const { name, nullable } of written)
    if (nullable === true && parts.some(({ column }) => sameName(column ?? "", name))) throw ddlErrors.nullInPrimaryKey(name);
}

function checkOptions(options: readonly TableOption[], draft: Draft): void {
  chosenCollation({ charset: optionValue(options, "CHARACTER SET"), collation: optionValue(options, "COLLATE") });
  for (const { name, value } of options) {
    const option = `${name}=${value}`;
    if (honouredOptions.has(name) || /^(ENGINE=InnoDB|ENCRYPTION='N')$/i.test(option)) continue;
    if (!(name === "ENGINE" ? ordinaryEngines.test(value) : tuningOptions.test(name))) throw notSupported(`the table option ${option}`);
    draft.notes.push(ddlErrors.noEffect(option));
  }
}

function checkColumnClauses(column: ColumnSpec, draft: Draft): void {
  chosenCollation(column.type);
  const { name: typeName, length } = column.type;
  if (typeName === "year" && (length ?? 4) !== 4) throw ddlErrors.yearWidth(column.name);
  if (typeName.endsWith("int") && (length ?? 0) > displayWidthMax) throw ddlErrors.widthOutOfRange(column.name, displayWidthMax);
  if (column.rowBound !== undefined) throw notSupported("system-versioned tables");
  if (column.nullable === false && column.defaultSql === "NULL" && !column.autoIncrement) throw writeErrors.invalidDefault(column.name);
  if (column.generated !== undefined && (column.defaultSql ?? column.onUpdateSql ?? column.autoIncrement) !== undefined)
    throw ddlErrors.generatedMisuse("DEFAULT, ON UPDATE or AUTO_INCREMENT");
  for (const attribute of column.attributes ?? []) draft.notes.push(ddlErrors.noEffect(attribute));
}

function checkIndexClauses(index: IndexSpec, table: TableDefinition, draft: Draft): void {
  if (!["primary", "unique", "index"].includes(index.kind)) throw notSupported(`${index.kind.toUpperCase()} indexes`);
  if (index.withoutOverlaps !== undefined) throw notSupported("WITHOUT OVERLAPS");
  for (const option of index.options ?? []) draft.notes.push(ddlErrors.noEffect(option));
  if (index.using !== undefined && index.using !== "btree") draft.notes.push(ddlErrors.noEffect(`USING ${index.using.toUpperCase()}`));
  for (const { column, prefixLength, descending } of index.parts) {
    if (column === null) throw notSupported("indexes on expressions; index a generated column instead");
    if (descending) draft.notes.push(ddlErrors.noEffect("DESC in an index"));
    const type = table.columns.find(({ name }) => sameName(name, column))?.type;
    if (prefixLength === undefined || type === undefined) continue;
    const isString = ["text", "bytes", "fixedBytes"].includes(typeFacts[type.name].family);
    if (!isString || prefixLength === 0 || prefixLength > (type.length ?? prefixLength)) throw ddlErrors.badPrefix(column);
    if (prefixLength * collationNamed(type.collation ?? "binary").bytesMax > keyBytesMax) throw ddlErrors.keyTooLong(keyBytesMax);
  }
}
