/** Finds the conditions that narrow the scan of a key. */
import { type ColumnExpression, call, comparisonType, constant, doubleType, type Expression, keyBound } from "@skein/expression";
import type { Index, IndexPart } from "../../catalog/table.ts";
import { type ColumnId, operandOf, sqlNull, termsOf, usesAny } from "../expressions.ts";
import type { TableNode } from "../logical.ts";
import type { Bound, Equality, KeySearch } from "../plan.ts";
import { assumed } from "./demand.ts";

/** A condition that compares a column with values from outside its table. */
interface Restriction {
  readonly column: ColumnId;
  readonly equality?: Equality;
  readonly bound?: Bound;
  readonly condition: Expression;
}

export interface Restrictions {
  readonly all: readonly Restriction[];
  /** For each OR, the restrictions of each of its operands. */
  readonly choices: readonly (readonly (readonly Restriction[])[])[];
  readonly budget: number;
}

export interface KeyUse {
  readonly searches: readonly KeySearch[];
  readonly rows: number;
  readonly isPoint: boolean;
  /** Conditions that every key found satisfies. */
  readonly settled: readonly Expression[];
}

const mirrored = { "<": ">", "<=": ">=", ">": "<", ">=": "<=" } as const;
const isInequality = (name: string): name is keyof typeof mirrored => Object.hasOwn(mirrored, name);
/** Lists and alternatives multiply. Beyond these numbers of keys, conditions are only filtered. A lookup repeats them for each row. */
const combinationsMax = { scan: 10_000, lookup: 64 };
const choicesMax = 16;

export const wholeKey: KeyUse = { searches: [{ equalities: [], bounds: [] }], rows: assumed.tableRows, isPoint: false, settled: [] };

export const valuesOfSearch = ({ equalities, bounds }: KeySearch): Expression[] =>
  equalities.flatMap(({ values }) => values).concat(bounds.map(({ value }) => value));

export function findRestrictions(conditions: readonly Expression[], own: ReadonlySet<ColumnId>, use: "scan" | "lookup"): Restrictions {
  const budget = combinationsMax[use];
  const isAffordable = (list: readonly Expression[] = []) => use === "scan" || list.length <= budget;
  const ofAll = (terms: readonly Expression[]) =>
    terms.flatMap((term) => restrictionsOf(term, own)).filter(({ equality }) => isAffordable(equality?.values));
  const alternatives = conditions.map((condition) => termsOf(condition, "or")).filter((terms) => terms.length > 1 && isAffordable(terms));
  const choices = alternatives.slice(0, choicesMax).map((terms) => terms.map((term) => ofAll(termsOf(term, "and"))));
  return { all: ofAll(conditions), choices, budget };
}

export function useKey(source: TableNode, key: Index, { all, choices, budget }: Restrictions): KeyUse {
  let best = searchKey(source, key, all, budget);
  if (best.isPoint) return best;
  const repeatedCount = all.reduce((count, { equality }) => count + (equality?.values.length ?? 1), 0);
  for (const choice of choices) {
    const shared = repeatedCount * choice.length > budget * 10 ? [] : all;
    const uses = choice.map((restrictions) => searchKey(source, key, [...shared, ...restrictions], budget / choice.length));
    if (uses.includes(wholeKey)) continue;
    const rows = belowFullScan(uses.reduce((sum, use) => sum + use.rows, 0));
    if (rows < best.rows)
      best = { searches: uses.flatMap((use) => use.searches), rows, isPoint: uses.every((use) => use.isPoint), settled: [] };
  }
  return best;
}

/** However long a list is, the table may be much longer. */
const belowFullScan = (rows: number): number => Math.min(rows, assumed.tableRows / (assumed.fetchCost + 2));

