/** Frees the old versions and dropped key spaces that no snapshot can read any more. */
import { prefixRange } from "@skein/expression";
import type { Draft } from "../latches/draft.ts";
import { load, nodesMax } from "../tree/space.ts";
import { firstCells, remove, seek } from "../tree/tree.ts";
import { purgeUndoPage } from "../tree/versions.ts";
import { prefixes, type Tools } from "./tools.ts";

/** A step goes on until it has changed so many pages, or made so many moves. */
const changedPagesMax = 16;
const movesMax = 64;

/** The control node also cleans up for the nodes that are away. */
export async function purge({ mesh, pages, snapshots }: Tools): Promise<void> {
  await pages.ready();
  const horizon = await snapshots.horizon();
  const exhaust = async (move: (draft: Draft) => boolean) => {
    for (let hasMore = true; hasMore;) hasMore = await pages.run((draft) => repeat(draft, move), { isPeek: true });
  };
  const isControl = mesh.control === mesh.seqno;
  for (let seqno = 0; seqno < nodesMax; seqno++)
    if (isControl ? !mesh.peers.includes(seqno) : seqno === mesh.seqno) await exhaust((draft) => purgeUndoPage(draft, seqno, horizon));
  if (isControl) await exhaust((draft) => purgeDroppedLeaf(draft, horizon));
}

function repeat(draft: Draft, move: (draft: Draft) => boolean): boolean {
  for (let moves = 0; moves < movesMax && draft.changed.size < changedPagesMax; moves++) if (!move(draft)) return false;
  return true;
}

function purgeDroppedLeaf(draft: Draft, horizon: number): boolean {
  const [marker] = firstKeys(draft, prefixes.droppedSpace, horizon);
  if (marker === undefined) return false;
  const keys = firstKeys(draft, marker.slice(prefixes.droppedSpace.length), Infinity);
  for (const key of keys.length === 0 ? [marker] : keys) if (draft.changed.size < changedPagesMax) remove(draft, seek(draft, key, "write"));
  return true;
}

function firstKeys(draft: Draft, prefix: string, stampMax: number): string[] {
  for (let range = prefixRange(prefix); ;) {
    const { cells, rest } = firstCells(draft, range, false);
    const keys = cells.filter(({ stamp }) => stamp <= stampMax).map(({ key }) => load(draft, key));
    if (keys.length > 0 || rest === null) return keys;
    range = rest;
  }
}
