/**
 * How rows of one source table become rows of one target table: which values go where, how each is written as SQL, what
 * identifies a row in the target, and which of its values another row must not have at the same time.
 */

import {
  type ByteString,
  type ColumnDefinition,
  type DdlDialect,
  type IndexDefinition,
  isRowEnd,
  isRowStart,
  isVersioned,
  quoteTable,
  type Row,
  type TableDefinition,
  type Value,
} from "@skein/mysql";
import { hasFullText, lacksTransactions, tableKind } from "../../../copy/core/row-rules.ts";
import { dmErrors } from "../../../errors.ts";
import type { ExtractedValue } from "../../../filter/core/router.ts";
import { nameLiteral, textLiteral } from "../../../target/core/meta-tables.ts";
import { hasStricterKey } from "../../../target/core/stricter-keys.ts";
import { shortTimestampMax, strictMode, takesSameValues, valuesNotHeld } from "../../../target/core/strictness.ts";
import { defaultValue } from "../../core/column-defaults.ts";
import { type ForeignKeyRole, takesPartInCascades } from "./foreign-key-roles.ts";
import { foldOf, foldPart } from "./key-folds.ts";
import { type PlanColumn, planColumn, withEveryPartition, withExactJson, withRefusal } from "./plan-column.ts";
import { rowKeys } from "./row-keys.ts";
import { keyOf } from "./table-key.ts";
import { takeWhile } from "./take-while.ts";

export interface UniqueKey {
  /** Null if computed by the target from what is not known here, so any change of the row may change it. */
  readonly columns: readonly number[] | null;
  /**
   * A text that is equal whenever the target would treat two rows' keys as equal (it may be equal more often); `null`: a NULL in
   * it, so it conflicts with nothing; `undefined`: a value was not logged or the collation's rules are not known here, so it may equal
   * any other.
   */
  readonly fold: (row: Row) => string | null | undefined;
}

