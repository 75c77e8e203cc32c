import { type Integer, type Row, rangeOf, toInteger, type Value } from "@skein/expression";
import type { Column } from "../catalog/table.ts";
import { writeErrors } from "./errors.ts";
import { idRangesOf } from "./id-ranges.ts";
import type { TableRules } from "./table-rules.ts";
import type { WriteRun } from "./write-run.ts";

/** Gives ids to the rows that ask for one, and returns those rows. An explicit id raises the ids of the rows after it. */
export async function assignAutoIncrement(rules: TableRules, rows: readonly Value[][], run: WriteRun): Promise<ReadonlySet<Row>> {
  const column = rules.autoIncrement;
  const generated = new Set<Row>();
  if (column === undefined) return generated;
  const keepsZero = run.context.settings.sqlMode.has("NO_AUTO_VALUE_ON_ZERO");
  const needsId = (row: Row) => row[column.offset] === null || (row[column.offset] === 0 && !keepsZero);
  for (const { matches, items } of stretches(rows, needsId)) {
    if (matches) {
      await generateIds(rules, column, items, run);
      for (const row of items) generated.add(row);
    } else await raiseAutoIncrement(rules, items, run);
  }
  return generated;
}

/** Makes later ids greater than those of these rows. */
export async function raiseAutoIncrement({ table, autoIncrement }: TableRules, rows: readonly Row[], run: WriteRun): Promise<void> {
  if (autoIncrement === undefined) return;
  let highest: Integer = 0;
  for (const row of rows) {
    const id = idOf(row, autoIncrement);
    if (id > highest) highest = id;
  }
  await idRangesOf(table, run.context).autoIncrement.skipPast(BigInt(highest));
}

export function idOf(row: Row, column: Column): Integer {
  const id = row[column.offset];
  return typeof id === "bigint" ? id : Math.min(Math.round(Number(id)), Number.MAX_SAFE_INTEGER);
}

async function generateIds({ table }: TableRules, column: Column, rows: readonly Value[][], { context }: WriteRun): Promise<void> {
  const step = BigInt(context.settings.autoIncrementIncrement);
  const idMax = largestId(column);
  let id = await idRangesOf(table, context).autoIncrement.take(rows.length, step, BigInt(context.settings.autoIncrementOffset));
  for (const row of rows) {
    if (id > idMax) throw writeErrors.idsExhausted(column.name);
    row[column.offset] = toInteger(id);
    id += step;
  }
}

/** Floating-point columns count as far as they hold every integer. */
function largestId({ type }: Column): Integer {
  if (type.kind === "integer") return rangeOf(type).max;
  return type.name === "float" ? 2 ** 24 : Number.MAX_SAFE_INTEGER;
}

/** Groups neighbours for which the test gives the same answer. */
function stretches<T>(all: readonly T[], test: (item: T) => boolean): { matches: boolean; items: T[] }[] {
  const groups: { matches: boolean; items: T[] }[] = [];
  for (const item of all) {
    const matches = test(item);
    const last = groups.at(-1);
    if (last?.matches === matches) last.items.push(item);
    else groups.push({ matches, items: [item] });
  }
  return groups;
}
