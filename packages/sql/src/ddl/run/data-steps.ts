/** The steps of a job that read or write table data. */
import { handleOfEntry, handleOfRecord, indexSpace, type KeySpace, type Pair, type Row, recordSpace, SqlError } from "@skein/expression";
import { parseSqlQuery, quoteIdentifier, quoteTable } from "@skein/mysql";
import { nameKey, tableOf } from "../../catalog/build-schema.ts";
import type { Index, Table } from "../../catalog/table.ts";
import type { SessionContext } from "../../context/context.ts";
import type { Engine } from "../../engine/engine.ts";
import type { Transaction } from "../../engine/storage.ts";
import { transact } from "../../engine/transact.ts";
import { readRows } from "../../execute/run-query.ts";
import { prepareQuery } from "../../plan/prepare-query.ts";
import { autoIncrementCounter, rowIdCounter } from "../../write/id-ranges.ts";
import { rowInserter } from "../../write/insert-rows.ts";
import { codecOf } from "../../write/table-codec.ts";
import { ddlErrors } from "../errors.ts";
import type { Step, TableData, ValidateStep } from "../job.ts";
import { isComputedPerRow } from "../plan/compare-tables.ts";
import { type BatchOptions, inBatches, lockRecords } from "./batches.ts";

export function spacesOf({ tableId, indexIds, withRows }: TableData): KeySpace[] {
  return [...(withRows ? [recordSpace(tableId)] : []), ...indexIds.map((id) => indexSpace(tableId, id))];
}

export async function discard(tables: readonly TableData[], { storage, cluster }: Engine): Promise<void> {
  const spaces = tables.flatMap(spacesOf);
  if (spaces.length > 0) await storage.dropSpaces(spaces);
  for (const { tableId, withRows, counterId } of tables) {
    if (withRows) await cluster.dropCounter(rowIdCounter(tableId));
    if (counterId !== undefined) await cluster.dropCounter(autoIncrementCounter(counterId));
  }
}

type CounterStep = Extract<Step, { kind: "raiseCounter" }>;

export async function raiseCounter({ counterId, next }: CounterStep, context: SessionContext): Promise<void> {
  await context.engine.cluster.allocateIds(autoIncrementCounter(counterId), 0, (await nextNumber(next, context)) - 1n);
}

async function nextNumber(next: CounterStep["next"], context: SessionContext): Promise<bigint> {
  if (typeof next === "bigint") return next;
  if (!("definition" in next)) return context.engine.cluster.allocateIds(autoIncrementCounter(next.counterId), 0);
  const table = tableOf(next);
  const column = table.columns.find(({ autoIncrement }) => autoIncrement);
  if (column === undefined) return 1n;
  const name = quoteIdentifier(column.name);
  const sql = `SELECT ${name} FROM ${quoteTable(table.database, table.name)} WHERE ${name} > 0 ORDER BY 1 DESC LIMIT 1`;
  return BigInt((await firstRow(sql, table, context))?.[0] ?? 0) + 1n;
}

/** Every writer already maintains the indexes, so indexing each row once, under its lock, completes them. */
export async function fillIndexes(table: Table, indexIds: readonly number[], options: BatchOptions): Promise<void> {
  const indexes = table.indexes.filter(({ id }) => indexIds.includes(id));
  const batches = inBatches(recordSpace(table.id), options, async (pairs, transaction) => {
    const records = await lockRecords(
      pairs.map(({ key }) => key),
      transaction,
    );
    for (const index of indexes) await addEntries(table, index, records, transaction);
  });
  for await (const _ of batches) await options.world.faults.at("ddl:batch");
}

