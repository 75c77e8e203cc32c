/**
 * The data file: a header, then pages. A page's label has a checksum of its own, so it can be trusted when the rest is torn.
 *
 *   checksum (4 bytes) · label: checksum (4), id (4), LSN (6) · length (2) · cells
 */
import { checkFormat, type Random, storedFormats } from "@skein/base";
import { pageErrors } from "./errors.ts";
import { type DataFile, firstIntact, inParallel } from "./files.ts";
import { type Page, readCells, spacePage, writeCells } from "./page.ts";
import { blockBytes, isSealed, seal } from "./seal.ts";

const formatMark = 0x534b_4432;
const secretStart = 8;
const secretEnd = 40;
/** Files from before the mark have 0 there. */
const formatAt = secretEnd;
const labelEnd = 18;
export const pageHeaderBytes = 20;
const growthPages = 512;

export class PageFile {
  readonly path: string;
  readonly pageBytes: number;
  /** The room for cells. */
  readonly roomBytes: number;
  readonly secret: Buffer;
  /** So many pages are known to have a label. */
  pageCount = 0;
  readonly #file: DataFile;
  readonly #salt: number;

  private constructor(file: DataFile, header: Buffer) {
    this.#file = file;
    this.path = file.path;
    this.pageBytes = header.readUInt32LE(4);
    this.roomBytes = this.pageBytes - pageHeaderBytes;
    this.secret = header.subarray(secretStart, secretEnd);
    this.#salt = this.secret.readInt32LE();
  }

  static async create(file: DataFile, pageBytes: number, random: Random): Promise<PageFile> {
    const header = Buffer.alloc(blockBytes);
    header.writeUInt32LE(pageBytes, 4);
    header.writeUInt32LE(storedFormats["data file"], formatAt);
    for (let at = secretStart; at < secretEnd; at += 4) header.writeUInt32LE(random.u32(), at);
    const pages = new PageFile(file, header);
    await pages.grow(1);
    await file.write(0, seal(header, formatMark));
    return pages;
  }

  static async open(file: DataFile): Promise<PageFile> {
    const header = await firstIntact(file, 0, blockBytes, (block) => (isSealed(block, formatMark) ? block : null));
    if (header === null) throw pageErrors.notADatabase(file.path);
    checkFormat("data file", file.path, header.value.readUInt32LE(formatAt));
    return new PageFile(file, header.value);
  }

  /** Makes room for at least so many pages, and returns for how many. */
  async grow(pageCount: number): Promise<number> {
    const withHeader = Math.ceil((pageCount + 1) / growthPages) * growthPages;
    await this.#file.grow(withHeader * this.pageBytes);
    return withHeader - 1;
  }

  /** Labels pages before their first use, so that a recovery can tell them from pages that have been wiped. No peer may use them meanwhile. */
  async label(usedCount: number, pageCount: number): Promise<void> {
    for (let first = Math.max(usedCount, this.pageCount); first < pageCount; first += growthPages) {
      const pages = Buffer.alloc(Math.min(growthPages, pageCount - first) * this.pageBytes);
      for (let at = 0; at < pages.length; at += this.pageBytes) this.#writeLabel(pages.subarray(at), first + at / this.pageBytes, 0);
      await this.#file.write((first + 1) * this.pageBytes, pages);
    }
    await this.#file.sync();
    this.pageCount = Math.max(this.pageCount, pageCount);
  }

  /** Null if the page is damaged on all mirrors, or was never written. */
  async read(id: number): Promise<{ readonly page: Page; readonly isFromMirror: boolean } | null> {
    const found = await firstIntact(this.#file, (id + 1) * this.pageBytes, this.pageBytes, (block) => this.decode(id, block));
    return found && { page: found.value, isFromMirror: found.copy > 0 };
  }

  /** What the page's label says: 0 if the page was never written; null if the label is damaged. */
  async storedLsn(id: number): Promise<number | null> {
    return (await firstIntact(this.#file, (id + 1) * this.pageBytes, blockBytes, (block) => this.#readLabel(block, id)))?.value ?? null;
  }

  /** Reads the label of every page in use. */
  async highestLsn(): Promise<number> {
    const usedCount = (await this.read(spacePage))?.page.cells[0]?.stamp;
    if (usedCount === undefined) throw pageErrors.damagedPage(spacePage, this.path);
    let highest = 0;
    await inParallel([...Array(usedCount).keys()], async (id) => {
      const lsn = await this.storedLsn(id);
      highest = Math.max(highest, lsn ?? 0);
    });
    return highest;
  }

  write(id: number, page: Page): Promise<void> {
    return this.#file.write((id + 1) * this.pageBytes, this.encode(id, page, Buffer.alloc(this.pageBytes)));
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  /** The checksum covers the whole block, which may be longer than the page needs. */
  encode(id: number, { lsn, cells, bytes }: Page, block: Buffer): Uint8Array {
    this.#writeLabel(block, id, lsn);
    block.writeUInt16LE(bytes, labelEnd);
    writeCells(block, pageHeaderBytes, cells);
    return seal(block, this.#salt);
  }

  decode(id: number, block: Buffer): Page | null {
    const lsn = isSealed(block, this.#salt) ? this.#readLabel(block, id) : null;
    if (lsn === null) return null;
    const bytes = block.readUInt16LE(labelEnd);
    return { lsn, cells: readCells(block.subarray(pageHeaderBytes, pageHeaderBytes + bytes)), bytes };
  }

  #writeLabel(block: Buffer, id: number, lsn: number): void {
    block.writeUIntLE(lsn, block.writeUInt32LE(id, 8), 6);
    seal(block.subarray(4, labelEnd), this.#salt);
  }

  #readLabel(block: Buffer, id: number): number | null {
    return isSealed(block.subarray(4, labelEnd), this.#salt) && block.readUInt32LE(8) === id ? block.readUIntLE(12, 6) : null;
  }
}