export interface TablePlan {
  /** Of the source. */
  readonly sourceSchema: string;
  readonly sourceTable: string;
  /** Both names, joined by `keyOf`. */
  readonly sourceKey: string;
  readonly sourceColumns: readonly ColumnDefinition[];
  /** For each of `sourceColumns`; undefined where only a server can work it out. */
  readonly defaults: readonly (Value | undefined)[];
  /** Indexes of the source's generated columns that the target stores as plain ones. */
  readonly computedColumns: readonly number[];
  /** Quoted. */
  readonly target: ByteString;
  readonly targetSchema: string;
  readonly targetTable: string;
  readonly columns: readonly PlanColumn[];
  /** `(a,b,c)`, quoted. */
  readonly columnList: ByteString;
  /** Numbers into `columns` of the key that finds a row; null if the table has none, and all columns are compared. */
  readonly key: readonly number[] | null;
  /** A row's identity: equal for two images of a row only when they are the same row. Null for tables whose changes keep their order. */
  readonly identity: ((row: Row) => string | number) | null;
  /**
   * A foreign key of the target carries changes between this table and others (CASCADE, SET NULL): what the source's engine did
   * on its own is in no log, so the target's engine has to do it again, in the same order.
   */
  readonly cascades: boolean;
  /** One of them carries this table's updates to its children. */
  readonly cascadesUpdates: boolean;
  /** A DELETE of several tables also logs the children that its cascade has already removed. */
  readonly mayBeDeletedTwice: boolean;
  /** Unique text columns whose update the target's cascade may drop, with the whole row's, and without an error. */
  readonly checkedColumns: readonly PlanColumn[];
  /** Of `columns`, all but the start of a versioned row's period: a load, a repair or a cascade sets that by the target's clock. */
  readonly matchedColumns: readonly PlanColumn[];
  /**
   * Rows are identified only by all their values and their order is irrelevant, so copies are counted. False if the target's rows have
   * extra columns, or if only the server can compare a column.
   */
  readonly countsRows: boolean;
  /** A row that is removed and put again loses nothing. */
  readonly isWhole: boolean;
  /** A row filter skips some updates, so the target's row may be older than an update's before image. */
  readonly mayBeStale: boolean;
  readonly isSequence: boolean;
  /** A MERGE table: its rows lie in other tables, and change under their names too. */
  readonly isUnion: boolean;
  /** By which the target may find rows without scanning the table: of each index, the leading columns that are matched. */
  readonly indexes: readonly (readonly PlanColumn[])[];
  /** Every scan of the target table returns rows in the same order, with concurrent inserts last. */
  readonly scansInOrder: boolean;
  /** A text that is equal for rows with the same values only. */
  readonly image: (row: Row) => string;
  /** The index of the source column that is AUTO_INCREMENT in the target; -1 if there is none. */
  readonly counterIndex: number;
  /** That column is outside the key, so a row can change its number and stay the same row. */
  readonly hasLooseCounter: boolean;
  readonly isTransactional: boolean;
  /** Changes to the target table can be rolled back to a savepoint. */
  readonly hasSavepoints: boolean;
  /** A transaction that has changed it cannot set any savepoint. */
  readonly refusesSavepoints: boolean;
  readonly hasFullText: boolean;
  /** If a statement meets a duplicate key, MySQL 9 leaves its earlier rows out of a full-text index. */
  readonly overwritesSingly: boolean;
  /**
   * Which of `keys` are MariaDB's long unique keys, whose values only a scan finds. In READ COMMITTED, a REPLACE fails if it meets a
   * duplicate in such a key and in an ordinary one.
   */
  readonly longKeys: readonly number[];
  /** The target takes rows of this table by INSERT only: neither REPLACE nor ON DUPLICATE KEY UPDATE works on it. */
  readonly plainInserts: boolean;
  /**
   * A unique key of the target treats rows as duplicates that differ in the source: never REPLACE, so that the server refuses the
   * second one. Rows are found by the bytes of their key.
   */
  readonly hasStricterKey: boolean;
  /** Some column of the target is narrower than the source's: a value that does not fit must be an error. */
  readonly isStrict: boolean;
  /** The target keeps when a row began, and is to keep the source's time. */
  readonly keepsRowStart: boolean;
  /** Numbers into `columns` of every unique key of the target, `key` included; null for one with a part that the target computes. */
  readonly keys: readonly (readonly number[] | null)[];
  /** The target's other unique keys, plus the identifying key if its collation treats different bytes as equal. */
  readonly uniques: readonly UniqueKey[];
}

interface ServerFacts {
  readonly isFromMariadb?: boolean;
  /** Indexes of the source's JSON columns, if the target can rebuild their documents exactly. */
  readonly jsonColumns?: readonly number[];
  readonly hasLongTimestamps?: boolean;
  /** The target runs the cascades of this table's updates outside InnoDB. */
  readonly hasOwnCascades?: boolean;
  /** Its extra columns are those of other shards. Without a default they get their type's zero, as when this shard adds them. */
  readonly hasOthersColumns?: boolean;
}

/** Session settings that statements of the table need and others must not have. */
export function sessionFor({ isStrict, keepsRowStart }: TablePlan): { readonly before: ByteString; readonly after: ByteString } | null {
  if (!isStrict && !keepsRowStart) return null;
  const history = "SESSION system_versioning_insert_history";
  const before = [
    ...(isStrict ? [`@skein_mode = @@sql_mode, SESSION sql_mode = '${strictMode}'`] : []),
    ...(keepsRowStart ? [`${history} = 1`] : []),
  ];
  const after = [...(isStrict ? ["SESSION sql_mode = @skein_mode"] : []), ...(keepsRowStart ? [`${history} = 0`] : [])];
  return { before: `SET ${before.join(", ")}`, after: `SET ${after.join(", ")}` };
}

