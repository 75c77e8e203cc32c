/** Makes and reads exact copies of a server's binlog files. */
import type { DiskFile, World } from "@skein/base";
import type { MysqlEndpoint } from "../client/authenticate.ts";
import { openRawStream } from "./binlog-stream.ts";
import { BinlogDecoder } from "./core/decoder.ts";
import { eventType, headerBytes } from "./core/event-types.ts";
import type { BinlogEvent } from "./core/events.ts";
import { MalformedBinlogError } from "./core/malformed.ts";
import { firstOffset, formatPosition, type Position } from "./core/position.ts";
import { binlogTools, EventSplitter, eventBytesMaxDefault as eventBytesMax, unpackPayload } from "./tools.ts";

export interface BinlogPiece {
  /** Continues the previous piece, or starts a file after its magic number. Empty when the source is idle. */
  readonly bytes: Uint8Array;
  /** The last point between two transactions, in the file that the bytes belong to. */
  readonly complete: Position;
}

const chunkBytes = 256 * 1024;
const offsetWrap = 2 ** 32;
/** Most of a log. These never begin or end a transaction, so a copy need not decode them. */
const rowTypes: ReadonlySet<number> = new Set(
  Object.entries(eventType).flatMap(([name, type]) => (/rows|tableMap/i.test(name) ? [type] : [])),
);
const framingKinds: ReadonlySet<BinlogEvent["kind"]> = new Set(["format", "previousGtids", "rotate", "stop", "other", "incident"]);

/** The log's bytes from a point between two transactions, over one connection. Throws rather than leave a gap. */
export async function* copyBinlog(
  world: World,
  endpoint: MysqlEndpoint,
  options: { readonly serverId: number; readonly start: Position; readonly owner: string; readonly signal: AbortSignal },
): AsyncGenerator<BinlogPiece, void, void> {
  let complete = options.start;
  let offset = complete.offset;
  const stream = openRawStream(world, endpoint, { ...options, heartbeatMs: 1000, withAnnotations: true, gatherMs: 5 });
  for await (const { packets, decoder } of stream) {
    let kept: Buffer[] = [];
    for (const packet of packets) {
      const event = rowTypes.has(packet[4] as number) ? null : decoder.decode(packet);
      if (event?.kind === "rotate" && event.isArtificial) {
        offset = event.nextOffset;
        if (event.nextFile === complete.file) continue;
        yield { bytes: Buffer.concat(kept), complete };
        kept = [];
        complete = event.end;
        decoder.seek(offset);
        continue;
      }
      if (event?.kind === "heartbeat" || isRepeatedHead(packet, offset)) continue;
      offset += packet.length;
      // MariaDB 11 leaves the end offset out inside transactions.
      const endOffset = packet.readUInt32LE(13);
      if (endOffset !== 0 && endOffset !== offset % offsetWrap)
        throw new MalformedBinlogError(`the source left out events after ${formatPosition(complete)}`);
      if (event?.kind === "payload") for await (const _ of unpackPayload(decoder, event, eventBytesMax)) options.signal.throwIfAborted();
      // A start beyond 4 GiB is reached by reading the file from its head.
      if (offset <= complete.offset) continue;
      kept.push(packet);
      if (event === null || decoder.isInTransaction) continue;
      if (event.kind === "payload" || event.endsTransaction || framingKinds.has(event.kind))
        complete = { file: complete.file, offset, gtidSet: decoder.position.gtidSet };
    }
    yield { bytes: Buffer.concat(kept), complete };
  }
}

/** A stream that starts inside a file is first sent the events that describe the file. */
function isRepeatedHead(packet: Buffer, offset: number): boolean {
  if (packet[4] === eventType.format) return offset > firstOffset;
  return packet[4] === eventType.startEncryption && packet.readUInt32LE(13) !== offset + packet.length;
}

/** Reads a copy that may still grow, with the positions that the server's stream would report. */
export class BinlogCopyReader {
  readonly #file: DiskFile;
  readonly #decoder: BinlogDecoder;
  #offset: number;
  #needsFormat: boolean;

  constructor(file: DiskFile, start: Position) {
    this.#file = file;
    this.#offset = start.offset;
    this.#needsFormat = start.offset > firstOffset;
    this.#decoder = new BinlogDecoder({ tools: binlogTools, fromFile: false, start, eventBytesMax });
  }

  /** Continues up to `end`, which must be the end of an event. Throws MalformedBinlogError. */
  async *readTo(end: number): AsyncGenerator<readonly BinlogEvent[], void, void> {
    const splitter = new EventSplitter(eventBytesMax);
    while (this.#offset < end) {
      if (this.#needsFormat) await this.#readFormat();
      const chunk = await this.#read(this.#offset, Math.min(chunkBytes, end - this.#offset));
      this.#offset += chunk.length;
      let batch: BinlogEvent[] = [];
      for (const bytes of splitter.feed(chunk)) {
        const event = this.#decoder.decode(bytes);
        if (event.kind === "payload") {
          if (batch.length > 0) yield batch;
          batch = [];
          yield* unpackPayload(this.#decoder, event, eventBytesMax);
        } else if (bytes[4] !== eventType.annotateRows) batch.push(event);
      }
      if (batch.length > 0) yield batch;
    }
    splitter.finish();
  }

  async #readFormat(): Promise<void> {
    const sizeBytes = (await this.#read(firstOffset, headerBytes)).readUInt32LE(9);
    this.#decoder.decode(await this.#read(firstOffset, Math.min(sizeBytes, chunkBytes)));
    this.#needsFormat = false;
  }

  async #read(offset: number, length: number): Promise<Buffer> {
    const bytes = await this.#file.read(offset, length);
    if (bytes.length < length) throw new MalformedBinlogError(`the file ends before offset ${offset + length}`);
    return Buffer.from(bytes.buffer, bytes.byteOffset, length);
  }
}
