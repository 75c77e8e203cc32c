/**
 * What a node answers when a peer asks for pages. For each page, a length (2 bytes) or the mark of a lack, and then the copy:
 *
 *   the page as on the disk, without its unused end · the ids of its sequel (4 bytes each) · whether it is dirty (1)
 */
import { bufferOf, type Page } from "../pages/page.ts";
import { type PageFile, pageHeaderBytes } from "../pages/page-file.ts";

export interface Copy {
  readonly id: number;
  readonly page: Page;
  readonly isDirty: boolean;
  /** If the page is part of a long string: the pages that follow it, as far as the sender knows them. Only a hint. */
  readonly sequel: readonly number[];
}

/** A busy page stays where it is. */
export type Lack = "absent" | "busy";

/** In one request, and so in a sequel. */
export const readAheadPagesMax = 64;

const lacks: readonly Lack[] = ["absent", "busy"];

export function encodeCopies(file: PageFile, copies: readonly (Copy | Lack)[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(copies.reduce((sum, copy) => sum + 2 + copyBytes(copy), 0));
  let at = 0;
  for (const copy of copies) {
    const length = copyBytes(copy);
    at = bytes.writeUInt16LE(typeof copy === "string" ? lacks.indexOf(copy) : length, at) + length;
    if (typeof copy === "string") continue;
    const block = bytes.subarray(at - length, at);
    let end = pageHeaderBytes + copy.page.bytes;
    for (const id of copy.sequel) end = block.writeUInt32LE(id, end);
    block[end] = Number(copy.isDirty);
    file.encode(copy.id, copy.page, block);
  }
  return bytes;
}

/** Several peers may send the same page, and only one copy needs decoding. */
export function splitCopies(answer: Uint8Array): (Buffer | Lack)[] {
  const bytes = bufferOf(answer);
  const parts: (Buffer | Lack)[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = bytes.readUInt16LE(at);
    const lack = length < lacks.length ? lacks[length] : undefined;
    at += lack === undefined ? 2 + length : 2;
    parts.push(lack ?? bytes.subarray(at - length, at));
  }
  return parts;
}

/** Null if it is damaged. */
export function decodeCopy(file: PageFile, id: number, block: Buffer): Copy | null {
  const page = file.decode(id, block);
  if (page === null) return null;
  const sequel: number[] = [];
  for (let at = pageHeaderBytes + page.bytes; at < block.length - 1; at += 4) sequel.push(block.readUInt32LE(at));
  return { id, page, isDirty: block[block.length - 1] === 1, sequel };
}

function copyBytes(copy: Copy | Lack): number {
  return typeof copy === "string" ? 0 : pageHeaderBytes + copy.page.bytes + 4 * copy.sequel.length + 1;
}
