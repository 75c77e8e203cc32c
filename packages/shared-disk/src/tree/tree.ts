/**
 * One B+tree holds all keys. A cell of an inner page links to the child with the keys from its own on; the first has no key.
 * Its value is "" if that child is a leaf. Only the cells of leaves have stamps.
 */
import type { KeyRange } from "@skein/expression";
import type { Draft } from "../latches/draft.ts";
import { type Cell, cellBytes, linkCell } from "../pages/page.ts";
import { allocate, discard, free, load, rootPage, store } from "./space.ts";

/** Valid until the tree is changed. */
export interface Position {
  readonly id: number;
  readonly at: number;
  readonly parent: Position | undefined;
  /** In a leaf: the cell with the key that was sought. */
  readonly cell: Cell | undefined;
}

const isInner = (cells: readonly Cell[]): boolean => cells[0]?.stamp === 0;

/** `before` finds the leaf with the keys just below `key`. */
export function seek(draft: Draft, key: string, purpose: "read" | "write" | "before" = "read"): Position {
  let parent: Position | undefined;
  let id = rootPage;
  let cells = draft.read(id);
  while (isInner(cells)) {
    const at = childAt(draft, cells, key, purpose !== "before");
    const { link, value } = cells[at] as Cell;
    parent = { id, at, parent, cell: undefined };
    id = link;
    cells = draft.read(id, purpose === "write" && value !== null);
  }
  if (purpose === "write" && id === rootPage) draft.read(id, true);
  const at = countBelow(draft, cells, key, false);
  const cell = cells[at];
  return { id, at, parent, cell: cell !== undefined && load(draft, cell.key) === key ? cell : undefined };
}

/** The cells of a range's first leaf in scan order, and what is left of the range. */
export function firstCells(draft: Draft, { start, end }: KeyRange, reverse: boolean): { cells: Cell[]; rest: KeyRange | null } {
  const position = reverse ? seek(draft, end, "before") : seek(draft, start);
  const leaf = draft.read(position.id);
  const cells = leaf.slice(countBelow(draft, leaf, start, false), countBelow(draft, leaf, end, false));
  const bound = boundOf(draft, position, reverse);
  const rest = reverse ? { start, end: bound ?? start } : { start: bound ?? end, end };
  return { cells: reverse ? cells.reverse() : cells, rest: rest.start < rest.end ? rest : null };
}

/** The first leaves of a range in scan order, as far as they have the same parent. It reads none of them. */
export function firstLeaves(draft: Draft, { start, end }: KeyRange, reverse: boolean, countMax: number): number[] {
  for (let cells = draft.read(rootPage); isInner(cells);) {
    const children = cells.slice(childAt(draft, cells, start, true), childAt(draft, cells, end, false) + 1);
    const { link, value } = (reverse ? children.reverse() : children)[0] as Cell;
    if (value !== null) return children.slice(0, countMax).map((child) => child.link);
    cells = draft.read(link);
  }
  return [];
}

export function put(draft: Draft, { id, at, parent, cell: old }: Position, cell: Cell): void {
  draft.splice(id, at, old === undefined ? 0 : 1, cell);
  if (draft.freeBytes(id) >= 0) return;
  const value = isInner(draft.read(id)) ? null : "";
  const upper = draft.splice(id, splitPoint(draft, id, at), Infinity);
  const first = upper[0] as Cell;
  const key = isInner(upper) ? first.key : store(draft, load(draft, first.key));
  if (isInner(upper)) upper[0] = { ...first, key: "" };
  const right = { ...linkCell(allocate(draft, upper), key), value };
  if (parent === undefined) draft.overwrite(id, [{ ...linkCell(allocate(draft, draft.read(id))), value }, right]);
  else put(draft, { ...parent, at: parent.at + 1 }, right);
}

/** Frees pages as they become empty. */
export function remove(draft: Draft, { id, at, parent }: Position): void {
  for (const { key, value } of draft.splice(id, at, 1)) {
    discard(draft, key);
    discard(draft, value);
  }
  const [first] = draft.read(id);
  if (first === undefined && parent !== undefined) {
    free(draft, id);
    remove(draft, parent);
  } else if (at === 0 && first?.stamp === 0) {
    discard(draft, first.key);
    draft.splice(id, 0, 1, { ...first, key: "" });
  }
}

/** Splits at the new cell if that is in the upper half, so that ascending keys leave full pages behind. */
function splitPoint(draft: Draft, id: number, changedAt: number): number {
  const cells = draft.read(id);
  let middle = 0;
  for (let bytes = 0; bytes < draft.roomBytes / 2; middle++) bytes += cellBytes(cells[middle] as Cell);
  return Math.max(middle, changedAt);
}

function boundOf(draft: Draft, { parent }: Position, isLower: boolean): string | undefined {
  if (parent === undefined) return undefined;
  const at = isLower ? parent.at : parent.at + 1;
  const cell = at === 0 ? undefined : draft.read(parent.id)[at];
  return cell === undefined ? boundOf(draft, parent, isLower) : load(draft, cell.key);
}

function childAt(draft: Draft, cells: readonly Cell[], key: string, orEqual: boolean): number {
  return Math.max(0, countBelow(draft, cells, key, orEqual) - 1);
}

function countBelow(draft: Draft, cells: readonly Cell[], key: string, orEqual: boolean): number {
  let low = 0;
  let high = cells.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = load(draft, (cells[middle] as Cell).key);
    if (orEqual ? other <= key : other < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
