/**
 * Allocation of pages, and chains for long strings. The first cell of the space page has the count of pages ever used as its stamp,
 * and links to a further list of free pages. The other cells link to free pages.
 */
import type { Draft } from "../latches/draft.ts";
import { type Cell, cellHeaderBytes, linkCell, type Stored, spacePage } from "../pages/page.ts";

export const rootPage = 1;
export const nodesMax = 16;
export const undoAnchorPage = (seqno: number): number => 2 + seqno;
export const fixedPageCount = undoAnchorPage(nodesMax);

/** Fewer than a full list of free pages. */
const reservedPages = 128;

export function allocate(draft: Draft, cells: readonly Cell[]): number {
  const list = draft.read(spacePage, true);
  const head = list[0] as Cell;
  const id = (list.at(-1) as Cell).link;
  if (id === 0) {
    draft.splice(spacePage, 0, 1, { ...head, stamp: head.stamp + 1 });
    draft.overwrite(head.stamp, cells, true);
    return head.stamp;
  }
  if (list.length > 1) draft.splice(spacePage, -1, 1);
  else {
    const [next, ...freePages] = draft.read(id, true);
    draft.overwrite(spacePage, [{ ...head, link: (next as Cell).link }, ...freePages]);
  }
  draft.overwrite(id, cells);
  return id;
}

/** Makes a step that took pages leave some room in the file, so that rows and tables can be deleted when the disks are full. */
export function keepReserve(draft: Draft): void {
  const [head, ...freePages] = draft.changed.get(spacePage)?.cells ?? [];
  if (head?.link === 0) draft.pageCount = head.stamp + Math.max(0, reservedPages - freePages.length);
}

export function free(draft: Draft, id: number): void {
  const list = draft.read(spacePage, true);
  if (draft.freeBytes(spacePage) >= cellHeaderBytes) return void draft.splice(spacePage, list.length, 0, linkCell(id));
  draft.overwrite(id, list);
  draft.overwrite(spacePage, [{ ...(list[0] as Cell), link: id }]);
}

/** A cell then takes at most a third of a page, so one split always makes room. */
export function store(draft: Draft, text: string): Stored {
  if (text.length <= draft.roomBytes / 6 - cellHeaderBytes) return text;
  const partBytes = draft.roomBytes - cellHeaderBytes;
  let next = 0;
  for (let end = text.length; end > 0; end -= partBytes)
    next = allocate(draft, [linkCell(next, text.slice(Math.max(0, end - partBytes), end))]);
  return next;
}

export function load(draft: Draft, stored: Stored): string {
  if (typeof stored === "string") return stored;
  return chainFrom(draft, stored)
    .map(({ part }) => part)
    .join("");
}

export function discard(draft: Draft, stored: Stored | null): void {
  if (typeof stored === "number") for (const { id } of chainFrom(draft, stored)) free(draft, id);
}

function chainFrom(draft: Draft, first: number): { id: number; part: Stored }[] {
  const chain = [];
  for (let id = first; id !== 0;) {
    const { key, link } = draft.read(id)[0] as Cell;
    chain.push({ id, part: key });
    draft.foreseeSequel(id, link);
    id = link;
  }
  return chain;
}
