/**
 * The tree has each key's newest committed version, stamped with the LSN of its commit. It links to the one it replaced, in the
 * writer's queue of undo pages. An anchor links to the oldest and the newest page of the queue, and then to spare pages, which save
 * the node from competing for the space page. The first cell of an undo page links to the next page, and its stamp is the LSN at which
 * that page was begun.
 */
import type { Draft } from "../latches/draft.ts";
import { type Cell, cellBytes, cellHeaderBytes, linkCell } from "../pages/page.ts";
import { allocate, discard, free, load, store, undoAnchorPage } from "./space.ts";
import { put, remove, seek } from "./tree.ts";

const slotsPerPage = 4096;

export function valueAt(draft: Draft, newest: Cell | undefined, snapshot = Infinity): string | null {
  let cell = newest;
  while (cell !== undefined && cell.stamp > snapshot)
    cell = cell.link === 0 ? undefined : draft.read(Math.floor(cell.link / slotsPerPage))[cell.link % slotsPerPage];
  return cell === undefined || cell.value === null ? null : load(draft, cell.value);
}

/** A deletion leaves a marker in the tree, and its key in the undo cell so that the purge finds the marker. */
export function writeVersion(draft: Draft, seqno: number, key: string, value: string | null): void {
  const position = seek(draft, key, "write");
  const old = position.cell;
  const undo = { key: value === null ? store(draft, key) : "", value: old?.value ?? null, stamp: old?.stamp ?? 0, link: old?.link ?? 0 };
  const link = old === undefined && value !== null ? 0 : appendUndo(draft, undoAnchorPage(seqno), undo);
  put(draft, position, { key: old?.key ?? store(draft, key), value: value === null ? null : store(draft, value), stamp: draft.lsn, link });
}

/** Frees a node's oldest undo page if no snapshot from `horizon` on needs it. */
export function purgeUndoPage(draft: Draft, seqno: number, horizon: number): boolean {
  const anchor = undoAnchorPage(seqno);
  const id = draft.read(anchor)[0]?.link;
  if (id === undefined) return false;
  const [head, ...cells] = draft.read(id);
  if (head === undefined || head.link === 0 || head.stamp > horizon) return false;
  const deleted = cells.filter(({ key }) => key !== "");
  draft.map(deleted, ({ key }) => seek(draft, load(draft, key), "write"));
  for (const { key } of deleted) {
    const position = seek(draft, load(draft, key), "write");
    if (position.cell?.value === null && position.cell.stamp <= horizon) remove(draft, position);
    discard(draft, key);
  }
  for (const { value } of cells) discard(draft, value);
  draft.splice(anchor, 0, 1, linkCell(head.link));
  if (draft.freeBytes(anchor) < cellHeaderBytes) free(draft, id);
  else draft.splice(anchor, 2, 0, linkCell(id));
  return true;
}

function appendUndo(draft: Draft, anchor: number, cell: Cell): number {
  let id = draft.read(anchor)[1]?.link;
  const last = id === undefined ? undefined : draft.read(id, true).at(-1);
  // A long value ends its page, which bounds the space that waits in the last page and the work of purging one.
  if (id === undefined || draft.freeBytes(id) < cellBytes(cell) || typeof last?.value === "number") id = addUndoPage(draft, anchor, id);
  const slot = draft.read(id).length;
  draft.splice(id, slot, 0, cell);
  return id * slotsPerPage + slot;
}

function addUndoPage(draft: Draft, anchor: number, newest: number | undefined): number {
  const [spare] = draft.splice(anchor, 2, 1);
  const id = spare?.link ?? allocate(draft, []);
  draft.overwrite(id, [linkCell(0)]);
  if (newest === undefined) draft.splice(anchor, 0, 0, linkCell(id));
  else draft.splice(newest, 0, 1, { ...linkCell(id), stamp: draft.lsn });
  draft.splice(anchor, 1, 1, linkCell(id));
  return id;
}
