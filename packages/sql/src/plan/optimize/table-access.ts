/** Chooses how to read one table. */
import type { ColumnExpression, Expression } from "@skein/expression";
import type { Index, IndexPart } from "../../catalog/table.ts";
import { areSame, type ColumnId, columnsIn, isNotTrue, split, termsOf, usesAny } from "../expressions.ts";
import { filtered, indexesOf, outputsOf, type TableNode } from "../logical.ts";
import type { OrderKey } from "../nodes.ts";
import type { Plan, ScanNode } from "../plan.ts";
import { assumed, type Demand, type Planned, rowsAfter } from "./demand.ts";
import { findRestrictions, type KeyUse, useKey, valuesOfSearch, wholeKey } from "./key-search.ts";

/** The work of an ordered scan that stops at a limit: less than any range that must be sorted, more than an equality. */
const limitedRows = 300;
const sortCost = 0.5;
const unitedKeysMax = 8;

export function planTable(source: TableNode, demand: Demand): Planned {
  const best = withBestKey(source, demand);
  if (best.cost < assumed.tableRows || demand.lookup !== undefined) return best;
  const choice = demand.conditions.map((each) => termsOf(each, "or")).find(({ length }) => length > 1 && length <= unitedKeysMax);
  const united = choice && withKeyForEach(choice, source, demand);
  return united !== undefined && united.cost < assumed.tableRows ? united : best;
}

/** Reads `a = 1 OR b = 2` through two keys. Each part leaves out the rows of the parts before it. */
function withKeyForEach(alternatives: readonly Expression[], source: TableNode, demand: Demand): Planned {
  const others = demand.conditions.filter((condition) => !areSame(termsOf(condition, "or"), alternatives));
  const parts = alternatives.map((alternative, at) => {
    const notEarlier = alternatives.slice(0, at).map(isNotTrue);
    return withBestKey(source, {
      columns: demand.columns,
      order: [],
      conditions: [...others, ...termsOf(alternative, "and"), ...notEarlier],
    });
  });
  const values = columnsAmong(source, demand.columns);
  return {
    plan: { kind: "union", columns: indexesOf(values), branches: parts.map(({ plan }) => ({ input: plan, values })) },
    rows: parts.reduce((sum, part) => sum + part.rows, 0),
    cost: parts.reduce((sum, part) => sum + part.cost, 0),
    isOrdered: demand.order.length === 0,
  };
}

function withBestKey(source: TableNode, demand: Demand): Planned {
  const conditions = [...demand.conditions, ...(demand.lookup?.conditions ?? [])];
  const restrictions = findRestrictions(conditions, new Set(outputsOf(source)), demand.lookup ? "lookup" : "scan");
  const candidates = source.keys.map((key) => planKey(source, key, useKey(source, key, restrictions), demand));
  if (!source.isKeyForced) candidates.unshift(planKey(source, source.table.primaryKey, wholeKey, demand));
  return candidates.reduce((best, candidate) => (candidate.score < best.score ? candidate : best));
}

function planKey(source: TableNode, key: Index | undefined, use: KeyUse, demand: Demand): Planned & { score: number } {
  const { searches, isPoint } = use;
  const offered = demand.lookup?.columns;
  const isLookup = offered !== undefined && searches.flatMap(valuesOfSearch).some((value) => usesAny(value, offered));
  const isSingle = isPoint && use.rows === 1;
  const direction = isSingle ? "forward" : directionFor(demand.order, source, key, use);
  const isOrdered = direction !== undefined;
  const limit = isOrdered ? demand.limit : undefined;
  const own = new Set(outputsOf(source));
  const unsettled = demand.conditions.filter((condition) => !use.settled.includes(condition));
  const [conditions, preconditions] = split(unsettled, (condition) => usesAny(condition, own));
  const columns = columnsAmong(source, demand.columns);
  const reverse = direction === "reverse";
  const isCutShort = isOrdered && (limit !== undefined || demand.stopsEarly === true);
  const scan = { kind: "scan", source, key, searches, isPoint, isLookup, reverse, preconditions, conditions, columns, limit } as const;
  const plan = withFetch({ ...scan, stopsEarly: isCutShort });

  const rowCost = plan.kind === "scan" ? 1 : 1 + assumed.fetchCost;
  const stopsEarly = isCutShort && demand.order.length > 0;
  const rowsRead = stopsEarly ? Math.min(use.rows, limitedRows * (1 + use.rows / assumed.tableRows)) : use.rows;
  const cost = rowsRead * (rowCost + (isOrdered ? 0 : sortCost));
  // The estimates of equalities lie close together, but a key that uses more of them can save any amount of work.
  const score = use.rows <= 1 + assumed.rowsPerValue ? (use.rows - 1) * (cost / rowsRead) + cost * 1e-9 : cost;
  const lookup = isLookup ? (isSingle ? "unique" : "many") : undefined;
  return { plan, rows: rowsAfter(use.rows, conditions.length), cost, isOrdered, lookup, score };
}

const columnsAmong = (source: TableNode, ids: ReadonlySet<ColumnId>): ColumnExpression[] =>
  [...source.columns, source.handle].filter(({ index }) => ids.has(index));

const idOf = (source: TableNode, part: IndexPart): ColumnId => (source.columns[part.column.offset] as ColumnExpression).index;

/** An index entry holds, and is ordered by, its own parts and then those of the primary key. */
const partsOf = (source: TableNode, key: Index | undefined): IndexPart[] => [
  ...(key?.parts ?? []),
  ...(source.table.primaryKey?.parts ?? []),
];

/** Adds the reading of records if the index lacks a column. Conditions that the index can decide stay in its scan. */
function withFetch(scan: ScanNode): Plan {
  const { source, key } = scan;
  if (key === undefined || key === source.table.primaryKey) return scan;
  const lacking = new Set(indexesOf(source.columns));
  for (const part of partsOf(source, key)) if (part.prefixLength === undefined) lacking.delete(idOf(source, part));
  const [late, early] = split(scan.conditions, (condition) => usesAny(condition, lacking));
  if (late.length === 0 && !scan.columns.some(({ index }) => lacking.has(index))) return scan;
  const input = { ...scan, conditions: early, columns: [source.handle], limit: late.length === 0 ? scan.limit : undefined };
  const columns = columnsAmong(source, columnsIn([...scan.columns, ...late]));
  return filtered<Plan>({ kind: "fetch", input, source, index: key, columns }, late);
}

/** Undefined if the key does not give this order. */
function directionFor(
  order: readonly OrderKey[],
  source: TableNode,
  key: Index | undefined,
  { searches }: KeyUse,
): "forward" | "reverse" | undefined {
  const parts = partsOf(source, key);
  const isFixed = (position: number) => {
    const values = searches[0]?.equalities[position]?.values;
    return values?.length === 1 && searches.every((search) => search.equalities[position]?.values === values);
  };
  // Columns that cannot differ between rows that are equal so far.
  const decided = new Set(parts.filter((part, at) => isFixed(at) && part.prefixLength === undefined).map((part) => idOf(source, part)));
  let isDescending: boolean | undefined;
  for (const { expression, descending } of order) {
    if (expression.kind === "column" && decided.has(expression.index)) continue;
    const next = parts.find((part, at) => !isFixed(at) && !decided.has(idOf(source, part)));
    if (next === undefined && source.table.primaryKey !== undefined) break;
    if (next === undefined || next.prefixLength !== undefined || expression.kind !== "column") return undefined;
    isDescending ??= descending;
    if (expression.index !== idOf(source, next) || descending !== isDescending) return undefined;
    decided.add(expression.index);
  }
  return isDescending ? "reverse" : "forward";
}
