/**
 * SQL for tables without a key, whose rows only their values tell apart. A batch says how many copies of each row to remove and to
 * insert. `../remove-rows.ts` chooses among the statements made here.
 */
import type { ByteString, Row } from "@skein/mysql";
import type { CountedChanges, CountedRow } from "./net-changes.ts";
import type { ColumnImage, PlanColumn } from "./plan-column.ts";
import { LargeValues, valueOf, whereText } from "./row-text.ts";
import { packetBytesSpare, StatementGroups, type StatementLimits } from "./statement-groups.ts";
import type { TablePlan } from "./table-plan.ts";
import { takeWhile } from "./take-while.ts";

/** Distinct rows of one table that fit into one statement. Counts are the copies to remove. */
export interface RemovalList {
  readonly plan: TablePlan;
  readonly rows: readonly CountedRow[];
  readonly limits: StatementLimits;
}

type TextRow = readonly (ByteString | null)[];

/** Larger than other statements, because each scans the table. */
const listBytesMax = 8 * 1024 * 1024;
/** Upper bound of what a value adds to a list besides its own bytes: quotes, casts, its column's name. */
const valueBytesSpare = 64;
const sampleRows = 64;
/** The target searches an index for every combination of its columns' values. */
const rangesPerRowMax = 8;

export function removalLists(changes: ReadonlyMap<TablePlan, CountedChanges>, limits: StatementLimits): RemovalList[] {
  return [...changes].flatMap(([plan, { rows }]) => {
    const removed: CountedRow[] = [];
    for (const { row, count } of rows.values()) if (count < 0) removed.push({ row, count: -count });
    return splitBySize({ plan, rows: removed, limits });
  });
}

export function countedInserts(changes: ReadonlyMap<TablePlan, CountedChanges>, limits: StatementLimits): ByteString[] {
  const puts = new StatementGroups(limits);
  for (const [plan, { inserted, isSafe }] of changes) {
    // A unique key that allows NULLs identifies no row, but still refuses a duplicate.
    const put = isSafe && plan.uniques.length > 0 && !plan.plainInserts && !plan.hasStricterKey ? "replace" : "insert";
    for (const row of survivors(inserted)) puts.add(put, plan, row);
  }
  return puts.statements();
}

/** The last copies of each row, in the source's order: an AUTO_INCREMENT column that is added later numbers rows as they lie. */
function survivors(inserted: readonly CountedRow[]): Row[] {
  const taken = new Map<CountedRow, number>();
  const rows: Row[] = [];
  for (const counted of inserted.toReversed()) {
    const copies = taken.get(counted) ?? 0;
    if (copies >= counted.count) continue;
    taken.set(counted, copies + 1);
    rows.push(counted.row);
  }
  return rows.reverse();
}

function splitBySize(list: RemovalList): RemovalList[] {
  const bytesMax = Math.min(listBytesMax, list.limits.packetBytesMax / 2);
  const parts: CountedRow[][] = [];
  let bytes = bytesMax;
  for (const counted of list.rows) {
    let size = 0;
    for (const value of counted.row) size += valueBytesSpare + (typeof value === "string" ? 2 * value.length : 0);
    bytes += size;
    if (bytes > bytesMax) {
      parts.push([]);
      bytes = size;
    }
    parts.at(-1)?.push(counted);
  }
  return parts.map((rows) => ({ ...list, rows }));
}

/** One DELETE with a LIMIT for each row: always exact, but each scans the table. */
export function deleteEach({ plan, rows, limits }: RemovalList): ByteString[] {
  return rows.flatMap(({ row, count }) => {
    const statement = `DELETE FROM ${plan.target} WHERE ${anyOf(plan.matchedColumns, [row], [])} LIMIT ${count}`;
    if (statement.length <= limits.packetBytesMax - packetBytesSpare) return [statement];
    const large = new LargeValues(limits.packetBytesMax);
    return large.around(`DELETE FROM ${plan.target} WHERE ${whereText(plan, row, large)} LIMIT ${count}`);
  });
}

