/** The data file: a header, then pages of checksum (4 bytes), id (4), LSN (6), length (2) and cells. */
import type { Random } from "@skein/base";
import { pageErrors } from "./errors.ts";
import type { DataFile } from "./files.ts";
import { bufferOf, type Page, readCells, writeCells } from "./page.ts";
import { blockBytes, isSealed, seal } from "./seal.ts";

const formatMark = 0x534b_4431;
const headerBytes = 16;
const growthPages = 512;

export class PageFile {
  readonly pageBytes: number;
  /** The room for cells. */
  readonly roomBytes: number;
  readonly secret: Buffer;
  /** The file is known to have room for so many pages. */
  pageCount = 0;
  readonly #file: DataFile;

  private constructor(file: DataFile, header: Buffer) {
    this.#file = file;
    this.pageBytes = header.readUInt32LE(4);
    this.roomBytes = this.pageBytes - headerBytes;
    this.secret = header.subarray(8, 40);
  }

  static async create(file: DataFile, pageBytes: number, random: Random): Promise<PageFile> {
    const header = Buffer.alloc(blockBytes);
    header.writeUInt32LE(pageBytes, 4);
    const pages = new PageFile(file, header);
    for (let at = 0; at < pages.secret.length; at += 4) pages.secret.writeUInt32LE(random.u32(), at);
    await pages.grow(1);
    await file.write(0, seal(header, formatMark));
    return pages;
  }

  static async open(file: DataFile): Promise<PageFile> {
    const header = Buffer.from(await file.read(0, blockBytes));
    if (!isSealed(header, formatMark)) throw pageErrors.notADatabase();
    return new PageFile(file, header);
  }

  async grow(pageCount: number): Promise<void> {
    const withHeader = Math.ceil((pageCount + 1) / growthPages) * growthPages;
    await this.#file.grow(withHeader * this.pageBytes);
    this.pageCount = Math.max(this.pageCount, withHeader - 1);
  }

  /** Null if the page is torn or was never written. */
  async read(id: number): Promise<Page | null> {
    return this.#decode(id, await this.#file.read((id + 1) * this.pageBytes, this.pageBytes));
  }

  /** Trusts the page's header without its checksum. 0 if the page was never written; null if the header is garbage. */
  async storedLsn(id: number): Promise<number | null> {
    const header = bufferOf(await this.#file.read((id + 1) * this.pageBytes, blockBytes)).subarray(0, headerBytes);
    return header.readUInt32LE(4) === id || header.every((byte) => byte === 0) ? header.readUIntLE(8, 6) : null;
  }

  write(id: number, page: Page): Promise<void> {
    return this.#file.write((id + 1) * this.pageBytes, this.#encode(id, page, Buffer.alloc(this.pageBytes)));
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  /** For another node: the page without its unused end, and one byte that tells whether it is dirty. */
  encodeCopy(id: number, page: Page, isDirty: boolean): Uint8Array {
    const block = Buffer.allocUnsafe(headerBytes + page.bytes + 1);
    block[block.length - 1] = Number(isDirty);
    return this.#encode(id, page, block);
  }

  decodeCopy(id: number, copy: Uint8Array): { readonly page: Page | null; readonly isDirty: boolean } {
    return { page: this.#decode(id, copy), isDirty: copy.at(-1) === 1 };
  }

  #encode(id: number, { lsn, cells, bytes }: Page, block: Buffer): Uint8Array {
    block.writeUInt32LE(id, 4);
    block.writeUIntLE(lsn, 8, 6);
    block.writeUInt16LE(bytes, 14);
    writeCells(block, headerBytes, cells);
    return seal(block, this.secret.readInt32LE());
  }

  #decode(id: number, image: Uint8Array): Page | null {
    const block = bufferOf(image);
    if (!isSealed(block, this.secret.readInt32LE()) || block.readUInt32LE(4) !== id) return null;
    const bytes = block.readUInt16LE(14);
    return { lsn: block.readUIntLE(8, 6), cells: readCells(block.subarray(headerBytes, headerBytes + bytes)), bytes };
  }
}
