/** Turns the searches of a scan into keys and ranges, once the values of parameters and outer rows are known. */
import { intersectRanges, mergeRanges } from "@skein/base";
import {
  characterPrefix,
  type EvalContext,
  type Evaluator,
  type Expression,
  type Integer,
  indexSpace,
  intHandle,
  type KeyRange,
  keyBound,
  keyPartEncoder,
  prefixEnd,
  prefixRange,
  type Row,
  recordSpace,
  sortKey,
  sortKeyPrefix,
  type Value,
} from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Index, IndexPart, Table } from "../catalog/table.ts";
import type { Bound, Equality, KeySearch, ScanNode } from "../plan/plan.ts";

export interface KeyFinder {
  /** For a point read. Ascending, without repeats. */
  keys(rows: readonly Row[], context: EvalContext): ByteString[];
  /** Ascending and disjoint. */
  ranges(rows: readonly Row[], context: EvalContext): KeyRange[];
}

interface Part extends IndexPart {
  readonly encode: (value: Value) => ByteString;
}

type CompileValue = (expression: Expression) => Evaluator;

/** Gives the keys that satisfy a bound, among those that start with `prefix`. */
type BoundRange = (prefix: ByteString, row: Row, context: EvalContext) => KeyRange;

const noKeys: KeyRange = { start: "", end: "" };

/** Readers and writers must agree on these. */
export function keyEncoders(table: Table, key: Index): Part[] {
  return key.parts.map((part): Part => {
    const { type } = part.column;
    const isIntHandle = key === table.primaryKey && key.parts.length === 1 && type.kind === "integer";
    return { ...part, encode: isIntHandle ? (value) => intHandle(value as Integer, type.unsigned) : keyPartEncoder(type, part) };
  });
}

export function compileSearches({ source: { table }, key, searches }: ScanNode, compileValue: CompileValue): KeyFinder {
  const isRecords = key === undefined || key === table.primaryKey;
  const space = isRecords ? recordSpace(table.id) : indexSpace(table.id, key.id);
  const parts = key === undefined ? [] : keyEncoders(table, key);
  const compiled = searches.map((search) => ({
    prefixes: compilePrefixes(space, search, parts, compileValue),
    bounds: search.bounds.map((bound) => compileBound(bound, parts[search.equalities.length] as Part, compileValue)),
  }));
  return {
    keys(rows, context) {
      const keys: ByteString[] = [];
      for (const row of rows) for (const { prefixes } of compiled) for (const each of prefixes(row, context)) keys.push(each);
      return keys.length < 2 ? keys : [...new Set(keys)].sort();
    },
    ranges(rows, context) {
      const ranges: KeyRange[] = [];
      for (const row of rows)
        for (const { prefixes, bounds } of compiled)
          for (const prefix of prefixes(row, context))
            ranges.push(bounds.reduce((range, bound) => intersectRanges(range, bound(prefix, row, context)), prefixRange(prefix)));
      return mergeRanges(ranges);
    },
  };
}

function compilePrefixes(
  space: ByteString,
  { equalities }: KeySearch,
  parts: readonly Part[],
  compileValue: CompileValue,
): Evaluator<ByteString[]> {
  const choices = equalities.map((equality, at) =>
    equality.values.map((value) => compileEqual(value, equality, parts[at] as Part, compileValue)),
  );
  return (row, context) => {
    let prefixes = [space];
    for (const values of choices) {
      const longer: ByteString[] = [];
      for (const encoded of values) {
        const bytes = encoded(row, context);
        if (bytes !== null) for (const prefix of prefixes) longer.push(prefix + bytes);
      }
      prefixes = longer;
    }
    return prefixes;
  };
}

/** Gives null if no value of the column is equal. */
function compileEqual(
  operand: Expression,
  { matchesNull }: Equality,
  { column, encode }: Part,
  compileValue: CompileValue,
): Evaluator<ByteString | null> {
  const evaluate = compileValue(operand);
  const locate = keyBound(column.type, operand.type, "equality");
  return (row, context) => {
    const value = evaluate(row, context);
    if (value === null) return matchesNull && column.nullable ? encode(null) : null;
    const found = locate?.(value, context);
    return found?.order === 0 ? encode(found.value) : null;
  };
}

function compileBound({ operator, value }: Bound, part: Part, compileValue: CompileValue): BoundRange {
  const evaluate = compileValue(value);
  if (operator === "like") return compileLike(evaluate, part);
  const { column, encode } = part;
  const locate = keyBound(column.type, value.type, "range");
  const isLower = operator.startsWith(">");
  return (prefix, row, context) => {
    const found = locate?.(evaluate(row, context), context);
    if (!found) return noKeys;
    const key = prefix + encode(found.value);
    const isIncluded = found.order === 0 ? operator.endsWith("=") : found.order > 0 === isLower;
    if (isLower) return { start: isIncluded ? key : prefixEnd(key), end: prefixEnd(prefix) };
    return { start: column.nullable ? prefixEnd(prefix + encode(null)) : prefix, end: isIncluded ? prefixEnd(key) : key };
  };
}

function compileLike(pattern: Evaluator, { column: { type }, prefixLength, encode }: Part): BoundRange {
  const flag = encode("").slice(0, -sortKey(type)("").length);
  return (prefix, row, context) => {
    const text = pattern(row, context);
    if (typeof text !== "string") return noKeys;
    const [literal = ""] = text.split(/[%_\\]/, 1);
    const stored = prefixLength === undefined ? literal : characterPrefix(literal, type, prefixLength);
    return prefixRange(prefix + flag + sortKeyPrefix(type, stored));
  };
}