/** `sourceNames` are the columns of the source's rows in order. Columns that the target computes itself are left out. */
export function planTable(
  source: TableDefinition,
  target: TableDefinition,
  extracted: readonly ExtractedValue[] = [],
  role: ForeignKeyRole = "none",
  dialect: DdlDialect = "mariadb",
  {
    jsonColumns = [],
    hasLongTimestamps = false,
    hasOwnCascades = false,
    hasOthersColumns = false,
    isFromMariadb = false,
  }: ServerFacts = {},
): TablePlan {
  const byName = new Map(target.columns.map((column) => [column.name.toLowerCase(), column]));
  const sourceName = quoteTable(source.schema, source.name);
  const columns: PlanColumn[] = [];
  const targetOf: (ColumnDefinition | undefined)[] = [];
  source.columns.forEach((column, index) => {
    const there = byName.get(column.name.toLowerCase());
    if (there?.generated !== undefined || (there !== undefined && isRowEnd(there))) return;
    // A computed column of the source that the target stores plainly is data like any other; one that is nowhere is not.
    if (there === undefined && (column.generated !== undefined || isRowStart(column) || isRowEnd(column))) return;
    let planned = planColumn(column, there, index, sourceName);
    const { name } = planned;
    if (!hasLongTimestamps && column.type.name === "timestamp" && there?.type.name === "timestamp")
      planned = withRefusal(planned, (value) => (value > shortTimestampMax ? dmErrors.valueChanged([name, value, sourceName]) : null));
    if (target.partitioning !== undefined && column.type.name.startsWith("date")) planned = withEveryPartition(planned);
    // TiDB may treat VALUES() of an ENUM or SET as text, whose number is 0.
    if (dialect === "tidb") planned = { ...planned, isNumbered: false };
    const foreign = valuesNotHeld(column, there, dialect);
    if (foreign !== null)
      planned = withRefusal(planned, (value) => (foreign.has(value) ? dmErrors.valueNotInMysql([sourceName, name]) : null));
    columns.push(jsonColumns.includes(index) && there?.type.name === "json" ? withExactJson(planned) : planned);
    targetOf.push(there);
  });
  for (const { column, value } of extracted) {
    const literal = textLiteral(value);
    const constant = () => literal;
    columns.push({
      name: column,
      sqlName: nameLiteral(column),
      isTouched: false,
      sourceIndex: -1,
      literal: constant,
      defaultSql: literal,
      comparable: constant,
      matches: () => ` = ${literal}`,
      introducer: "",
      comparison: null,
      isDocument: false,
      image: { sql: nameLiteral(column), literal: constant, select: nameLiteral(column), selected: constant },
    });
    targetOf.push(byName.get(column.toLowerCase()));
  }
  // Rows with the same key must not overlap in time, so they change in source order. The key's columns alone do not identify them.
  const hasPeriodKey = target.indexes.some(isPeriodKey);
  const keepsRowStart = target.columns.some(isRowStart);
  const isSequence = tableKind(target) === "sequence";
  const isUnion = tableKind(target) === "merge";
  const position = new Map(columns.map(({ name }, index) => [name.toLowerCase(), index]));
  const isStricter = hasStricterKey(source, target, { source: isFromMariadb ? "mariadb" : "mysql", target: dialect });
  // The keys of a MERGE table are unique only within each of its parts.
  const usable = hasPeriodKey || isUnion ? { ...target, indexes: [] } : target;
  const { uniques, key, tellsRowsApart } = rowKeys(source, usable, position, isStricter);
  const keyColumns = key === undefined ? null : (key.parts as number[]);
  const counterIndex = columns.find((_, at) => targetOf[at]?.autoIncrement === true)?.sourceIndex ?? -1;
  // After a rollback to a savepoint, InnoDB may leave a restored row out of a full-text index.
  const hasWords = hasFullText(target);
  // Without REPLACE, a short-lived row can advance the counter only at its own time, when no other row is in its way.
  const keepsOrder = role !== "none" || (counterIndex >= 0 && (hasPeriodKey || ((keepsRowStart || hasWords) && uniques.length > 1)));
  const mayBeDeletedTwice = [...source.foreignKeys, ...target.foreignKeys].some(({ onDelete }) => onDelete?.toUpperCase() === "CASCADE");
  const isWhole = isRewritable(target, position);
  const matchedColumns = columns.filter((_, at) => targetOf[at] === undefined || !isRowStart(targetOf[at]));
  const hasImages = columns.length > 0 && columns.every(({ image }) => image !== null);
  const judged = hasOthersColumns ? targetOf.filter((column) => column !== undefined) : target.columns;
  return {
    sourceSchema: source.schema,
    sourceTable: source.name,
    sourceKey: keyOf(source.schema, source.name),
    sourceColumns: source.columns,
    defaults: source.columns.map(defaultValue),
    computedColumns: columns.map(({ sourceIndex }) => sourceIndex).filter((index) => source.columns[index]?.generated !== undefined),
    target: `${nameLiteral(target.schema)}.${nameLiteral(target.name)}`,
    targetSchema: target.schema,
    targetTable: target.name,
    columns,
    columnList: `(${columns.map(({ sqlName }) => sqlName).join(",")})`,
    key: keyColumns,
    cascades: takesPartInCascades(role),
    cascadesUpdates: role === "cascadesUpdates",
    mayBeDeletedTwice,
    checkedColumns: hasOwnCascades
      ? columns.filter(({ comparison }, at) => comparison !== null && uniques.some(({ parts }) => parts.includes(at)))
      : [],
    matchedColumns,
    countsRows: keyColumns === null && !keepsOrder && !mayBeDeletedTwice && !isSequence && hasImages && isWhole,
    isWhole,
    mayBeStale: false,
    isSequence,
    isUnion,
    indexes: target.indexes.flatMap(({ parts }) => {
      const places = parts.map(({ column }) => position.get(column?.toLowerCase() ?? "") ?? -1);
      const written = takeWhile(places, (at) => matchedColumns.includes(columns[at] as PlanColumn));
      return written.length === 0 ? [] : [written.map((at) => columns[at] as PlanColumn)];
    }),
    scansInOrder:
      dialect !== "tidb" &&
      /^innodb$/i.test(target.engine ?? "innodb") &&
      target.partitioning === undefined &&
      !hasPeriodKey &&
      // A condition is also evaluated for rows of the history.
      !isVersioned(target) &&
      uniques.length === 0,
    image: withNumbersApart(source, imageOf(columns.map(({ sourceIndex }) => sourceIndex).filter((index) => index >= 0))),
    counterIndex,
    hasLooseCounter: counterIndex >= 0 && keyColumns?.every((at) => columns[at]?.sourceIndex !== counterIndex) === true,
    isTransactional: !lacksTransactions(target),
    hasSavepoints: dialect !== "tidb" && target.engine?.toLowerCase() === "innodb" && !hasWords,
    refusesSavepoints: target.engine?.toLowerCase() === "aria",
    hasFullText: hasWords,
    overwritesSingly: dialect === "mysql" && hasWords,
    longKeys: uniques.flatMap(({ index }, at) => (dialect === "mariadb" && index.kind === "unique" && index.using === "hash" ? at : [])),
    plainInserts: hasPeriodKey || keepsRowStart || isSequence,
    hasStricterKey: isStricter,
    isStrict: !takesSameValues(source, { ...target, columns: judged }, extracted),
    keepsRowStart,
    // Only the last state of a sequence counts.
    identity: isSequence
      ? () => 0
      : keyColumns === null || keepsOrder || !tellsRowsApart
        ? null
        : withNumbersApart(source, identityOf(keyColumns.map((part) => columns[part] as PlanColumn))),
    keys: uniques.map(({ parts }) => knownParts(parts)),
    uniques: uniques.flatMap((unique) => {
      const folds = unique.parts.map((part, at) => {
        if (part === undefined) return null; // an expression, or a computed column
        const column = targetOf[part];
        const { sourceIndex } = columns[part] as PlanColumn;
        return foldPart(sourceIndex, source.columns[sourceIndex], column, unique.index.parts[at]?.prefixLength);
      });
      if (unique === key && folds.every((fold) => fold !== null && fold.isExact)) return [];
      const known = folds.every((fold) => fold !== null) ? folds : null;
      return [{ columns: knownParts(unique.parts), fold: foldOf(known) }];
    }),
  };
}