async function addEntries(table: Table, index: Index, records: readonly Pair[], transaction: Transaction): Promise<void> {
  const codec = codecOf(table);
  const wanted = records.map(({ key, value }) => {
    const [row, handle] = [codec.decode(key, value), handleOfRecord(key)];
    return { row, handle, entry: codec.entry(index, row, handle) };
  });
  const uniqueKeys = [...new Set(wanted.flatMap(({ entry }) => (entry.isUnique ? [entry.key] : [])))];
  const found = await transaction.lock(uniqueKeys);
  const stored = new Map(uniqueKeys.map((key, at) => [key, found[at]]));
  for (const { row, handle, entry } of wanted) {
    const occupant = stored.get(entry.key) ?? null;
    if (occupant !== null && handleOfEntry(occupant) !== handle) throw codec.duplicate(index, row);
    if (occupant === null) transaction.put(entry.key, entry.value);
    if (entry.isUnique) stored.set(entry.key, entry.value);
  }
}

/** Nothing writes to the source meanwhile. */
export async function copyRows(source: Table, target: Table, session: SessionContext, options: BatchOptions): Promise<void> {
  const given = target.columns.flatMap((column) => {
    const old = source.columns.find(({ id }) => id === column.id);
    const isComputed = old === undefined ? isComputedPerRow(column) : column.generated !== undefined;
    const { type } = old ?? column;
    return isComputed ? [] : [{ column, old, type, isStored: JSON.stringify(type) === JSON.stringify(column.type) }];
  });
  // A 0 in a column that is AUTO_INCREMENT already is a value, not a request for one.
  const keepsZero = given.some(({ column, old }) => column.autoIncrement && old?.autoIncrement);
  const sqlMode = new Set([...session.settings.sqlMode, ...(keepsZero ? ["NO_AUTO_VALUE_ON_ZERO"] : [])]);
  const context = { ...session, settings: { ...session.settings, sqlMode } };
  const insert = rowInserter(target, given, context);
  const codec = codecOf(source);
  const convert = ({ key, value }: Pair) => {
    const row = codec.decode(key, value);
    return given.map(({ column, old }) => (old === undefined ? column.missingValue : (row[old.offset] ?? null)));
  };
  const batches = inBatches(recordSpace(source.id), { ...options, isOptimistic: true }, (pairs, transaction) =>
    insert(pairs.map(convert), { ...context, transaction }),
  );
  for await (const _ of batches) await options.world.faults.at("ddl:batch");
  await compareRowCounts(source, target, context);
}

/** The original is about to be dropped, and an unsafe recovery may have struck the copy. */
async function compareRowCounts(source: Table, target: Table, context: SessionContext): Promise<void> {
  const count = async (table: Table) =>
    (await firstRow(`SELECT COUNT(*) FROM ${quoteTable(table.database, table.name)}`, table, context))?.[0];
  const [expected, copied] = await Promise.all([count(source), count(target)]);
  if (copied !== expected) throw ddlErrors.jobFailed(`the copy has ${copied} rows instead of ${expected}; run the statement again`);
}

export async function validate({ target, probes }: ValidateStep, context: SessionContext): Promise<void> {
  // The planner trusts NOT NULL, which the rows have yet to prove. The primary key's columns cannot hold NULL.
  const keyParts = tableOf(target).primaryKey?.parts ?? [];
  const columns = target.definition.columns.map((column, at) => ({
    ...column,
    nullable: !keyParts.some((part) => part.column.offset === at),
  }));
  const unproven = tableOf({ ...target, definition: { ...target.definition, columns } });
  for (const { sql, error } of probes)
    if ((await firstRow(sql, unproven, context)) !== undefined) throw new SqlError(error.errno, error.sqlState, error.message);
}

/** Runs a query as if `subject` were in the schema. */
function firstRow(sql: string, subject: Table, session: SessionContext): Promise<Row | undefined> {
  const table = (database: string, name: string) =>
    nameKey(database, name) === nameKey(subject.database, subject.name) ? subject : session.schema.table(database, name);
  const context = { ...session, schema: { ...session.schema, table } };
  const { plan } = prepareQuery(parseSqlQuery(sql), context);
  return transact(context.engine.storage, async (transaction) => {
    transaction.startStatement({ signal: context.signal });
    for await (const [row] of readRows(plan, [], { ...context, transaction })) if (row !== undefined) return row;
    return undefined;
  });
}
