/** MariaDB's binlog files as bytes, without checksums. Each transaction inserts numbers into one table. */
import { ByteWriter } from "@skein/base";
import { eventType, headerBytes } from "../binlog/core/event-types.ts";
import { binlogVersion } from "../binlog/core/format-event.ts";
import { firstOffset } from "../binlog/core/position.ts";
import { columnType } from "../binlog/core/table-map.ts";
import { simulatedVersions } from "./simulated-server.ts";

export interface LoggedEvent {
  readonly file: string;
  readonly offset: number;
  /** The sequence number of its GTID; null outside of transactions. */
  readonly transaction: number | null;
  readonly bytes: Uint8Array;
}

const artificialFlag = 0x20;
const text = (value: string) => Buffer.from(value, "latin1");

export class SimulatedBinlog {
  readonly serverId: number;
  /** Of all files. */
  readonly events: LoggedEvent[] = [];
  #files = 0;
  #offset = firstOffset;
  #transactions = 0;

  constructor(serverId: number) {
    this.serverId = serverId;
  }

  get file(): string {
    return fileName(this.#files);
  }

  /** As at a start of the server: the previous file does not name this one. */
  openFile(): void {
    this.#files++;
    this.#offset = firstOffset;
    this.#append(eventType.format, formatBody(), null);
  }

  rotate(): void {
    this.#append(eventType.rotate, rotateBody(fileName(this.#files + 1), firstOffset), null);
    this.openFile();
  }

  stop(): void {
    this.#append(eventType.stop, new ByteWriter(), null);
  }

  /** One rows event for each value. Returns the GTID. */
  commit(values: readonly number[]): string {
    const number = ++this.#transactions;
    const table = () => new ByteWriter().u32(1).u16(0).u16(1);
    this.#append(eventType.mariadbGtid, new ByteWriter().u64(BigInt(number)).zeros(11), number);
    for (const value of values) {
      this.#append(eventType.tableMap, table().bytes(text("\x01s\0\x01t\0")).u8(1).u8(columnType.long).zeros(2), number);
      this.#append(eventType.writeRowsV1, table().u8(1).u8(1).u8(0).u32(value), number);
    }
    this.#append(eventType.xid, new ByteWriter().u64(BigInt(number)), number);
    return `0-${this.serverId}-${number}`;
  }

  /** The events that a stream gets first in each file, and that are not in the file at this place. */
  opening(file: string, offset: number): Uint8Array[] {
    const rotation = this.#event(eventType.rotate, rotateBody(file, offset), 0, artificialFlag);
    return offset === firstOffset ? [rotation] : [rotation, this.#event(eventType.format, formatBody(), 0)];
  }

  heartbeat(): Uint8Array {
    return this.#event(eventType.heartbeat, new ByteWriter().bytes(text(this.file)), this.#offset);
  }

  #append(type: number, body: ByteWriter, transaction: number | null): void {
    const offset = this.#offset;
    this.#offset += headerBytes + body.view().length;
    this.events.push({ file: this.file, offset, transaction, bytes: this.#event(type, body, this.#offset) });
  }

  #event(type: number, body: ByteWriter, endOffset: number, flags = 0): Uint8Array {
    const bytes = body.view();
    const header = new ByteWriter()
      .u32(1_700_000_000)
      .u8(type)
      .u32(this.serverId)
      .u32(headerBytes + bytes.length);
    return header.u32(endOffset).u16(flags).bytes(bytes).take();
  }
}

function fileName(number: number): string {
  return `bin.${String(number).padStart(6, "0")}`;
}

function rotateBody(file: string, offset: number): ByteWriter {
  return new ByteWriter().u64(BigInt(offset)).bytes(text(file));
}

function formatBody(): ByteWriter {
  const version = text(simulatedVersions.mariadb.padEnd(50, "\0"));
  return new ByteWriter().u16(binlogVersion).bytes(version).u32(0).u8(headerBytes).zeros(45);
}
