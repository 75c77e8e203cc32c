/** What MySQL leaves alone when it changes a table, written out for a MariaDB target. */
import {
  type AlterTable,
  type ColumnDefinition,
  type ColumnSpec,
  type DdlStatement,
  definitionToStatement,
  isUnique,
  sameName,
  type TableDefinition,
} from "@skein/mysql";
import { type AlteredTable, defaultCharsetOf, withChecksApart } from "./explicit-alter.ts";

type Change = AlterTable["changes"][number];

export function alterForMariadb(statement: AlterTable, table: AlteredTable): AlterTable {
  const spelled = statement.changes.map((change) => withWholeColumn(change, table.target));
  const changes = [...spelled.flatMap(withChecksApart), ...shortenedKeys(statement, table)];
  return withoutConvertedJson({ ...statement, changes }, table);
}

/**
 * Indexes on expressions are left out of MariaDB, and a structure that was read there does not know them either. Returns `alter` itself
 * if no clause needs a condition.
 */
export function withOptionalIndexes(alter: AlterTable, before: TableDefinition): AlterTable {
  const changes = alter.changes.map((change): Change => {
    if (change.kind !== "dropIndex" && change.kind !== "renameIndex" && change.kind !== "alterIndexVisibility") return change;
    const name = change.kind === "renameIndex" ? change.from : change.name;
    const isPlain = before.indexes.some((index) => sameName(index.name, name) && index.parts.every(({ column }) => column !== null));
    return isPlain || change.ifExists ? change : { ...change, ifExists: true };
  });
  return changes.every((change, at) => change === alter.changes[at]) ? alter : { ...alter, changes };
}

/** MariaDB changes a column's visibility only together with its whole definition. */
function withWholeColumn(change: Change, target: TableDefinition): Change {
  if (change.kind !== "alterColumnVisibility") return change;
  const found = definitionToStatement(target).columns.find(({ name }) => sameName(name, change.name));
  if (found === undefined || !isPrintedExactly(found)) return change;
  const { invisible: _invisible, ...column } = found;
  return { kind: "modifyColumn", column: change.invisible ? { ...column, invisible: true } : column };
}

/** Servers print a TIMESTAMP in the reader's zone, round floats, and put `?` for what three-byte UTF-8 lacks. */
function isPrintedExactly(column: ColumnSpec): boolean {
  const { type, defaultSql = "NULL" } = column;
  const isConstant = !/^(?:null|current_timestamp)\b/i.test(defaultSql);
  const isLossy = /^(?:timestamp|float|double)$|binary$|blob$/.test(type.name) || type.charset === "binary";
  return !(isConstant && isLossy) && !JSON.stringify(column).includes("?");
}

type NewColumn = ColumnDefinition | Extract<Change, { readonly kind: "addColumn" }>["column"];

/** MySQL fills a new JSON NOT NULL column with the document `null`. */
export function getsNullDocument({ type, nullable, defaultSql, generated }: NewColumn): boolean {
  return type.name === "json" && nullable === false && defaultSql === undefined && generated === undefined;
}

/** In MariaDB such documents take a default, which a second statement drops. */
export function withNullDocuments(statement: DdlStatement): DdlStatement[] {
  if (statement.kind !== "alterTable") return [statement];
  const drops: Change[] = [];
  const changes = statement.changes.map((change): Change => {
    if (change.kind !== "addColumn" || !getsNullDocument(change.column)) return change;
    // MariaDB insists on a default for a column that inserts cannot see.
    if (change.column.invisible !== true) drops.push({ kind: "alterColumnDefault", name: change.column.name });
    return { ...change, column: { ...change.column, defaultSql: "('null')" } };
  });
  if (drops.length === 0) return [{ ...statement, changes }];
  return [
    { ...statement, changes },
    { kind: "alterTable", table: statement.table, changes: drops },
  ];
}

/** MySQL takes a dropped column out of a unique key. MariaDB refuses that, so the key is replaced. */
function shortenedKeys({ changes }: AlterTable, { after, target }: AlteredTable): Change[] {
  const droppedAs = (kind: "dropColumn" | "dropIndex" | "dropConstraint") =>
    changes.flatMap((change) => (change.kind === kind ? [change.name.toLowerCase()] : []));
  const [columns, keys] = [droppedAs("dropColumn"), [...droppedAs("dropIndex"), ...droppedAs("dropConstraint")]];
  return target.indexes.filter(isUnique).flatMap(({ name, parts }): Change[] => {
    const losesColumn = parts.some(({ column }) => column !== null && columns.includes(column.toLowerCase()));
    if (parts.length === 1 || !losesColumn || keys.includes(name.toLowerCase())) return [];
    const index = definitionToStatement(after).indexes.find((one) => (one.name ?? "PRIMARY") === name);
    return index === undefined
      ? []
      : [
          { kind: "dropIndex", name },
          { kind: "addIndex", index },
        ];
  });
}

/**
 * Without foreign key checks, MariaDB changes columns in place, and then numbers new keys from 1 although the table has such names. It
 * counts right when it copies the table.
 */
export function withFreeKeyNames(statement: AlterTable, target: TableDefinition): AlterTable {
  const { lock: _lock, online: _online, ...plain } = statement;
  const addsUnnamed = statement.changes.some((change) => change.kind === "addForeignKey" && change.foreignKey.name === undefined);
  const changesColumns = statement.changes.some(({ kind }) => kind.endsWith("Column"));
  return addsUnnamed && changesColumns && target.foreignKeys.length > 0 ? { ...plain, algorithm: "COPY" } : statement;
}

/** MariaDB stores JSON as text, so CONVERT TO would recode the documents too. The other columns are converted one by one instead. */
function withoutConvertedJson(statement: AlterTable, { after }: AlteredTable): AlterTable {
  const converts = statement.changes.some(({ kind }) => kind === "convertCharset");
  if (!converts || !after.columns.some(({ type }) => type.name === "json")) return statement;
  const others = statement.changes.filter(({ kind }) => kind !== "convertCharset");
  const texts = definitionToStatement(after).columns.filter(({ type }) => type.name !== "json" && type.charset !== undefined);
  const converted = new Map(texts.map((column) => [column.name.toLowerCase(), column]));
  const changes = others.map((change): Change => {
    if (change.kind !== "renameColumn" && !("column" in change)) return change;
    const name = (change.kind === "renameColumn" ? change.to : change.column.name).toLowerCase();
    const column = converted.get(name);
    if (column === undefined) return change;
    converted.delete(name);
    if (change.kind === "renameColumn") return { kind: "changeColumn", from: change.from, column };
    return { ...change, column: { ...change.column, type: column.type } };
  });
  const modified = [...converted.values()].map((column): Change => ({ kind: "modifyColumn", column }));
  return { ...statement, changes: [...changes, ...modified, defaultCharsetOf(after)] };
}
