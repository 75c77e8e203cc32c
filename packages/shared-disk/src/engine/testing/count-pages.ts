import { assert } from "@skein/base";
import { type Cell, type Stored, spacePage } from "../../pages/page.ts";
import type { PageFile } from "../../pages/page-file.ts";
import { fixedPageCount, nodesMax, rootPage, undoAnchorPage } from "../../tree/space.ts";

export interface PageCounts {
  /** Ever taken from the file. */
  readonly total: number;
  readonly free: number;
}

/** Walks a data file that is up to date. Throws unless each page is intact and has exactly one use. */
export async function countPages(file: PageFile): Promise<PageCounts> {
  const seen = new Set<number>();
  const claim = (id: number) => {
    assert(!seen.has(id), `page ${id} has only one use`);
    seen.add(id);
  };
  const visit = async (id: number): Promise<readonly Cell[]> => {
    claim(id);
    const page = (await file.read(id))?.page;
    assert(page !== undefined, `page ${id} is intact`);
    for (const { key, value } of page.cells) for (const stored of [key, value]) await visitChain(stored);
    return page.cells;
  };
  const visitChain = async (first: Stored | null) => {
    for (let id = typeof first === "number" ? first : 0; id !== 0;) id = (await visit(id))[0]?.link ?? 0;
  };
  const visitTree = async (id: number) => {
    for (const { stamp, link } of await visit(id)) if (stamp === 0) await visitTree(link);
  };
  await visitTree(rootPage);
  const spares: Cell[] = [];
  for (let seqno = 0; seqno < nodesMax; seqno++) {
    const anchor = await visit(undoAnchorPage(seqno));
    await visitChain(anchor[0]?.link ?? null);
    spares.push(...anchor.slice(2));
  }
  const usedCount = seen.size + 1;
  for (const { link } of spares) claim(link);
  let list = await visit(spacePage);
  const total = list[0]?.stamp ?? fixedPageCount;
  for (;;) {
    const [head, ...freePages] = list;
    for (const { link } of freePages) claim(link);
    if (!head?.link) break;
    list = await visit(head.link);
  }
  assert(seen.size === total, `all ${total} pages are in use or free, not ${seen.size}`);
  return { total, free: total - usedCount };
}
