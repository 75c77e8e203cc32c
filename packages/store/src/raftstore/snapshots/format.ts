/**
 * A snapshot on the wire and on disk. Nothing holds more than one chunk in memory.
 *
 *   chunk = checksum u32 │ family u8 │ pairs (key, value)*         the last one: checksum │ 255 │ number of pairs
 *   file  = (length u32 │ chunk)*
 */
import { crc32 } from "node:zlib";
import type { DiskFile } from "@skein/base";
import type { Message } from "@skein/raft";
import type { EngineReader, EngineWrite, Family } from "../../engine/engine.ts";
import { Decoder, Encoder } from "../../raftlog/core/encoder.ts";
import { decodeRegion, decodeSafePoint, encodeRegion, encodeSafePoint, type PeerAddress } from "../core/codec.ts";
import { membershipOf, type Region } from "../core/region.ts";
import { raftstoreErrors } from "../errors.ts";
import type { Pace } from "./pace.ts";

export interface SnapshotHeader {
  readonly from: PeerAddress;
  readonly to: PeerAddress;
  /** The sender's Raft term. */
  readonly raftTerm: number;
  readonly index: number;
  readonly term: number;
  readonly region: Region;
  /** Up to where versions may be missing from it. */
  readonly safePoint: bigint;
}

const families: readonly Family[] = ["default", "lock", "write"];
const endMark = 255;
const chunkBytesLimit = 64 * 1024 * 1024;

export function encodeHeader({ from, to, raftTerm, index, term, region, safePoint }: SnapshotHeader): Uint8Array {
  const out = new Encoder(256);
  out.varint(from.id).varint(from.storeId).varint(to.id).varint(to.storeId).varint(raftTerm).varint(index).varint(term);
  encodeRegion(out, region);
  out.bytes(encodeSafePoint(safePoint));
  return out.take();
}

export function decodeHeader(bytes: Uint8Array): SnapshotHeader {
  const input = new Decoder(bytes);
  const from = { id: input.varint(), storeId: input.varint() };
  const to = { id: input.varint(), storeId: input.varint() };
  const [raftTerm, index, term] = [input.varint(), input.varint(), input.varint()];
  return { from, to, raftTerm, index, term, region: decodeRegion(input), safePoint: decodeSafePoint(input.bytes()) };
}

/** How Raft learns of it. */
export function snapshotMessage({ from, to, raftTerm, index, term, region }: SnapshotHeader): Message {
  return { from: from.id, to: to.id, term: raftTerm, kind: "snapshot", snapshot: { index, term, membership: membershipOf(region) } };
}

export async function* chunksOf(
  reader: EngineReader,
  region: Region,
  snapshotChunkBytes: number,
  pace: Pace,
): AsyncGenerator<Uint8Array, void, void> {
  const out = new Encoder(1024);
  let pairs = 0;
  const close = (): Uint8Array => {
    out.setU32(0, crc32(out.view(4)));
    return out.take();
  };
  for (const family of families) {
    out.clear();
    out.u32(0).u8(families.indexOf(family));
    for await (const block of reader.scan(family, { start: region.startKey, end: region.endKey }))
      for (const { key, value } of block) {
        out.bytes(key).bytes(value);
        pairs++;
        if (out.length < snapshotChunkBytes) continue;
        await pace.take(out.length);
        yield close();
        out.clear();
        out.u32(0).u8(families.indexOf(family));
      }
    if (out.length > 5) yield close();
  }
  out.clear();
  out.u32(0).u8(endMark).varint(pairs);
  yield close();
}

function isIntact(chunk: Uint8Array): boolean {
  if (chunk.length < 5 || chunk.length > chunkBytesLimit) return false;
  return crc32(chunk.subarray(4)) === new DataView(chunk.buffer, chunk.byteOffset).getUint32(0, true);
}

/** Verifies chunks as they are written to a file, then syncs it. */
export async function writeChunks(file: DiskFile, regionId: number, chunks: AsyncIterable<Uint8Array>, pace: Pace): Promise<void> {
  let at = 0;
  let pairs = 0;
  let isWhole = false;
  const length = new Uint8Array(4);
  for await (const chunk of chunks) {
    await pace.take(chunk.length);
    if (isWhole || !isIntact(chunk)) throw raftstoreErrors.snapshotDamaged([regionId]);
    const input = new Decoder(chunk, 4);
    if (input.u8() === endMark) {
      isWhole = true;
      if (input.varint() !== pairs) throw raftstoreErrors.snapshotDamaged([regionId]);
    } else
      for (; input.left > 0; pairs++) {
        input.bytes();
        input.bytes();
      }
    new DataView(length.buffer).setUint32(0, chunk.length, true);
    await file.write(at, length);
    await file.write(at + 4, chunk);
    at += 4 + chunk.length;
  }
  if (!isWhole) throw raftstoreErrors.snapshotDamaged([regionId]);
  await file.sync();
}

/** The pairs of a file, one chunk at a time. */
export async function* readChunks(file: DiskFile, region: Region): AsyncGenerator<EngineWrite[], void, void> {
  for (let at = 0; ;) {
    const head = await file.read(at, 4);
    if (head.length < 4) throw raftstoreErrors.snapshotDamaged([region.id]);
    const length = new DataView(head.buffer, head.byteOffset).getUint32(0, true);
    if (length < 5 || length > chunkBytesLimit) throw raftstoreErrors.snapshotDamaged([region.id]);
    const chunk = await file.read(at + 4, length);
    if (chunk.length < length || !isIntact(chunk)) throw raftstoreErrors.snapshotDamaged([region.id]);
    at += 4 + length;
    const input = new Decoder(chunk, 4);
    const kind = input.u8();
    if (kind === endMark) return;
    const family = families[kind] as Family;
    const writes: EngineWrite[] = [];
    while (input.left > 0) writes.push({ kind: "put", family, key: input.bytes(), value: input.bytes() });
    yield writes;
  }
}
