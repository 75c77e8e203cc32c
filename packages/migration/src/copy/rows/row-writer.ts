/**
 * Rows of a chunk into the target, in the way that costs the target least and keeps every value exact:
 *
 *   prepared statements   about two thirds of the work that text is for the target
 *   LOAD DATA LOCAL       about half of it; only where no column needs more than its bytes, and not after a warning
 *   text                  always
 */
import { type ByteString, type Connection, isRowEnd, isRowStart, quoteIdentifier, type RowPacketBatch } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { CopyRun, TableReading } from "../copy-run.ts";
import { createRowEncoder, type RowEncoder } from "../core/encode-rows.ts";
import type { TargetTablePlace } from "../tables/structures.ts";
import { type PreparedStatements, writePrepared } from "./prepared-writer.ts";

const loadPieceBytes = 64 * 1024;

export type OnRows = (rows: number, bytes: number) => void;

/** The target took a LOAD DATA with warnings: values may have been cut. It is rolled back. */
export class LoadWarnings extends Error {}

export async function writeRows(
  run: CopyRun,
  statements: PreparedStatements,
  connection: Connection,
  reading: TableReading,
  batches: AsyncIterable<RowPacketBatch>,
  onRows: OnRows,
  signal: AbortSignal,
): Promise<void> {
  const { prepared, useLoad, place, constants, isProtected } = reading;
  await connection.execute(place.session, signal);
  if (prepared !== null && prepared.rowsPerStatement > 0) {
    const encoder = textEncoder(run, place, constants, isProtected);
    return await writePrepared(connection, statements, prepared, encoder, run.limits.statementBytes, batches, onRows, signal);
  }
  if (useLoad) return await load(connection, reading, batches, onRows, signal);
  let running: Promise<unknown> = Promise.resolve();
  try {
    for await (const piece of pieces(textEncoder(run, place, constants, isProtected), batches, onRows)) {
      await running; // one statement runs while the next one is made
      running = connection.execute(piece.toString("latin1"), signal);
      running.catch(() => {}); // awaited above or below
    }
  } finally {
    await running;
  }
}

/** These warnings, of which an ignored duplicate is one, would be errors with the other methods. So they are not tolerated here. */
async function load(
  connection: Connection,
  { place, fields, isProtected }: TableReading,
  batches: AsyncIterable<RowPacketBatch>,
  onRows: OnRows,
  signal: AbortSignal,
): Promise<void> {
  const encoder = createRowEncoder(place.columns.encoded, { format: "tsv", constants: fields, head: "", pieceBytes: loadPieceBytes });
  const result = await connection.loadData(
    `LOAD DATA LOCAL INFILE 'rows' ${isProtected ? "IGNORE" : "REPLACE"} INTO TABLE ${place.name} CHARACTER SET binary FIELDS TERMINATED BY '\\t' ESCAPED BY '\\\\' LINES TERMINATED BY '\\n' (${place.columns.insert})`,
    pieces(encoder, batches, onRows),
    signal,
  );
  if (result.warnings > 0) throw new LoadWarnings();
}

export function replacesDuplicates({ loader }: SubtaskConfig): boolean {
  return loader.onDuplicateLogical === "" || loader.onDuplicateLogical === "replace";
}

export function insertVerb(config: SubtaskConfig, place: TargetTablePlace, isProtected: boolean): "REPLACE" | "INSERT" {
  return !place.takesOnlyInserts && !isProtected && replacesDuplicates(config) ? "REPLACE" : "INSERT";
}

/** What follows the rows. It ignores duplicates only, whereas INSERT IGNORE would also drop or cut rows that the target refuses. */
export function insertTail({ loader }: SubtaskConfig, place: TargetTablePlace, isProtected: boolean): ByteString {
  if (loader.onDuplicateLogical !== "ignore" || place.takesOnlyInserts || isProtected) return "";
  const column = place.definition.columns.find((each) => each.generated === undefined && !isRowStart(each) && !isRowEnd(each));
  if (column === undefined) return "";
  const name = quoteIdentifier(bytesOf(column.name));
  return ` ON DUPLICATE KEY UPDATE ${name} = ${name}`;
}

export function insertHead({ config }: CopyRun, place: TargetTablePlace, isProtected: boolean): ByteString {
  return `${insertVerb(config, place, isProtected)} INTO ${place.name} (${place.columns.insert}) VALUES `;
}

export function textEncoder(run: CopyRun, place: TargetTablePlace, constants: readonly ByteString[], isProtected: boolean): RowEncoder {
  return createRowEncoder(place.columns.encoded, {
    format: "sql",
    constants,
    head: insertHead(run, place, isProtected),
    tail: insertTail(run.config, place, isProtected),
    pieceBytes: run.limits.statementBytes,
  });
}

/** Statements, or parts of a file, of whole rows. `onRows` has counted exactly the rows of the pieces so far when one is yielded. */
export async function* pieces(
  encoder: RowEncoder,
  batches: AsyncIterable<RowPacketBatch> | Iterable<RowPacketBatch>,
  onRows: OnRows,
): AsyncGenerator<Buffer, void, void> {
  for await (const batch of batches) {
    for (let from = 0; from < batch.count;) {
      const to = encoder.add(batch, from);
      let bytes = 0;
      for (let index = from; index < to; index++) bytes += (batch.ends[index] as number) - (batch.starts[index] as number);
      onRows(to - from, bytes);
      from = to;
      if (!encoder.isFull) continue;
      const piece = encoder.take();
      if (piece !== null) yield piece;
    }
  }
  const last = encoder.take();
  if (last !== null) yield last;
}
