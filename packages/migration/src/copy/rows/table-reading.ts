/** How the rows of one table are cut, read and written while it is copied in chunks. Sizes follow the rows that were seen. */
import type { ByteString } from "@skein/mysql";
import { type CopyRun, type CopyTable, constantsOf, type TableOrigin, type TableReading } from "../copy-run.ts";
import { type Chunk, type ChunkKey, chunkRowsMax, isDense, rowsPerChunk } from "../core/chunk-plan.ts";
import type { TargetTablePlace } from "../tables/structures.ts";
import { type PreparedShape, rowsPerStatement } from "./prepared-writer.ts";
import { insertHead, insertTail } from "./row-writer.ts";

/** Statistics may know of the rows and not of their bytes, as right after a table was filled: the first chunk shows how large rows are. */
const firstChunkRows = 1000;

export function planReading(run: CopyRun, table: CopyTable, origin: TableOrigin, key: ChunkKey, place: TargetTablePlace): TableReading {
  const mean = table.rowsEstimate > 0 ? table.bytesEstimate / table.rowsEstimate : 100;
  const constants = constantsOf(table.route);
  const fields = table.route.extracted.map(({ value }) => value);
  const prepared = run.canPrepare && place.columns.isBytes ? preparedShape(run, place, constants, mean) : null;
  return {
    key,
    place,
    origin,
    chunkRows: Math.min(firstChunkRows, chunkRows(run, table, mean, prepared)),
    isMeasured: false,
    isDense: false,
    isProtected: false,
    constants,
    fields,
    useLoad: run.canLoad && !place.takesOnlyInserts && place.columns.isPlain && fields.every(isFieldText),
    prepared,
  };
}

export function protect(run: CopyRun, reading: TableReading): void {
  reading.isProtected = true;
  if (reading.prepared === null) return;
  reading.prepared.head = insertHead(run, reading.place, true);
  reading.prepared.tail = insertTail(run.config, reading.place, true);
}

/** Sizes the next chunks from this one's rows and bytes. */
export function learn(
  run: CopyRun,
  table: CopyTable,
  reading: TableReading,
  chunk: Chunk,
  seen: { readonly rows: number; readonly bytes: number },
): void {
  const { prepared, place, key } = reading;
  if (seen.rows > 0) {
    const mean = seen.bytes / seen.rows;
    if (!reading.isMeasured && prepared !== null && prepared.rowsPerStatement > 0) {
      prepared.rowsPerStatement = rowsPerStatement(place.columns.encoded.length, mean, run.limits.statementBytes);
    }
    reading.isMeasured = true;
    reading.chunkRows = chunkRows(run, table, mean, prepared);
  }
  reading.isDense = key.isInteger && isDense(chunk, seen.rows);
}

function preparedShape(run: CopyRun, place: TargetTablePlace, constants: readonly ByteString[], meanRowBytes: number): PreparedShape {
  const columns = place.columns.encoded.length;
  return {
    head: insertHead(run, place, false),
    tail: insertTail(run.config, place, false),
    columns,
    constants,
    rowsPerStatement: rowsPerStatement(columns, meanRowBytes, run.limits.statementBytes),
  };
}

function chunkRows({ config, limits }: CopyRun, table: CopyTable, meanRowBytes: number, prepared: PreparedShape | null): number {
  const rows = rowsPerChunk(meanRowBytes, {
    bytes: limits.chunkBytes,
    rowsMax: config.dumper.rows > 0 ? config.dumper.rows : chunkRowsMax(Math.max(table.rowsEstimate, table.rows)),
  });
  return prepared === null ? rows : wholeStatements(rows, prepared.rowsPerStatement);
}

/** Rows of a chunk, so that only a table's last chunk ends with a statement that is not full. */
function wholeStatements(rows: number, statementRows: number): number {
  return statementRows === 0 || rows < statementRows ? rows : rows - (rows % statementRows);
}

/** Text that is the same in every charset and needs no escape in a field of LOAD DATA. */
function isFieldText(value: string): boolean {
  return /^[ -[\]-~]*$/.test(value);
}
