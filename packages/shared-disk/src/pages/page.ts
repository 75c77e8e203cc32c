/** Every kind of page is a list of cells, so one codec and one kind of redo record serve them all. Pages in memory never change. */
export interface Page {
  readonly lsn: number;
  readonly cells: readonly Cell[];
  /** Of the encoded cells. */
  readonly bytes: number;
}

/** A byte string, or the first page of the chain that holds a long one. */
export type Stored = string | number;

export interface Cell {
  readonly key: Stored;
  readonly value: Stored | null;
  readonly stamp: number;
  /** Refers to another page; 0 for none. */
  readonly link: number;
}

/** Two lengths of 2 bytes, the stamp and the link. */
export const cellHeaderBytes = 16;
/** Stands in the cache for a page that is damaged on the disk. It can only be overwritten. */
export const unreadablePage: Page = { lsn: 0, cells: [], bytes: 0 };
/** The stamp of its first cell is the count of pages ever used. */
export const spacePage = 0;
const nullMark = 0xffff;
const chainMark = 0xfffe;
/** `toString` and `write` would look up the encoding for every cell. */
const { latin1Slice, latin1Write } = Buffer.prototype;

export const linkCell = (link: number, key: Stored = ""): Cell => ({ key, value: null, stamp: 0, link });
export const cellBytes = ({ key, value }: Cell): number => cellHeaderBytes + storedBytes(key) + storedBytes(value);
export const cellsBytes = (cells: readonly Cell[]): number => cells.reduce((sum, cell) => sum + cellBytes(cell), 0);
export const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Returns the offset after the cells. */
export function writeCells(buffer: Buffer, offset: number, cells: readonly Cell[]): number {
  let at = offset;
  for (const { key, value, stamp, link } of cells) {
    at = writeStored(buffer, writeStored(buffer, at, key), value);
    at = buffer.writeUIntLE(link, buffer.writeUIntLE(stamp, at, 6), 6);
  }
  return at;
}

export function readCells(buffer: Buffer): Cell[] {
  const cells: Cell[] = [];
  let at = 0;
  const stored = () => {
    const length = buffer.readUInt16LE(at);
    at += 2;
    if (length === nullMark) return null;
    const start = at;
    at += length === chainMark ? 4 : length;
    return length === chainMark ? buffer.readUInt32LE(start) : latin1Slice.call(buffer, start, at);
  };
  for (; at < buffer.length; at += 12)
    cells.push({ key: stored() ?? "", value: stored(), stamp: buffer.readUIntLE(at, 6), link: buffer.readUIntLE(at + 6, 6) });
  return cells;
}

function storedBytes(stored: Stored | null): number {
  return typeof stored === "number" ? 4 : (stored?.length ?? 0);
}

function writeStored(buffer: Buffer, at: number, stored: Stored | null): number {
  if (stored === null) return buffer.writeUInt16LE(nullMark, at);
  if (typeof stored === "number") return buffer.writeUInt32LE(stored, buffer.writeUInt16LE(chainMark, at));
  return buffer.writeUInt16LE(stored.length, at) + latin1Write.call(buffer, stored, at + 2, stored.length);
}
