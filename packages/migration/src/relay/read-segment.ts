/** Reads events from a segment's files. */
import type { World } from "@skein/base";
import {
  BinlogCopyReader,
  type BinlogEvent,
  compareBinlogFiles,
  comparePositions,
  firstOffset,
  MalformedBinlogError,
  type Position,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { Segment } from "./segment.ts";

export type Batches = AsyncGenerator<readonly BinlogEvent[], void, void>;

/** Ends at the segment's end unless `waits`. Throws 30104 for a file that cannot be read to its last event. */
export async function* readSegment(world: World, segment: Segment, start: Position, waits: () => boolean, signal: AbortSignal): Batches {
  for (let position = start; ;) {
    const { file } = position;
    let last: BinlogEvent | undefined;
    try {
      for await (const events of readFile(world, segment, position, waits, signal)) {
        signal.throwIfAborted();
        last = events.at(-1);
        yield events;
      }
      if (last === undefined || !closesFile(last)) {
        if (!waits()) return;
        // Either the source crashed here or the copy was cut short. Only the source can tell.
        throw new MalformedBinlogError("the file has no closing event");
      }
    } catch (error) {
      signal.throwIfAborted();
      segment.damaged.add(file);
      throw dmErrors.relayDamaged([segment.pathOf(file)], error);
    }
    position = { ...last.end, file: last.kind === "rotate" ? last.nextFile : fileAfter(file), offset: firstOffset };
  }
}

async function* readFile(world: World, segment: Segment, start: Position, waits: () => boolean, signal: AbortSignal): Batches {
  while (comparePositions(segment.end, start) <= 0) {
    if (!waits()) return;
    await segment.changed(signal);
  }
  await using file = await world.disk.open(segment.pathOf(start.file), { readOnly: true });
  const reader = new BinlogCopyReader(file, start);
  yield [rotationTo(start)];
  for (let { end } = segment; compareBinlogFiles(end.file, start.file) === 0; end = segment.end) {
    yield* reader.readTo(end.offset);
    if (end !== segment.end) continue;
    if (!waits()) return;
    await segment.changed(signal);
  }
  const sizeBytes = await file.size();
  if (sizeBytes <= start.offset) throw new MalformedBinlogError(`the file has no event at offset ${start.offset}`);
  yield* reader.readTo(sizeBytes);
}

/** A server announces each file of its stream this way. */
function rotationTo(end: Position): BinlogEvent {
  const facts = { timestamp: 0, serverId: 0, sizeBytes: 0, startOffset: end.offset, end, endsTransaction: false };
  return { kind: "rotate", nextFile: end.file, nextOffset: end.offset, isArtificial: true, ...facts };
}

const closesFile = (event: BinlogEvent) => event.kind === "stop" || (event.kind === "rotate" && !event.isArtificial);

function fileAfter(file: string): string {
  return file.replace(/\d+$/, (digits) => String(Number(digits) + 1).padStart(digits.length, "0"));
}

/** Whether exactly the position's transactions precede its offset. After a failover, the offset may be another server's. */
export async function hasGtidsAt(world: World, segment: Segment, position: Position, signal: AbortSignal): Promise<boolean> {
  const isSame = (other: Position) => comparePositions(other, position) === 0 && other.gtidSet?.toString() === position.gtidSet?.toString();
  if (isSame(segment.end)) return true;
  const head = { file: position.file, offset: firstOffset, gtidSet: null };
  let isBetween = true;
  for await (const events of readSegment(world, segment, head, () => false, signal))
    for (const { kind, end, endsTransaction } of events) {
      if (kind === "previousGtids" && position.offset === firstOffset) return isSame({ ...end, offset: firstOffset });
      isBetween = endsTransaction || (isBetween && kind !== "gtid");
      if (isBetween && isSame(end)) return true;
      if (kind !== "format" && comparePositions(end, position) > 0) return false;
    }
  return false;
}