function searchKey(source: TableNode, key: Index, restrictions: readonly Restriction[], budget: number): KeyUse {
  const on = (part: IndexPart) => restrictions.filter(({ column }) => column === source.columns[part.column.offset]?.index);
  const equalities: Equality[] = [];
  const settled: Expression[] = [];
  let combinations = 1;
  for (const part of key.parts) {
    const [shortest] = on(part).sort((a, b) => listLength(a) - listLength(b));
    if (shortest?.equality === undefined) break;
    const { values } = shortest.equality;
    if (combinations > 1 && values.length > 1 && combinations * values.length > budget) break;
    combinations *= values.length;
    equalities.push(shortest.equality);
    if (part.prefixLength === undefined && values.every(({ type }) => type.kind === part.column.type.kind))
      settled.push(shortest.condition);
  }
  const next = key.parts[equalities.length];
  const bounds = (next === undefined ? [] : on(next))
    .flatMap(({ bound }) => bound ?? [])
    .filter(({ operator }) => next?.prefixLength === undefined || operator === "like");
  if (equalities.length === 0 && bounds.length === 0) return wholeKey;
  const isPoint = key.unique && next === undefined && !equalities.some((equality) => equality.matchesNull);
  const search = { equalities, bounds };
  return { searches: [search], rows: belowFullScan(combinations * (isPoint ? 1 : rowsInRange(search))), isPoint, settled };
}

const listLength = ({ equality }: Restriction): number => equality?.values.length ?? Number.MAX_SAFE_INTEGER;

/** Always more than the one row of a unique key, and less with every part that is used. */
function rowsInRange({ equalities, bounds }: KeySearch): number {
  const share = assumed.boundShare ** Math.min(bounds.length, 2);
  const valueCount = equalities.filter(({ values }) => values[0]?.type.kind !== "null").length;
  const nullShare = (assumed.boundShare * 1.5) ** (equalities.length - valueCount);
  return (
    1 + (valueCount === 0 ? assumed.tableRows : assumed.rowsPerValue * (assumed.boundShare / 2) ** (valueCount - 1)) * share * nullShare
  );
}

function restrictionsOf(condition: Expression, own: ReadonlySet<ColumnId>): Restriction[] {
  if (condition.kind !== "call") return [];
  const { name, args } = condition;
  const isOwn = (arg: Expression | undefined): arg is ColumnExpression => arg?.kind === "column" && own.has(arg.index);
  const isSwapped = (name === "=" || name === "<=>" || isInequality(name)) && !isOwn(operandOf("fixed", args[0]) ?? args[0]);
  const [subject, ...values] = isSwapped ? args.toReversed() : args;
  const column = operandOf("fixed", subject) ?? subject;
  if (!isOwn(column) || values.some((value) => usesAny(value, own))) return [];
  const operator = isSwapped && isInequality(name) ? mirrored[name] : name;
  return (column === subject ? restrict : restrictRoughly)(column, operator, values).map((found) => ({
    ...found,
    column: column.index,
    condition,
  }));
}

/** A FLOAT(M,D) is rounded before it is compared, so the search is one unit wider. */
function restrictRoughly({ type }: ColumnExpression, operator: string, values: readonly Expression[]): Pick<Restriction, "bound">[] {
  const args = [...values, constant(10 ** -type.scale, doubleType)];
  const bounds: Bound[] = [];
  if (["=", "in", ">", ">="].includes(operator)) bounds.push({ operator: ">=", value: call("-", args) });
  if (["=", "in", "<", "<="].includes(operator)) bounds.push({ operator: "<=", value: call("+", args) });
  return bounds.map((bound) => ({ bound }));
}

function restrict({ type }: ColumnExpression, operator: string, values: readonly Expression[]): Pick<Restriction, "equality" | "bound">[] {
  const fits = (use: "equality" | "range") =>
    values.every((value) => value.type.kind === "null" || keyBound(type, value.type, use) !== null);
  const [value = sqlNull, upper = sqlNull] = values;
  if (operator === "isnull") return [{ equality: { values: [sqlNull], matchesNull: true } }];
  if (["=", "<=>", "in"].includes(operator) && fits("equality")) return [{ equality: { values, matchesNull: operator === "<=>" } }];
  if (isInequality(operator) && fits("range")) return [{ bound: { operator, value } }];
  if (operator === "between" && fits("range")) return [{ bound: { operator: ">=", value } }, { bound: { operator: "<=", value: upper } }];
  if (operator !== "like" || values.length !== 1 || type.kind !== "string" || value.type.kind !== "string") return [];
  const startsOpen = value.kind === "constant" && /^[%_]/.test(String(value.value));
  return startsOpen || comparisonType(type, value.type).collation !== type.collation ? [] : [{ bound: { operator, value } }];
}
