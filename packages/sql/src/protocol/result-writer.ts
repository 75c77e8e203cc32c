import type { Row } from "@skein/expression";
import type { OkResult, ResultColumn } from "../context/result.ts";
import type { Settings } from "../context/settings.ts";
import type { RowSink } from "../session/request.ts";
import type { Session } from "../session/session.ts";
import { protocolErrors } from "./errors.ts";
import { packedInteger } from "./fields.ts";
import type { PacketStream } from "./packet-stream.ts";
import { type Ending, endPacket, okPacket, serverStatus } from "./packets.ts";
import { type RowFormat, resultEncoding } from "./rows.ts";

/** A row is encoded in one piece. */
const rowBytesMax = 256 * 1024 * 1024;

/** Drivers read from these flags how to escape strings and whether to send COMMIT. */
export function statusOf({ settings, isInTransaction }: { readonly settings: Settings; readonly isInTransaction: boolean }): number {
  let status = isInTransaction ? serverStatus.inTransaction : 0;
  if (settings.autocommit) status |= serverStatus.autocommit;
  if (settings.sqlMode.has("NO_BACKSLASH_ESCAPES")) status |= serverStatus.noBackslashEscapes;
  return status;
}

export function writeColumns(stream: PacketStream, session: Session, ending: Ending, columns: readonly ResultColumn[]): void {
  for (const packet of resultEncoding(columns, session.settings.resultsCharset).columnPackets) stream.write(packet);
  if (ending === "eof") stream.write(endPacket(ending, statusOf(session), 0));
}

/** Sends the result of one statement, no faster than the client reads it. */
export class ResultWriter implements RowSink {
  readonly #stream: PacketStream;
  readonly #session: Session;
  readonly #ending: Ending;
  readonly #format: RowFormat;
  #hasColumns = false;

  constructor(stream: PacketStream, session: Session, ending: Ending, format: RowFormat) {
    this.#stream = stream;
    this.#session = session;
    this.#ending = ending;
    this.#format = format;
  }

  async write(columns: readonly ResultColumn[], rows: readonly Row[]): Promise<void> {
    const stream = this.#stream;
    const { settings, variables } = this.#session;
    const encode = resultEncoding(columns, settings.resultsCharset)[this.#format];
    if (!this.#hasColumns) {
      this.#hasColumns = true;
      stream.write(packedInteger(columns.length));
      writeColumns(stream, this.#session, this.#ending, columns);
    }
    for (const row of rows) {
      if (stringBytesOf(row) > rowBytesMax) throw protocolErrors.rowTooLarge(rowBytesMax);
      stream.write(encode(row, settings));
      if (stream.isCongested) await stream.drain(variables.number("net_write_timeout") * 1000);
    }
  }

  finish(result: OkResult, isLast: boolean): void {
    const status = statusOf(this.#session) | (isLast ? 0 : serverStatus.moreResults);
    const { warningCount } = this.#session;
    this.#stream.write(this.#hasColumns ? endPacket(this.#ending, status, warningCount) : okPacket(result, status, warningCount));
  }
}

function stringBytesOf(row: Row): number {
  let bytes = 0;
  for (const value of row) if (typeof value === "string") bytes += value.length;
  return bytes;
}
