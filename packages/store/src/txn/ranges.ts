/** Ranges of keys as requests name them, in the engine's form and inside of a region. */
import { compareBytes } from "@skein/base";
import { encodeKey, userKeyFrom } from "@skein/kvproto/keys";
import type { EngineReader, KeyRange, Pair } from "../engine/engine.ts";
import type { RegionContext, RegionKv, RegionWrite } from "../region-kv.ts";
import { after } from "./reader.ts";

/** Keys that one step of a range's removal takes. */
export const deleteBatch = 4096;
const pieceBytes = 256 * 1024;

export type Deletion = Extract<RegionWrite, { kind: "delete" }>;

/** An empty end stays empty: to the end. */
export function encodedRange(start: Uint8Array, end: Uint8Array): KeyRange {
  return { start: encodeKey(start), end: end.length === 0 ? end : encodeKey(end) };
}

export function clip(range: KeyRange, region: { readonly startKey: Uint8Array; readonly endKey: Uint8Array }): KeyRange {
  const start = compareBytes(range.start, region.startKey) < 0 ? region.startKey : range.start;
  const end =
    region.endKey.length > 0 && (range.end.length === 0 || compareBytes(range.end, region.endKey) > 0) ? region.endKey : range.end;
  return { start, end };
}

/** Whether an encoded range has keys of transactions behind the region, whose end may be a raw key. */
export function endsBeyond({ end }: KeyRange, { endKey }: { readonly endKey: Uint8Array }): boolean {
  if (endKey.length === 0) return false;
  return end.length === 0 || (compareBytes(end, endKey) > 0 && compareBytes(end, encodeKey(userKeyFrom(endKey))) > 0);
}

export interface RangeRemoval {
  readonly family: Deletion["family"];
  readonly range: KeyRange;
  readonly keysOnly: boolean;
  /** What to delete for a pair of the range: nothing if it is of the other kind, raw or transactional. */
  readonly deletionsOf: (pair: Pair, reader: EngineReader) => readonly Deletion[] | Promise<readonly Deletion[]>;
}

/** Deletes in pieces that fit a log entry. Each key is named, since a key of the other kind may be written into the range meanwhile. */
export async function removeRange(kv: RegionKv, context: RegionContext, removal: RangeRemoval): Promise<void> {
  for (let from: Uint8Array | null = removal.range.start; from !== null;) {
    context.signal?.throwIfAborted();
    const piece = await pieceOf(kv, context, removal, from);
    if (piece.deletions.length > 0) await kv.write(context, piece.term, piece.deletions);
    from = piece.next;
  }
}

interface Piece {
  readonly term: number;
  readonly deletions: readonly Deletion[];
  /** Null at the end of the range. */
  readonly next: Uint8Array | null;
}

async function pieceOf(kv: RegionKv, context: RegionContext, removal: RangeRemoval, start: Uint8Array): Promise<Piece> {
  const { family, range, keysOnly, deletionsOf } = removal;
  using snapshot = await kv.snapshot(context);
  const { reader, term } = snapshot;
  const deletions: Deletion[] = [];
  let count = 0;
  let bytes = 0;
  for await (const block of reader.scan(family, { start, end: range.end }, { limit: deleteBatch, keysOnly }))
    for (const pair of block) {
      for (const deletion of await deletionsOf(pair, reader)) {
        deletions.push(deletion);
        bytes += deletion.key.length;
      }
      if (++count === deleteBatch || bytes >= pieceBytes) return { term, deletions, next: after(pair.key) };
    }
  return { term, deletions, next: null };
}