function knownParts(parts: readonly (number | undefined)[]): readonly number[] | null {
  return parts.every((part) => part !== undefined) ? parts : null;
}

function isRewritable(target: TableDefinition, planned: ReadonlyMap<string, number>): boolean {
  // A MERGE table would insert it into another of its parts.
  if (tableKind(target) === "merge") return false;
  // InnoDB takes each id of a full-text document only once.
  if (planned.has("fts_doc_id")) return false;
  return target.columns.every((column) => column.generated !== undefined || isRowEnd(column) || planned.has(column.name.toLowerCase()));
}

function isPeriodKey({ options }: IndexDefinition): boolean {
  return options?.some((option) => option.startsWith("WITHOUT OVERLAPS")) === true;
}

/** Some values of an ENUM or SET with the member '' are decoded as numbers, which must not pass for members of the same digits. */
function withNumbersApart<T>({ columns }: TableDefinition, nameOf: (row: Row) => T): (row: Row) => T {
  const mixed = columns.map(({ type: { members = [] } }) => members.includes("") && members.some((member) => /^\d+$/.test(member)));
  if (!mixed.includes(true)) return nameOf;
  return (row) => nameOf(row.map((value, at) => (mixed[at] === true && typeof value === "string" ? `'${value}` : value)));
}

/** A number or a text that names the row. Parts are joined with their lengths, so that no two different keys give one text. */
function identityOf(columns: readonly PlanColumn[]): (row: Row) => string | number {
  const indexes = columns.map(({ sourceIndex }) => sourceIndex);
  const [only] = indexes;
  if (indexes.length === 1 && only !== undefined && only >= 0) {
    return (row) => {
      const value = row[only];
      return typeof value === "number" || typeof value === "string" ? value : String(value);
    };
  }
  return (row) => {
    let text = "";
    for (const index of indexes) {
      if (index < 0) continue; // the same for every row of this source table; another source table has another plan
      const part = String(row[index]);
      text += `${part.length}:${part}`;
    }
    for (const column of columns) if (column.sourceIndex < 0) text += column.literal(null);
    return text;
  };
}

function imageOf(indexes: readonly number[]): (row: Row) => string {
  return (row) => {
    let text = "";
    for (const index of indexes) {
      const value = row[index] ?? null;
      // NULL must differ from every string, and -0 from 0.
      const part = value === null ? "" : Object.is(value, -0) ? "-0" : String(value);
      text += value === null ? "n" : `${part.length}:${part}`;
    }
    return text;
  };
}

/** A batch writes an update as an insert that overwrites, which would bring in a row whose own insert was skipped. */
export function underFilters(plan: TablePlan, filters: { readonly skipsInserts: boolean; readonly mayBeStale: boolean }): TablePlan {
  const ordered = filters.skipsInserts && !plan.isSequence ? { ...plan, identity: null, countsRows: false } : plan;
  return filters.mayBeStale ? { ...ordered, mayBeStale: true } : ordered;
}

/** The value of the AUTO_INCREMENT column, if the row has one. */
export function numberIn({ counterIndex }: TablePlan, row: Row): number | bigint | null {
  const number = counterIndex < 0 ? null : row[counterIndex];
  return typeof number === "number" || typeof number === "bigint" ? number : null;
}
