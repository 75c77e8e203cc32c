/** ADMIN CHECK: compares indexes with rows in both directions, in one snapshot. */
import { bigintType, handleOfEntry, indexSpace, type Pair, prefixRange, type Row, type SqlError } from "@skein/expression";
import { quoteIdentifier, quoteTable } from "@skein/mysql";
import type { Index, Table } from "../catalog/table.ts";
import type { ResultColumn } from "../context/result.ts";
import type { Reader } from "../engine/storage.ts";
import { adminErrors } from "./errors.ts";
import {
  describeHandle,
  describeValues,
  entryOfRecord,
  integerHandles,
  isDangling,
  recordKeyOfEntry,
  type TableIndex,
  valuesIn,
} from "./index-facts.ts";
import { findDifference } from "./stretches.ts";

/** Throws at the first difference. */
export async function checkIndexes(table: Table, indexes: readonly Index[], reader: Reader): Promise<void> {
  const difference = await findDifference(table, indexes, reader);
  if (difference === undefined) return;
  const { index, ranges, isSuspect } = difference;
  for (const range of ranges) for await (const records of reader.pairs(range)) await checkRecords({ table, index }, records, reader);
  for await (const entries of reader.pairs(prefixRange(indexSpace(table.id, index.id))))
    await checkEntries({ table, index }, entries.filter(isSuspect), reader);
}

async function checkRecords(target: TableIndex, records: readonly Pair[], reader: Reader): Promise<void> {
  const expected = records.map((record) => entryOfRecord(target, record));
  const stored = await reader.getMany(expected.map(({ key }) => key));
  for (const [at, wanted] of expected.entries()) {
    const value = stored[at] ?? null;
    if (value === wanted.value) continue;
    const isOwn = value !== null && handleOfEntry(value) === handleOfEntry(wanted.value);
    throw inconsistency(target, wanted, { stored: isOwn ? { key: wanted.key, value } : undefined, wanted });
  }
}

async function checkEntries(target: TableIndex, entries: readonly Pair[], reader: Reader): Promise<void> {
  const records = await reader.getMany(entries.map(({ value }) => recordKeyOfEntry(target.table, value)));
  for (const [at, stored] of entries.entries()) {
    const value = records[at] ?? null;
    if (!isDangling(target, stored, value)) continue;
    const wanted = value === null ? undefined : entryOfRecord(target, { key: recordKeyOfEntry(target.table, stored.value), value });
    throw inconsistency(target, stored, { stored, wanted });
  }
}

function inconsistency(
  { table, index }: TableIndex,
  entry: Pair,
  { stored, wanted }: Record<"stored" | "wanted", Pair | undefined>,
): SqlError {
  const describe = (pair: Pair | undefined) => (pair === undefined ? "" : describeValues(index, pair));
  const target = `${quoteTable(table.database, table.name)} ${quoteIdentifier(index.name)}`;
  return adminErrors.inconsistent(
    {
      table: table.name,
      index: index.name,
      handle: describeHandle(table, entry),
      indexValues: describe(stored),
      recordValues: describe(wanted),
    },
    `Run ADMIN RECOVER INDEX ${target}; ADMIN CLEANUP INDEX ${target}`,
  );
}

const wholeColumns = (index: Index) => index.parts.flatMap(({ column, prefixLength }) => (prefixLength === undefined ? [column] : []));

export function entryColumns({ table, index }: TableIndex): ResultColumn[] {
  return [...wholeColumns(index), { name: "extra_handle", type: table.primaryKey?.parts[0]?.column.type ?? bigintType }];
}

/** The entries whose handles lie in the ranges. */
export async function* listEntries(
  { table, index }: TableIndex,
  ranges: readonly { start: bigint; end: bigint }[],
  reader: Reader,
): AsyncGenerator<Row[]> {
  const numberOf = integerHandles(table);
  if (numberOf === undefined) throw adminErrors.rangesNeedInteger(table.name);
  for await (const entries of reader.pairs(prefixRange(indexSpace(table.id, index.id)))) {
    yield entries.flatMap((entry) => {
      const handle = numberOf(handleOfEntry(entry.value));
      return ranges.some(({ start, end }) => start <= handle && handle < end) ? [[...valuesIn(entry, wholeColumns(index)), handle]] : [];
    });
  }
}
