/** Table structures whose data may differ in the target without any statement failing. */
import type { CodedError } from "@skein/base";
import {
  type ColumnDefinition,
  findColumn,
  ignoresForeignKeys,
  isUnique,
  isVersioned,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isCascading } from "../../sync/rows/core/foreign-key-roles.ts";
import { hasDoubtfulLiteral, mayHideEmoji } from "../../target/core/emoji.ts";
import { hasOtherRules } from "./collation-risks.ts";
import { losesPadding, mentions } from "./dependencies.ts";
import { generatedRisks } from "./generated-risks.ts";
import { sessionRisks } from "./session-risks.ts";
import { writeRisks } from "./write-risks.ts";

const byColumns = /^\s*(?:RANGE|LIST)\s+COLUMNS\s*\(([^)]*)\)(.*)/is;

/** `existing` is null if the target has no such table yet. */
export function valueRisks(
  source: TableDefinition,
  existing: TableDefinition | null,
  isTiDB: boolean,
  isOtherFamily = false,
): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  const target = existing ?? source;
  const risks = target.columns.flatMap((column) => columnRisks(column, source, existing, isTiDB, isOtherFamily));
  risks.push(...sessionRisks(source, target));
  if (isTiDB || isOtherFamily) risks.push(...writeRisks(source, target));
  if (isOtherFamily && hasRoundedBound(target)) risks.push(dmErrors.roundedBound([table]));
  if (isVersioned(source)) risks.push(dmErrors.historyNotMigrated([table]));
  if (!isTiDB && /^(?:memory|heap)$/i.test(target.engine ?? "")) risks.push(dmErrors.memoryTable([table]));
  return risks;
}