/** True for every copy of every row of the list. */
export function listCondition({ plan, rows }: RemovalList): ByteString {
  const all = rows.map(({ row }) => row);
  const exact = anyOf(plan.matchedColumns, all, []);
  const lookups = indexLookups(plan, all);
  // Planning a list of whole rows takes quadratic time, so IF hides it from the optimizer.
  return lookups.length === 0 ? exact : [...lookups, `IF(${exact},1,0)`].join(" AND ");
}

/** A list of values for each leading column of the index that best tells the rows apart. None if that would read far more rows. */
function indexLookups({ indexes }: TablePlan, rows: readonly Row[]): ByteString[] {
  const searched = indexes
    .map((index) => takeWhile(index, (column) => imageOf(column).sql === column.sqlName))
    .map((columns) => ({ columns, variety: varietyOf(columns, rows) }))
    .sort((a, b) => b.variety - a.variety);
  for (const { columns } of searched) {
    const lists = new Map<PlanColumn, Row[]>();
    let ranges = 1;
    for (const column of columns) {
      const distinct = [...new Map(rows.map((row) => [valueOf(column, row), row])).values()];
      ranges *= distinct.length;
      if (imageOf(column).isLong === true || ranges > rows.length * rangesPerRowMax) break;
      lists.set(column, distinct);
    }
    if (varietyOf([...lists.keys()], rows) * 2 > (searched[0]?.variety ?? 0))
      return [...lists].map(([column, distinct]) => anyOf([column], distinct, []));
  }
  return [];
}

/** How many rows of a sample these columns tell apart. */
function varietyOf(columns: readonly PlanColumn[], rows: readonly Row[]): number {
  if (columns.length === 0) return 0;
  return new Set(rows.slice(0, sampleRows).map((row) => columns.map((column) => valueOf(column, row) ?? "\0").join())).size;
}

/** Compares only the column that best tells the rows apart. Several times cheaper than `listCondition`, but may match other rows too. */
export function roughCondition({ plan, rows }: RemovalList): ByteString {
  const all = rows.map(({ row }) => row);
  const telling = plan.matchedColumns.reduce((best, column) => (varietyOf([column], all) > varietyOf([best], all) ? column : best));
  // `isWholeList` sees no extracted columns, so it would take another shard's equal rows for these.
  const compared = plan.matchedColumns.filter((column) => column === telling || column.sourceIndex < 0);
  return anyOf(compared, all, []);
}

/** Whether a column has a different value in every row of a sample. */
export function hasKeyLikeColumn({ plan, rows }: RemovalList): boolean {
  const sample = rows.slice(0, sampleRows).map(({ row }) => row);
  return plan.matchedColumns.some((column) => varietyOf([column], sample) === sampleRows);
}

/** NULL equals nothing in an IN list, so the condition branches on each column that is NULL in only some of the rows. */
function anyOf(columns: readonly PlanColumn[], rows: readonly Row[], notNull: readonly PlanColumn[]): ByteString {
  const conditions: ByteString[] = [];
  const listed = [...notNull];
  for (const [at, column] of columns.entries()) {
    const nulls = rows.filter((row) => isNull(column, row));
    if (nulls.length === 0) listed.push(column);
    else if (nulls.length === rows.length) conditions.push(`${column.sqlName} IS NULL`);
    else {
      const rest = columns.slice(at + 1);
      const others = anyOf(
        rest,
        rows.filter((row) => !isNull(column, row)),
        [...listed, column],
      );
      const branches = `(${anyOf([column, ...rest], nulls, listed)} OR ${column.sqlName} IS NOT NULL AND ${others})`;
      return [...conditions, branches].join(" AND ");
    }
  }
  if (listed.length > 0) {
    const values = rows.map((row) => tuple(listed.map((column) => imageOf(column).literal(valueOf(column, row)))));
    conditions.push(`${tuple(listed.map((column) => imageOf(column).sql))} IN (${values.join()})`);
  }
  return conditions.join(" AND ");
}

