/**
 * Rows events, up to the rows themselves, which `row-decoder.ts` reads.
 *
 *   table id u48 · flags u16 · [extra length u16 · extra] · column count · columns present · [the same after an update] · rows
 */
import { ByteReader } from "@skein/base";
import { readLength } from "../../core/result-packets.ts";
import { eventType } from "./event-types.ts";
import type { EventFacts, RowsEvent } from "./events.ts";
import type { LogFormat } from "./format-event.ts";
import { MalformedBinlogError } from "./malformed.ts";
import { lacksColumns, namesakesOf, omittedBy } from "./omitted-columns.ts";
import type { TableMap } from "./table-map.ts";

export interface RowsHead {
  readonly type: number;
  readonly action: RowsEvent["action"];
  /** The statement behind the event. */
  readonly annotation: string | null;
  /** All tables that the statement may write. */
  readonly written: Iterable<TableMap>;
  readonly facts: EventFacts;
}

export interface RowsTools {
  readonly tableOf: (tableId: number) => TableMap | undefined;
  /** Unpacks the rows of a compressed event. */
  readonly expand: (bytes: Buffer) => Buffer;
}

/** Table id of a rows event that only ends a statement. */
const dummyTableId = 0xff_ffff;
/** Enough for the comments and the table name that a statement starts with. */
const annotationLengthMax = 16 * 1024;

export function endsStatement(body: Buffer, { tableIdBytes }: LogFormat): boolean {
  return ((body[tableIdBytes] ?? 0) & 1) !== 0;
}

/** A table's events nearly always have the same columns, and a typed array costs as much as a short row. */
const lastBitmaps = new WeakMap<TableMap, Uint8Array>();

function readBitmap(reader: ByteReader, table: TableMap): Uint8Array {
  const length = (table.columns.length + 7) >> 3;
  const last = lastBitmaps.get(table);
  if (last !== undefined && isNext(reader, last)) {
    reader.skip(length);
    return last;
  }
  const bits = reader.copy(length);
  lastBitmaps.set(table, bits);
  return bits;
}

function isNext({ input, offset }: ByteReader, bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== input[offset + at]) return false;
  return true;
}

/** Null for an event that only ends a statement. */
export function parseRows(
  body: Buffer,
  { type, action, annotation, written, facts }: RowsHead,
  format: LogFormat,
  tools: RowsTools,
): RowsEvent | null {
  const reader = new ByteReader(body);
  const tableId = format.tableIdBytes === 6 ? reader.u48() : reader.u32();
  const flags = reader.u16();
  if (
    (type >= eventType.writeRowsV2 && type <= eventType.deleteRowsV2) ||
    type === eventType.partialUpdateRows ||
    type >= eventType.writeRowsCompressedV2
  ) {
    const extra = reader.u16();
    if (extra < 2) throw new MalformedBinlogError("a rows event in an unknown format");
    reader.skip(extra - 2);
  }
  if (tableId === dummyTableId) return null;
  const table = tools.tableOf(tableId);
  if (table === undefined) throw new MalformedBinlogError(`rows of table number ${tableId} without a preceding table map`);
  const count = readLength(reader) ?? 0;
  if (count !== table.columns.length) {
    throw new MalformedBinlogError(`rows of ${count} columns for ${table.schema}.${table.table}, which has ${table.columns.length}`);
  }
  const first = readBitmap(reader, table);
  const second = action === "update" ? readBitmap(reader, table) : null;
  const rest = body.subarray(reader.offset);
  const rowBytes = type >= eventType.writeRowsCompressedV1 ? tools.expand(rest) : rest;
  const isAmbiguous = second !== null && format.flavor === "mariadb" && lacksColumns(first, second, count);
  const statement = isAmbiguous ? (annotation?.slice(0, annotationLengthMax) ?? null) : null;
  const namesakes = statement === null ? undefined : namesakesOf(table, written);
  const { timestamp, serverId, sizeBytes, startOffset, end, endsTransaction } = facts;
  return {
    kind: "rows",
    action,
    table,
    endsStatement: endsStatement(body, format),
    foreignKeyChecks: (flags & 2) === 0,
    hasCascades: format.flavor === "mysql" && (flags & 16) !== 0,
    uniqueChecks: (flags & 4) === 0,
    beforeColumns: action === "insert" ? null : first,
    afterColumns: action === "insert" ? first : second,
    isPartial: type === eventType.partialUpdateRows,
    omittedColumns: isAmbiguous ? omittedBy(statement, table, namesakes) : "unchanged",
    statement,
    hasNamesake: namesakes !== undefined && namesakes.length > 0,
    rowBytes,
    timestamp,
    serverId,
    sizeBytes,
    startOffset,
    end,
    endsTransaction,
  };
}