/** Whether one of its columns would round a partition's bound up. */
function hasRoundedBound({ partitioning = "", columns }: TableDefinition): boolean {
  const [, names = "", values = ""] = byColumns.exec(partitioning) ?? [];
  const fractions = [...values.matchAll(/:\d\d\.(\d+)'/g)].map(([, fraction = ""]) => fraction);
  const roundsUp = (decimals = 0) => fractions.some((fraction) => fraction.charAt(decimals) >= "5");
  return columns.some(({ name, type }) => /time/.test(type.name) && roundsUp(type.decimals) && mentions(names, name));
}

/** The part of `valueRisks` that is about this column of the target. */
export function columnRisks(
  column: ColumnDefinition,
  source: TableDefinition,
  existing: TableDefinition | null,
  isTiDB: boolean,
  isOtherFamily: boolean,
): CodedError[] {
  const target = existing ?? source;
  const risks = generatedRisks(column, source, target, isTiDB, isOtherFamily);
  const name = `${quoteTable(source.schema, source.name)}.${quoteIdentifier(column.name)}`;
  if (isOtherFamily && !isTiDB && isCascaded(column, target) && losesPadding(column.name, source, target))
    risks.push(dmErrors.unpaddedCascade([name]));
  const type = findColumn(source.columns, column.name)?.type;
  if (type !== undefined && column.generated === undefined && (type.name === "timestamp") !== (column.type.name === "timestamp"))
    risks.push(dmErrors.convertedInUtc([name, type.name.toUpperCase(), column.type.name.toUpperCase()]));
  const own = type?.collation;
  const other = column.type.collation;
  if (own != null && other != null && isCascaded(column, target)) {
    const differs = isTiDB ? own !== other.replace(/^utf8_/, "utf8mb3_") : isOtherFamily && hasOtherRules(own, other);
    if (differs) risks.push(dmErrors.otherCollation([name, own, own === other ? "the other family's version of it" : other]));
  }
  if (existing === null && mayHideEmoji(column) && !hasDoubtfulLiteral(column)) risks.push(dmErrors.unprintableMember([name]));
  if (column.autoIncrement === true && counterMayLag(column, target, isTiDB)) risks.push(dmErrors.counterMayLag([name]));
  return risks;
}

/** Replication writes a member by its number, and cannot tell whether the target's `?` stands for the source's emoji. */
export function memberRisks({ schema, name }: TableDefinition, existing: TableDefinition): CodedError[] {
  return existing.columns
    .filter((column) => mayHideEmoji({ ...column, defaultSql: "" }))
    .map((column) => dmErrors.unprintableMember([`${quoteTable(schema, name)}.${quoteIdentifier(column.name)}`]));
}

/** The same for the defaults of a table that may have been made from this printed definition, even by an earlier run. */
export function defaultRisks({ schema, name, columns }: TableDefinition, existing: TableDefinition): CodedError[] {
  return columns
    .filter((column) => mayHideEmoji(column) && !mayHideEmoji({ ...column, defaultSql: "" }))
    .filter((column) => findColumn(existing.columns, column.name)?.defaultSql?.includes("?") === true)
    .map((column) => dmErrors.unprintableMember([`${quoteTable(schema, name)}.${quoteIdentifier(column.name)}`]));
}

/** For a task with MySQL on either side, which reads such values anew in the charset of each session that opens the table. */
export function partitionRisks(source: TableDefinition, existing: TableDefinition | null): CodedError[] {
  const { partitioning = "", columns } = existing ?? source;
  const [, names = "", values = ""] = byColumns.exec(partitioning) ?? [];
  const hasOtherCharset = columns.some(({ name, type }) => mentions(names, name) && !/^(?:utf8|binary)/.test(type.charset ?? "binary"));
  const literals = values.match(/`[^`]*`|COMMENT = '(?:[^'\\]|\\.)*'|'(?:[^'\\]|\\.)*'/g) ?? [];
  const isMisread = hasOtherCharset && literals.some((text) => text.startsWith("'") && /[^\0-~]/.test(text));
  return isMisread ? [dmErrors.misreadPartitions([quoteTable(source.schema, source.name)])] : [];
}

/** For a source that does not log cascades. */
export function cascadeRisks(source: TableDefinition, isMigrated: (schema: string, table: string) => boolean): CodedError[] {
  return (ignoresForeignKeys(source) ? [] : source.foreignKeys).flatMap(({ referencedSchema, referencedTable, onDelete, onUpdate }) => {
    const schema = referencedSchema ?? source.schema;
    if (!isCascading([onDelete, onUpdate]) || isMigrated(schema, referencedTable)) return [];
    return dmErrors.unfollowedCascade([quoteTable(source.schema, source.name), quoteTable(schema, referencedTable)]);
  });
}

/** For such a source too. The checks that cascade a table's updates to its children also apply to its own keys. */
export function checkedKeyRisks(
  source: TableDefinition,
  isMigrated: (schema: string, table: string) => boolean,
  cascadesUpdates: (table: string) => boolean,
): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  return (ignoresForeignKeys(source) ? [] : source.foreignKeys).flatMap(({ referencedSchema, referencedTable }) => {
    const schema = referencedSchema ?? source.schema;
    if (isMigrated(schema, referencedTable) || !cascadesUpdates(table)) return [];
    return dmErrors.checkedWithoutParent([table, quoteTable(schema, referencedTable)]);
  });
}

/** For servers that both have a JSON type, but can exchange documents only as text. */
export function jsonRisks({ schema, name, columns }: TableDefinition, existing: TableDefinition | null): CodedError[] {
  return (existing?.columns ?? columns)
    .filter(({ type }) => type.name === "json")
    .map((column) => dmErrors.jsonTypesLost([`${quoteTable(schema, name)}.${quoteIdentifier(column.name)}`]));
}

function isCascaded({ name }: ColumnDefinition, { foreignKeys }: TableDefinition): boolean {
  return foreignKeys.some(({ columns, onDelete, onUpdate }) => columns.includes(name) && isCascading([onDelete, onUpdate]));
}

function counterMayLag({ name }: ColumnDefinition, { engine, indexes }: TableDefinition, isTiDB: boolean): boolean {
  if (!isTiDB && engine?.toLowerCase() === "innodb") return false;
  return indexes.some((index) => isUnique(index) && index.parts.every(({ column }) => column !== name));
}