/** The select list whose results `RowFinder` recognises. */
export function selectList(plan: TablePlan): ByteString {
  return sourceColumns(plan)
    .map((column) => imageOf(column).select)
    .join();
}

/** An expression for a number that differs between unequal rows, almost certainly. */
export function rowChecksum(plan: TablePlan): ByteString {
  const parts = sourceColumns(plan).map((column) => `IFNULL(CRC32(${imageOf(column).select}),-1)`);
  return `CRC32(CONCAT_WS(0x2c,${parts.join()}))`;
}

/** Each distinct row that meets the condition, followed by the number of its copies. */
export function countQuery(plan: TablePlan, condition: ByteString): ByteString {
  const images = sourceColumns(plan).map(imageOf);
  // Servers may group long values by their first `max_sort_length` bytes only.
  const groups = images.map(({ select, isLong }) => (isLong ? `SHA2(${select},256)` : select));
  const values = images.map(({ select }) => `MIN(${select})`);
  return `SELECT ${values.join()},COUNT(*) FROM ${plan.target} WHERE ${condition} GROUP BY ${groups.join()} FOR UPDATE`;
}

/** Whether the target's answer consists of exactly the copies that the list removes. */
export function isWholeList(list: RemovalList, answer: readonly TextRow[]): boolean {
  if (answer.length !== copiesIn(list)) return false;
  const columns = sourceColumns(list.plan);
  const isInOrder = list.rows.every(
    ({ row, count }, at) => count === 1 && columns.every((column, part) => selectedText(column, row) === answer[at]?.[part]),
  );
  if (isInOrder) return true;
  const finder = new RowFinder(list);
  const seen = new Map<CountedRow, number>();
  for (const match of answer) {
    const row = finder.find(match);
    if (row === null || seen.get(row) === row.count) return false;
    seen.set(row, (seen.get(row) ?? 0) + 1);
  }
  return true;
}

export function copiesIn({ rows }: RemovalList): number {
  return rows.reduce((sum, { count }) => sum + count, 0);
}

/** Finds the row of a list that a row of the target's answer is a copy of. */
export class RowFinder {
  readonly #images: readonly ColumnImage[];
  /** Null if several rows of the list look the same in the target. */
  readonly #rows = new Map<string, CountedRow | null>();

  constructor({ plan, rows }: RemovalList) {
    const columns = sourceColumns(plan);
    this.#images = columns.map(imageOf);
    for (const counted of rows) {
      const key = this.#keyOf(columns.map((column) => selectedText(column, counted.row)));
      this.#rows.set(key, this.#rows.has(key) ? null : counted);
    }
  }

  find(answer: TextRow): CountedRow | null {
    return this.#rows.get(this.#keyOf(answer)) ?? null;
  }

  #keyOf(texts: TextRow): string {
    let key = "";
    for (let at = 0; at < this.#images.length; at++) {
      const text = texts[at] ?? null;
      const part = text === null ? null : (this.#images[at]?.normalize?.(text) ?? text);
      key += part === null ? "n" : `${part.length}:${part}`;
    }
    return key;
  }
}

function selectedText(column: PlanColumn, row: Row): ByteString | null {
  const value = valueOf(column, row);
  return value === null ? null : imageOf(column).selected(value);
}

function sourceColumns({ matchedColumns }: TablePlan): PlanColumn[] {
  return matchedColumns.filter(({ sourceIndex }) => sourceIndex >= 0);
}

/** Every column has one in a plan that counts rows. */
function imageOf({ image }: PlanColumn): ColumnImage {
  return image as ColumnImage;
}

function isNull(column: PlanColumn, row: Row): boolean {
  return column.sourceIndex >= 0 && valueOf(column, row) === null;
}

function tuple(parts: readonly ByteString[]): ByteString {
  return parts.length === 1 ? parts.join() : `(${parts.join()})`;
}
