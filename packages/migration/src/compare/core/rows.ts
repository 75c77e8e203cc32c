/** Selected rows, their keys, and how both are shown. */
import { type ByteString, decodeText, parseTextRow } from "@skein/mysql";
import { type ComparedColumn, type ComparedTable, isComputedByTarget } from "./compared-table.ts";

export type TextRow = readonly (ByteString | null)[];

/** The normalised values of a table's key columns, as a JSON array. */
export type RowKey = string;

export const targetSide = -1;

export interface CountedRow {
  readonly row: TextRow;
  readonly copies: number;
  /** The index of the source table that has it, or `targetSide`. */
  readonly side: number;
}

/** The rows with one key that each side has and the other lacks. */
export interface Difference {
  readonly key: RowKey;
  readonly source: readonly CountedRow[];
  readonly target: readonly CountedRow[];
}

export type DifferenceKind = "only in the target" | "missing in the target" | "different";

export function kindOf({ source, target }: Difference): DifferenceKind {
  if (source.length === 0) return "only in the target";
  return target.length === 0 ? "missing in the target" : "different";
}

const valueBytes = 24;

/** Its approximate size in memory. */
export function sizeOf({ source, target }: Difference): number {
  return [...source, ...target].flatMap(({ row }) => row).reduce((sum, value) => sum + valueBytes + (value?.length ?? 0), 0);
}

/** `packet` is a row as the server sent it. */
export function parseRow({ columns, typedJson }: ComparedTable, packet: ByteString): TextRow {
  return parseTextRow(Buffer.from(packet, "latin1"), 0, packet.length, columns.length + typedJson.length, "latin1");
}

export function normalized({ columns }: ComparedTable, at: number, value: ByteString | null): ByteString | null {
  return value === null ? null : (columns[at]?.normalize?.(value) ?? value);
}

export function rowKey(table: ComparedTable, row: TextRow): RowKey {
  return JSON.stringify(table.key.map((at) => normalized(table, at, row[at] ?? null)));
}

const identityOf = (table: ComparedTable, { row }: CountedRow) =>
  JSON.stringify(table.identity.map((at) => normalized(table, at, row[at] ?? null)));

/** Of the rows that share a key, the target's may be other states of the sources' rows, or rows of its own. */
export function splitTarget(table: ComparedTable, { source, target }: Difference): Readonly<Record<"changed" | "extra", CountedRow[]>> {
  const known = new Set(source.map((each) => identityOf(table, each)));
  const isChanged = (each: CountedRow) => known.has(identityOf(table, each));
  return { changed: target.filter(isChanged), extra: target.filter((each) => !isChanged(each)) };
}

/** Cuts a difference into one for each row, with its other state if it has one. */
export function rowByRow(table: ComparedTable, difference: Difference): Difference[] {
  const { key, source, target } = difference;
  // Alone under their key, they are taken for one row unless a unique key says otherwise.
  const mayBeOne = table.isKeyUnique || table.identity.length === table.columns.length;
  if (mayBeOne && source.length <= 1 && target.length <= 1) return [difference];
  return [...Map.groupBy([...source, ...target], (row) => identityOf(table, row)).values()].map((rows) => ({
    key,
    source: rows.filter(({ side }) => side !== targetSide),
    target: rows.filter(({ side }) => side === targetSide),
  }));
}

/** `values` are those of the key's columns alone. */
export function keyFrom(table: ComparedTable, values: TextRow): RowKey {
  return JSON.stringify(table.key.map((at, part) => normalized(table, at, values[part] ?? null)));
}

/** Keys stay valid as long as this does not change. */
export function keyShape({ key, columns }: ComparedTable): string {
  return JSON.stringify(key.map((at) => [columns[at]?.name, columns[at]?.charset]));
}

const storedLengthMax = 1024;
const shownLengthMax = 60;

export function readableRow(table: ComparedTable, row: TextRow | undefined): (string | null)[] {
  return row === undefined ? [] : table.columns.map((column, at) => readable(column, row[at] ?? null, storedLengthMax));
}

/** One line about its first row, such as `id="7": different: price is "2.50" in the source and "2.00" in the target`. */
export function describeDifference(table: ComparedTable, whole: Difference): string {
  const [difference = whole] = rowByRow(table, whole);
  const [source] = difference.source;
  const [target] = difference.target;
  const { row, copies } = (source ?? target) as CountedRow;
  const shown = (of: TextRow, at: number) => JSON.stringify(readable(table.columns[at] as ComparedColumn, of[at] ?? null, shownLengthMax));
  const naming = table.isKeyUnique ? table.key : [...table.columns.keys()];
  const head = `${naming.map((at) => `${table.columns[at]?.name}=${shown(row, at)}`).join(", ")}: ${kindOf(difference)}`;
  if (source === undefined || target === undefined) return copies === 1 ? head : `${head} (${copies} copies)`;
  // A repair of the other columns may correct the generated ones too.
  const note = isOnlyComputed(table, difference) ? ", which computes it, so a repair cannot set it" : "";
  const changes = differingColumns(table, row, target.row).map((at) => {
    const [own, there] = [shown(row, at), shown(target.row, at)];
    const where = own === there ? firstOtherBytes(row[at] ?? "", target.row[at] ?? "") : "";
    return `${table.columns[at]?.name} is ${own} in the source and ${there} in the target${where}${note}`;
  });
  return `${head}: ${changes.join("; ") || "values inside a JSON document have different types"}`;
}

const shownBytesMax = 8;

/** For values that look alike, since they are long or since their charset has two codes for a character. */
function firstOtherBytes(own: ByteString, there: ByteString): string {
  let at = 0;
  while (at < own.length && own[at] === there[at]) at++;
  const bytes = (value: ByteString) =>
    at < value.length ? `0x${Buffer.from(value.slice(at, at + shownBytesMax), "latin1").toString("hex")}` : "nothing";
  return ` (from byte ${at + 1}: ${bytes(own)} and ${bytes(there)})`;
}

/** Both sides have the row, and it differs only in columns that the target computes. */
export function isOnlyComputed(table: ComparedTable, { source: [source], target: [target] }: Difference): boolean {
  const differing = source === undefined || target === undefined ? [] : differingColumns(table, source.row, target.row);
  return differing.length > 0 && differing.every((at) => isComputedByTarget(table, at));
}

function differingColumns(table: ComparedTable, one: TextRow, other: TextRow): number[] {
  return [...table.columns.keys()].filter((at) => normalized(table, at, one[at] ?? null) !== normalized(table, at, other[at] ?? null));
}

function readable({ charset }: ComparedColumn, value: ByteString | null, lengthMax: number): string | null {
  if (value === null) return null;
  const bytes = Buffer.from(value.slice(0, lengthMax), "latin1");
  return (charset === null ? `0x${bytes.toString("hex")}` : decodeText(bytes, charset)) + (value.length > lengthMax ? "…" : "");
}
