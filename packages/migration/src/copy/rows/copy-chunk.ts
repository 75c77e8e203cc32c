/** Copies one chunk: finds its end, reads its rows, and commits them to the target together with the progress row. */

import { MysqlServerError, type RowPacketBatch } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import { duplicateIn, Overtaken, StatementFailure } from "../../target/target-errors.ts";
import { type CopyRun, type CopyTable, move, type TableReading } from "../copy-run.ts";
import {
  boundaryByCount,
  boundaryQuery,
  boundLiteral,
  type Chunk,
  chunkCondition,
  greatestQuery,
  nextNumber,
  type Stretch,
} from "../core/chunk-plan.ts";
import { type RowCondition, streamWhere } from "../source/row-condition.ts";
import { SourceFailure, sourceTable } from "../source/source.ts";
import { retried, type SourceReader } from "../source/source-link.ts";
import { failedWrite } from "../tables/table-place.ts";
import { collisionError, isProtected, writeAmongOthers } from "./merged-rows.ts";
import type { PreparedStatements } from "./prepared-writer.ts";
import { refusingValues } from "./refuse-values.ts";
import { LoadWarnings, writeRows } from "./row-writer.ts";
import { learn, protect } from "./table-reading.ts";

/** Tries of a chunk whose keys other writers take meanwhile. */
const refusalCountMax = 10;

/** Cuts the next chunk off a table. Null when the table cannot be read any more as it was. */
export async function cutChunk(
  table: CopyTable,
  reading: TableReading,
  source: SourceReader,
  signal: AbortSignal,
  onCut: () => void,
): Promise<Chunk | null> {
  const [stretch, ...rest] = table.state.kind === "chunks" ? table.state.left : [];
  if (stretch === undefined) throw new Error(`nothing is left to cut of ${table.schema}.${table.table}`);
  move(table, { kind: "cut" });
  try {
    const { number, mayCut } = nextNumber(stretch);
    const upper = mayCut && reading.key.columns.length > 0 ? await boundary(table, reading, stretch, source, signal) : null;
    const isLast = upper === null || JSON.stringify(upper) === JSON.stringify(stretch.upper);
    move(table, { kind: "cutDone", left: isLast ? rest : [{ ...stretch, lower: upper, after: number }, ...rest] });
    return { number, lower: stretch.lower, upper: isLast ? stretch.upper : upper };
  } catch (error) {
    if (!(error instanceof SourceFailure)) throw error;
    move(table, { kind: "break" });
    return null;
  } finally {
    onCut();
  }
}

/** Where the stretch's next chunk ends; null when nothing is beyond that. */
async function boundary(
  table: CopyTable,
  { key, chunkRows, isDense }: TableReading,
  { lower, upper }: Stretch,
  source: SourceReader,
  signal: AbortSignal,
): Promise<readonly string[] | null> {
  const name = sourceTable(table.schema, table.table);
  const ask = (sql: string) => retried(source, async (connection) => (await connection.query(sql, signal)).rows[0], signal);
  if (isDense && lower !== null) {
    const greatest = await ask(greatestQuery(name, key));
    return boundaryByCount(lower, upper, greatest?.[0] ?? null, chunkRows);
  }
  const row = await ask(boundaryQuery(name, key, lower, upper, chunkRows));
  return row === undefined ? null : key.columns.map((column, index) => boundLiteral(column, row[index] ?? ""));
}

