/** Key ranges in upper-case hex, which sorts like the bytes and is how operators see keys. */
import { keyOfHex } from "../../core/keys.ts";
import { comparableBytesProblem } from "../../rules/core/comparable-bytes.ts";

/** `[start, end)`; an empty end is the end of all keys. */
export interface KeyRange {
  readonly start: string;
  readonly end: string;
}

const endsBy = (range: KeyRange, key: string) => range.end !== "" && range.end <= key;

export const byStart = (a: KeyRange, b: KeyRange): number => (a.start < b.start ? -1 : Number(a.start > b.start));

/** The position of the first range that ends after the key. `sorted` has no overlaps. */
export function positionOf(sorted: readonly KeyRange[], key: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (endsBy(sorted[middle] as KeyRange, key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function overlapsAny(sorted: readonly KeyRange[], range: KeyRange): boolean {
  const next = sorted[positionOf(sorted, range.start)];
  return next !== undefined && !endsBy(range, next.start);
}

/** The keys that none of the ranges holds. */
export function gapsOf(sorted: readonly KeyRange[]): KeyRange[] {
  const gaps: KeyRange[] = [];
  let start = "";
  for (const range of sorted) {
    if (start < range.start) gaps.push({ start, end: range.start });
    if (range.end === "") return gaps;
    start = range.end;
  }
  return [...gaps, { start, end: "" }];
}

/** A SQL layer starts the keys of a table with `t` and its id in eight bytes. The group marker `FF` falls before the last one. */
const tableKey = /^7480([0-9A-F]{12})FF([0-9A-F]{2})/;
const afterBareTableId = "00000000000000F8";

function tableOf(key: string): number | null {
  const match = tableKey.exec(key);
  if (match === null || comparableBytesProblem(keyOfHex(key) as Uint8Array) !== null) return null;
  return Number.parseInt(`${match[1]}${match[2]}`, 16);
}

/** Table ids from `first` to `last`; null where the range extends beyond all tables. */
export interface TableSpan {
  readonly first: number | null;
  readonly last: number | null;
}

/** Null when neither border is a table's key. */
export function tablesOf({ start, end }: KeyRange): TableSpan | null {
  const [first, next] = [tableOf(start), tableOf(end)];
  if (first === null && next === null) return null;
  return { first, last: next !== null && end.slice(20) === afterBareTableId ? next - 1 : next };
}

/** Small regions merge, so one range can hold every table although neither border names one. */
export function holdsAllTables(range: KeyRange): boolean {
  return range.end === "" && holdsSqlMeta(range);
}

/** A SQL layer's schema is under `m`, followed by nothing or by another encoded key. */
const metaKey = /^6D(00000000000000F8$|[0-9A-F]{14}FF[0-9A-F]{2}F[7-F])/;
/** The folders of tidb-server: `mcatalog`, `mddl/`, `m~` and `m\xff`. */
const metaRecordKey = /^6D(636174616C6F67FF|64646C2F|7E|FF)/;

export function holdsSqlMeta({ start, end }: KeyRange): boolean {
  const holdsWholePrefix = start <= "6D" && (end === "" || end >= "6E");
  const hasMetaBorder = metaKey.test(start) || metaRecordKey.test(start) || metaRecordKey.test(end);
  return holdsWholePrefix || hasMetaBorder || (start < "6E" && tableOf(end) !== null);
}
