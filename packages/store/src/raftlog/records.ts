/**
 * Records, replayed in order:
 *   entries   from an index on: they replace everything at and after it
 *   hardState the last one counts
 *   reset     the log restarts after an index (a snapshot was taken in its place)
 *   destroy   nothing is kept of the region
 *   image     all that is live of a region: written when the segment that holds it is to go
 */
import { copyBytes } from "@skein/base";
import type { Entry, HardState } from "@skein/raft";
import type { Decoder, Encoder } from "./core/encoder.ts";
import type { EntryCache } from "./entry-cache.ts";
import { type LogPosition, RegionLog } from "./region-log.ts";

export const record = { entries: 1, hardState: 2, reset: 3, destroy: 4, image: 5, seal: 6 } as const;

/** Returns where the data of each entry begins in `out`. */
export function writeEntries(out: Encoder, entries: readonly Entry[]): number[] {
  return entries.map(({ term, kind, data }) => {
    out.varint(term).u8(kind === "normal" ? 0 : 1);
    return out.bytes(data).length - data.length;
  });
}

export interface Replayed {
  readonly logs: Map<number, RegionLog>;
  readonly cache: EntryCache;
  /** Regions that may have lost records to damage. */
  readonly suspects: Set<number>;
}

/** Replays the records of one frame. The offsets of `input` are those of the segment's file. */
export function replayRecords(input: Decoder, segment: number, { logs, cache, suspects }: Replayed): void {
  while (input.left > 0) {
    const kind = input.u8();
    const regionId = input.varint();
    if (kind === record.destroy) {
      cache.drop(logs.get(regionId)?.slots ?? []);
      logs.delete(regionId);
      suspects.delete(regionId);
    } else if (kind === record.entries) {
      const first = input.varint();
      const count = input.count(3);
      const before = { index: first - 1, term: input.varint() };
      const log = ensureLog(logs, regionId, before);
      // The gap was lost to damage or lay in a deleted segment, and an image follows.
      if (first > log.lastIndex + 1 || first <= log.base.index) cache.restart(log, before);
      cache.drop(log.slots.splice(first - log.base.index - 1));
      appendEntries(input, count, log, segment, cache);
    } else if (kind === record.hardState) {
      const log = ensureLog(logs, regionId, { index: 0, term: 0 });
      log.hardState = readHardState(input);
      log.stateSegment = segment;
    } else if (kind === record.reset || kind === record.image) {
      const base = { index: input.varint(), term: input.varint() };
      const log = ensureLog(logs, regionId, base);
      cache.restart(log, base);
      log.stateSegment = segment;
      if (kind === record.reset) continue;
      log.hardState = readHardState(input);
      appendEntries(input, input.count(3), log, segment, cache);
      suspects.delete(regionId); // all of it was written again after the damage
    } else throw new Error(`the Raft log has a record of an unknown kind ${kind}`);
  }
}

/** The log of a region; a new one begins after `base`. */
export function ensureLog(logs: Map<number, RegionLog>, regionId: number, base: LogPosition): RegionLog {
  const log = logs.get(regionId) ?? new RegionLog(regionId, base);
  logs.set(regionId, log);
  return log;
}

const readHardState = (input: Decoder): HardState => ({ term: input.varint(), vote: input.varint(), commit: input.varint() });

function appendEntries(input: Decoder, count: number, log: RegionLog, segment: number, cache: EntryCache): void {
  let bytes = 0;
  for (let i = 0; i < count; i++) {
    const term = input.varint();
    const kind = input.u8() === 0 ? "normal" : "change";
    const data = copyBytes(input.bytes());
    const entry: Entry = { term, index: log.lastIndex + 1, kind, data };
    log.slots.push({ term, kind, segment, offset: input.offset - data.length, length: data.length, entry });
    bytes += data.length;
  }
  if (count > 0) cache.add(log, log.lastIndex, bytes);
}
