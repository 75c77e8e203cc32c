/**
 * The format description that begins a binlog file, and says how to read its other events.
 *
 *   version u16 · server version 50 · created u32 · header length u8 · lengths u8 … · checksum method u8 · CRC
 */
import { eventType, headerBytes } from "./event-types.ts";
import { MalformedBinlogError } from "./malformed.ts";

export const binlogVersion = 4;

export interface LogFormat {
  readonly flavor: "mysql" | "mariadb";
  readonly serverVersion: string;
  readonly hasChecksums: boolean;
  readonly tableIdBytes: 4 | 6;
}

/** `bytes`: the whole event, since only it tells whether it ends in a checksum. */
export function parseFormat(bytes: Buffer): LogFormat {
  const version = bytes.readUInt16LE(headerBytes);
  if (version !== binlogVersion) throw new MalformedBinlogError(`binlog version ${version}`);
  if (bytes[headerBytes + 56] !== headerBytes) throw new MalformedBinlogError("events with headers of an unknown size");
  const lengthsAt = headerBytes + 57;
  const [serverVersion = ""] = bytes.toString("latin1", headerBytes + 2, headerBytes + 52).split("\0");
  const method = bytes.length >= lengthsAt + 5 ? (bytes[bytes.length - 5] as number) : 0;
  if (method > 1 && method !== 255) throw new MalformedBinlogError(`checksums of an unknown kind: ${method}`);
  return {
    flavor: /mariadb/i.test(serverVersion) ? "mariadb" : "mysql",
    serverVersion,
    // Even with the method "none", this event has four checksum bytes of arbitrary value.
    hasChecksums: method === 1,
    tableIdBytes: bytes[lengthsAt + eventType.tableMap - 1] === 6 ? 4 : 6,
  };
}