export async function copyChunk(
  run: CopyRun,
  statements: PreparedStatements,
  table: CopyTable,
  reading: TableReading,
  chunk: Chunk,
  source: SourceReader,
  signal: AbortSignal,
): Promise<void> {
  const { target, store } = run;
  const sql = selectChunk(run, table, reading, chunk);
  let counted = { rows: 0, bytes: 0 };
  const onRows = (rows: number, bytes: number) => {
    counted = { rows: counted.rows + rows, bytes: counted.bytes + bytes };
    run.countOpen(rows, bytes);
  };
  const forget = () => {
    run.countOpen(-counted.rows, -counted.bytes);
    counted = { rows: 0, bytes: 0 };
  };
  const checkProtection = async () => {
    if (!reading.isProtected && (await isProtected(run, table, signal))) protect(run, reading);
    return reading.isProtected;
  };
  const refusals: MysqlServerError[] = [];
  for (let tries = 1; ; tries++) {
    if (asksFirst(reading)) await checkProtection();
    try {
      await target.transactionWith(
        async (connection) => {
          forget();
          const [refusal, wasProtected] = [refusals.at(-1), reading.isProtected];
          await withRows(readRows(source, sql, run.where, signal), table.snapshot !== null, (read) => {
            const rows = refusingValues(run, table, reading.place, read);
            return refusal === undefined
              ? writeRows(run, statements, connection, reading, rows, onRows, signal)
              : writeAmongOthers(run, connection, { table, reading, refusal }, rows, onRows, signal);
          }).catch((error: unknown) => {
            throw error instanceof MysqlServerError ? new StatementFailure(`INSERT INTO ${reading.place.name}`, error) : error;
          });
          if (!wasProtected && (await checkProtection())) throw new Overtaken();
          await connection.execute(store.saveChunk(table.schema, table.table, { ...chunk, ...counted }), signal);
        },
        { signal, wasApplied: (connection) => store.hasChunk(connection, table.schema, table.table, chunk.number) },
      );
      const committed = counted;
      forget();
      run.count(table, committed.rows, committed.bytes);
      learn(run, table, reading, chunk, committed);
      return move(table, { kind: "chunkDone" });
    } catch (error) {
      forget();
      signal.throwIfAborted();
      if (error instanceof LoadWarnings) {
        reading.useLoad = false; // an INSERT says which value it was, or shows that nothing is lost
        continue;
      }
      const refusal = error instanceof Overtaken ? refusals.at(-1) : (duplicateIn(error) ?? undefined);
      if (refusal !== undefined && (await checkProtection())) {
        if (reading.place.takesOnlyInserts || refusals.push(refusal) > refusalCountMax)
          throw collisionError(table, textOf(refusal.message));
        continue;
      }
      if (error instanceof Overtaken) continue;
      if (!(error instanceof SourceFailure)) throw await failedWrite(run, table, reading.place, error, signal);
      if ((await source.recover(error, tries, signal)) === "broken") return move(table, { kind: "break" });
    }
  }
}

/**
 * The check before COMMIT is what protects other shards' rows. Asking before the write too saves a wasted first chunk in a table that was
 * already there, and is all that can be done for an engine that cannot roll back.
 */
function asksFirst({ place, isMeasured }: TableReading): boolean {
  return (!place.isNew && !isMeasured) || !/^innodb$/i.test(place.definition.engine ?? "innodb");
}

/** Abandoning a result ends its connection, and with it a snapshot. So there, a failed write reads the rest. */
async function withRows(
  rows: AsyncGenerator<RowPacketBatch, void, void>,
  isInSnapshot: boolean,
  write: (rows: AsyncIterable<RowPacketBatch>) => Promise<void>,
): Promise<void> {
  if (!isInSnapshot) return await write(rows);
  try {
    await write({ [Symbol.asyncIterator]: () => ({ next: () => rows.next() }) });
  } finally {
    while ((await rows.next()).done !== true);
  }
}

function selectChunk(run: CopyRun, table: CopyTable, { key, place }: TableReading, chunk: Chunk): string {
  const conditions = [chunkCondition(key, chunk, run.where !== null), run.where?.sql ?? ""].filter((text) => text !== "");
  const where = conditions.length === 0 ? "" : ` WHERE ${conditions.map((text) => `(${text})`).join(" AND ")}`;
  const index = bytesOf(key.index).replaceAll("`", "``");
  return `SELECT ${place.columns.select} FROM ${sourceTable(table.schema, table.table)} FORCE INDEX (\`${index}\`)${where}`;
}

/** Errors here are SourceFailures, even inside a target transaction. */
export async function* readRows(
  source: Pick<SourceReader, "get">,
  sql: string,
  where: RowCondition | null,
  signal: AbortSignal,
): AsyncGenerator<RowPacketBatch, void, void> {
  try {
    yield* streamWhere(await source.get(), sql, where, signal);
  } catch (error) {
    signal.throwIfAborted();
    throw error instanceof SourceFailure || dmErrors.documentCut.is(error) ? error : new SourceFailure(error);
  }
}
