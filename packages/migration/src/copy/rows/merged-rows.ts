/**
 * Rows of a merged table are inserted, so that the target refuses a key that another shard has taken. A refused chunk is written again by
 * `writeAmongOthers`, since the row in its way may be harmless: an older state of the shard's own, or left by an earlier task.
 */
import {
  type ByteString,
  type Connection,
  type ExecuteResult,
  findColumn,
  isUnique,
  type MysqlServerError,
  parseTextRow,
  quoteTable,
  type RowPacketBatch,
} from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import type { Route } from "../../filter/core/router.ts";
import { isIdOfAny } from "../../live/saved-scopes.ts";
import { inPortions, type KeyValues, keyCondition } from "../../shard/core/key-values.ts";
import { formerRowError, mayHaveFormerRows } from "../../shard/former-rows.ts";
import { KeyCollisions, protectsShards, type RoutedShard } from "../../shard/key-collisions.ts";
import { textLiteral, textOf } from "../../target/core/meta-tables.ts";
import { literalOfOtherKind } from "../../target/core/string-forms.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import type { Target, TransactionOptions } from "../../target/target.ts";
import { duplicateIn, Overtaken } from "../../target/target-errors.ts";
import { type CopyRun, type CopyTable, isMerged, type TableReading } from "../copy-run.ts";
import { boundLiteral } from "../core/chunk-plan.ts";
import { type TargetTablePlace, targetName } from "../tables/structures.ts";
import { type OnRows, pieces, textEncoder } from "./row-writer.ts";

/**
 * A source registers its target tables before it writes to them. So if this is still false just before COMMIT, the transaction's REPLACE
 * has not met another shard's row.
 */
export async function isProtected(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<boolean> {
  return protectsShards(run.config) && (await isMerged(run, table, signal));
}

/** For a duplicate whose origin is not known. */
export function collisionError(shard: RoutedShard, problem: string): Error {
  const { schema, table, route } = shard;
  return dmErrors.shardKeysCollide([
    quoteTable(route.schema, route.table),
    `a row of ${quoteTable(schema, table)} meets one that may be another shard's (${problem})`,
  ]);
}

/**
 * One transaction of statements that were read at one moment, so that a duplicate is never an older state of the shard's own row. Their
 * REPLACE becomes INSERT in a protected table.
 */
export async function commitRows(
  target: Target,
  shard: RoutedShard,
  statements: readonly ByteString[],
  isGuarded: () => Promise<boolean>,
  options: TransactionOptions,
): Promise<ExecuteResult[]> {
  const replace = `REPLACE INTO ${targetName(shard.route)} `;
  const asInsert = (sql: ByteString) => (sql.startsWith(replace) ? `INSERT${sql.slice("REPLACE".length)}` : sql);
  const refuseOvertaking = async () => {
    if (await isGuarded()) throw new Overtaken();
  };
  try {
    if (!(await isGuarded())) return await target.transaction(statements, { ...options, beforeCommit: refuseOvertaking });
  } catch (error) {
    if (!(error instanceof Overtaken)) throw error;
  }
  try {
    return await target.transaction(statements.map(asInsert), options);
  } catch (error) {
    const refusal = duplicateIn(error);
    throw refusal === null ? error : collisionError(shard, textOf(refusal.message));
  }
}

/** Removes the rows in the way that belong to no other shard, and inserts. Throws 36144 for one that does. */
export async function writeAmongOthers(
  run: CopyRun,
  connection: Connection,
  { table, reading, refusal }: { readonly table: CopyTable; readonly reading: TableReading; readonly refusal: MysqlServerError },
  batches: AsyncIterable<RowPacketBatch>,
  onRows: OnRows,
  signal: AbortSignal,
): Promise<void> {
  const { place, constants } = reading;
  using collisions = new KeyCollisions(run.world, run.config, run.subtasks, signal);
  const absent = await absentSources(run, table, await collisions.subtasks(), signal);
  const clear = async (key: KeyValues) => {
    const { count, hasStrangers, doubt } = await collisions.refuse(table, key, (sql) => connection.query(sql, signal));
    if (count === 0) return;
    const reason = doubt ?? (hasStrangers && absent.length > 0 ? `source ${absent.join(", ")} is no longer in the task` : null);
    if (reason !== null) throw collisionError(table, `${textOf(refusal.message)}; ${reason}`);
    if (hasStrangers && (await mayHaveFormerRows({ ...run, collisions }, table.route, signal)))
      throw formerRowError(table.route, `a row of ${quoteTable(table.schema, table.table)} meets another (${textOf(refusal.message)})`);
    const sharers = reading.isFolded === true ? null : await collisions.sharers(table, key);
    if (sharers !== null) {
      const name = quoteTable(table.route.schema, table.route.table);
      const warning = dmErrors.shardRowsFolded([name, sharers]);
      await storeWarning(run, `${name} folded`, warning, signal);
      reading.isFolded = true;
    }
    const { affectedRows } = await connection.execute(`DELETE FROM ${place.name} WHERE ${keyCondition(key)}`, signal);
    if (affectedRows !== count) throw new Overtaken();
  };
  await connection.execute(place.session, signal);
  for await (const batch of batches) {
    for (const key of keysIn(batch, place, table.route)) for (const portion of inPortions(key)) await clear(portion);
    for await (const piece of pieces(textEncoder(run, place, constants, true), [batch], onRows))
      await connection.execute(piece.toString("latin1"), signal);
  }
}

/** Those that have written to the target table, and cannot be asked. */
async function absentSources(run: CopyRun, { route }: CopyTable, subtasks: readonly SubtaskConfig[], signal: AbortSignal) {
  const writers = await run.store.otherSources(route.schema, route.table, signal);
  return writers.filter((id) => !isIdOfAny(subtasks, id));
}

/** The rows' values of each unique key of the target. Keys that the target computes are left to its refusal. */
function keysIn(batch: RowPacketBatch, { definition, columns }: TargetTablePlace, { extracted }: Route): KeyValues[] {
  const rows = batch.starts.map((start, at) => parseTextRow(batch.bytes, start, batch.ends[at] as number, batch.columns.length, "latin1"));
  const readerOf = (name: string | null): ((row: (typeof rows)[number]) => ByteString | null) | null => {
    const added = extracted.find(({ column }) => column.toLowerCase() === name?.toLowerCase());
    if (added !== undefined) return () => textLiteral(added.value);
    const field = columns.fields.findIndex((column) => column?.name.toLowerCase() === name?.toLowerCase());
    const column = columns.fields[field];
    if (name === null || column === null || column === undefined) return null;
    const ofOtherKind = literalOfOtherKind(column.type, (findColumn(definition.columns, name) ?? column).type);
    const literal = (value: ByteString) => ofOtherKind?.(value) ?? boundLiteral(column, value);
    return (row) => (row[field] === null ? null : literal(row[field] as ByteString));
  };
  return definition.indexes.filter(isUnique).flatMap(({ parts }) => {
    const readers = parts.map(({ column }) => readerOf(column));
    if (!readers.every((read) => read !== null)) return [];
    const values = rows.map((row) => readers.map((read) => read(row))).filter((row) => row.every((value) => value !== null));
    return [{ columns: parts.map(({ column }) => column as string), values }];
  });
}
