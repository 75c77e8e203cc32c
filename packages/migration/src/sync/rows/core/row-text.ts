/** Rows as parts of statements. */
import { type ByteString, exactJsonSql, quoteByteString, type Row, type Value } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { hasKey, isKnown } from "./partial-rows.ts";
import { isMarked, type PlanColumn, sameDocument } from "./plan-column.ts";
import type { TablePlan } from "./table-plan.ts";

export function valueOf(column: PlanColumn, row: Row): Value {
  return column.sourceIndex < 0 ? null : (row[column.sourceIndex] ?? null);
}

/** `(1,'a',NULL)`, in the order of the plan's columns. */
export function valuesText({ columns }: TablePlan, row: Row, large: LargeValues | null = null): ByteString {
  let text = "(";
  for (let at = 0; at < columns.length; at++) {
    const column = columns[at] as PlanColumn;
    if (at > 0) text += ",";
    text += large?.stored(column, valueOf(column, row)) ?? column.literal(valueOf(column, row));
  }
  return `${text})`;
}

/** For a list of keys: a value after `IN`, or a condition of several columns. */
export function keyText(plan: TablePlan, row: Row): ByteString {
  const key = plan.key ?? [];
  if (isValueList(plan)) {
    const column = plan.columns[key[0] as number] as PlanColumn;
    return column.comparable(valueOf(column, row));
  }
  return `(${key
    .map((part) => {
      const column = plan.columns[part] as PlanColumn;
      return keyPartText(column, row) + (plan.hasStricterKey ? sameBytes(column, row) : "");
    })
    .join(" AND ")})`;
}

/** The condition that a key's column has the row's value, which is not NULL. */
export function keyPartText(column: PlanColumn, row: Row): ByteString {
  const value = valueOf(column, row);
  return column.sqlName + (column.needsMatches === true ? column.matches(value) : `=${column.comparable(value)}`);
}

/** Keys are values after `IN`, else conditions. */
export function isValueList({ key, columns, hasStricterKey }: TablePlan): boolean {
  return key?.length === 1 && !hasStricterKey && columns[key[0] as number]?.needsMatches !== true;
}

/** Comparing by collation can use an index but may match another row, so compare the bytes as well. */
function sameBytes(column: PlanColumn, row: Row): ByteString {
  const { comparison, image } = column;
  const value = valueOf(column, row);
  if (value === null || image === null || comparison === null) return "";
  return ` AND ${image.sql} = ${image.literal(value)}`;
}

/** The key, or every logged column if the table or the row image has none. */
export function whereText(plan: TablePlan, row: Row, large: LargeValues | null = null): ByteString {
  // Rows that consist of generated columns are all alike.
  if (plan.columns.length === 0) return "TRUE";
  const key = hasKey(plan, row) ? plan.key : null;
  const columns = key?.map((part) => plan.columns[part] as PlanColumn) ?? plan.matchedColumns.filter((column) => isKnown(column, row));
  const comparesBytes = key === null || plan.hasStricterKey;
  const condition = columns
    .map((column) => {
      const value = valueOf(column, row);
      return (
        column.sqlName +
        (large?.matched(column, value, comparesBytes) ?? column.matches(value) + (comparesBytes ? sameBytes(column, row) : ""))
      );
    })
    .join(" AND ");
  // A lookup in a unique index would end at the first part that has the key. IF hides the condition from the optimizer.
  return plan.isUnion ? `IF(${condition},1,0)` : condition;
}

/** The end of a statement that changes one row. A document with marks also matches what its text parses to, so its exact form comes first. */
export function oneRowText(plan: TablePlan, row: Row, large: LargeValues | null): ByteString {
  const marked =
    plan.key !== null && hasKey(plan, row) ? [] : plan.columns.filter((column) => column.isExactJson && isMarked(valueOf(column, row)));
  const order = marked.map(
    (column) => `(${column.sqlName}${sameDocument(column.sqlName, exactJsonSql(String(valueOf(column, row))))}) DESC`,
  );
  return `WHERE ${whereText(plan, row, large)}${order.length === 0 ? "" : ` ORDER BY ${order.join()}`} LIMIT 1`;
}

/** Values that are shorter stay in the statement. */
const largeBytesMin = 64 * 1024;

/**
 * Values of a row that makes a statement longer than a packet may be. Each goes before it, in pieces, into a variable of the
 * session: a value has at most the length of a packet, but its literal, or two of them, may have twice as many bytes.
 */
export class LargeValues {
  readonly #packetBytesMax: number;
  readonly #pieceBytes: number;
  readonly #before: ByteString[] = [];
  #count = 0;

  constructor(packetBytesMax: number) {
    this.#packetBytesMax = packetBytesMax;
    // Escapes double a piece at worst.
    this.#pieceBytes = Math.floor(packetBytesMax / 3);
  }

  /** Before the statement the variables are set, after it they are forgotten. */
  around(statement: ByteString): ByteString[] {
    const forget = Array.from({ length: this.#count }, (_, at) => `SET @skein${at} = NULL`);
    return [...this.#before, statement, ...forget];
  }

  /** Null if the value is not large. */
  stored(column: PlanColumn, value: Value): ByteString | null {
    if (typeof value !== "string" || value.length < largeBytesMin || (column.isExactJson && isMarked(value))) return null;
    column.refuse?.(value);
    const variable = this.#set(column, value);
    return column.introducer === "" ? variable : `CONVERT(${variable} USING ${column.introducer.slice(1)})`;
  }

  matched(column: PlanColumn, value: Value, comparesBytes: boolean): ByteString | null {
    if (typeof value !== "string" || value.length < largeBytesMin || (column.isExactJson && isMarked(value))) return null;
    const variable = this.#set(column, value);
    if (column.isDocument) return sameDocument(column.sqlName, `CAST(CONVERT(${variable} USING utf8mb4) AS JSON)`);
    const { comparison } = column;
    // A variable's own collation would count as much as the column's.
    if (comparison === null) return ` = ${variable}`;
    const { charset, targetCharset, collation } = comparison;
    const own = `CONVERT(${variable} USING ${charset})`;
    const text = charset === targetCharset ? own : `CONVERT(${own} USING ${targetCharset})`;
    const bytes = comparesBytes ? ` AND CONVERT(${column.sqlName} USING binary) = CONVERT(${text} USING binary)` : "";
    return ` = ${text} COLLATE ${collation}${bytes}`;
  }

  #set(column: PlanColumn, value: ByteString): ByteString {
    // CONCAT would return NULL, with only a warning.
    if (value.length > this.#packetBytesMax) throw dmErrors.valueTooLarge([column.name, value.length, this.#packetBytesMax]);
    const variable = `@skein${this.#count++}`;
    for (let at = 0; at < value.length; at += this.#pieceBytes) {
      const piece = `_binary${quoteByteString(value.slice(at, at + this.#pieceBytes))}`;
      this.#before.push(`SET ${variable} = ${at === 0 ? piece : `CONCAT(${variable},${piece})`}`);
    }
    return variable;
  }
}
