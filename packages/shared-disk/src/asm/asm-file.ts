import { assert, type Clock } from "@skein/base";
import { blockBytes, wholeBlocks } from "../dcr/checked-record.ts";
import type { CssConnection } from "../voting/css-connection.ts";
import { type Layout, megabyte, type Piece, piecesOf } from "./core/catalog.ts";
import { groupNameOf } from "./core/paths.ts";
import { type DataDisks, DiskFailure } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import type { ClientCalls } from "./protocol.ts";

export interface FileSession {
  readonly clock: Clock;
  readonly disks: DataDisks;
  readonly call: CssConnection<ClientCalls>["call"];
  /** Aborts when the ASM server is lost, which then no longer protects the open files. */
  readonly lost: AbortSignal;
}

const attemptsMax = 100;
/** An older layout may name a device that has since been given another disk. */
const layoutAgeMsMax = 1000;

/** An open ASM file. Data goes straight to the disks. Writes are whole blocks of 4096 bytes; reads may have any range. */
export class AsmFile implements AsyncDisposable {
  readonly path: string;
  readonly #session: FileSession;
  #layout: Layout;
  #refreshedMs: number;
  #isClosed = false;

  constructor(session: FileSession, layout: Layout) {
    this.path = layout.entry.path;
    this.#session = session;
    this.#layout = layout;
    this.#refreshedMs = session.clock.monotonicMs();
  }

  get copyCount(): number {
    return this.#layout.copyCount;
  }

  /** While disks are missing, several values of `copy` may read the same one. */
  async read(offset: number, length: number, copy = 0): Promise<Uint8Array> {
    const skipped = offset % blockBytes;
    const data = new Uint8Array(wholeBlocks(skipped + length));
    await this.#access(offset - skipped, data.length, async (piece) => {
      const location = piece.locations[copy % piece.locations.length];
      assert(location !== undefined, "the last copy is never given up");
      data.set(await this.#session.disks.read(location, piece.length), piece.start);
    });
    return data.subarray(skipped, skipped + length);
  }

  async write(offset: number, data: Uint8Array): Promise<void> {
    assert(offset % blockBytes === 0 && data.length % blockBytes === 0, "ASM files are written in whole blocks");
    await this.#access(offset, data.length, async ({ start, length, locations }) => {
      // The copy that is read first goes last: what recovery sees after the writer's crash is on all mirrors.
      for (const location of locations.toReversed()) await this.#session.disks.write(location, data.subarray(start, start + length));
    });
  }

  async sync(): Promise<void> {
    const layout = this.#layout;
    const keys = new Set(piecesOf(layout, 0, layout.entry.sizeBytes).flatMap(({ locations }) => locations.map(({ key }) => key)));
    await Promise.all([...keys].map((key) => this.#session.disks.sync(key).catch((error: unknown) => this.#report(layout, error))));
  }

  async size(): Promise<number> {
    await this.#refresh();
    return this.#layout.entry.sizeBytes;
  }

  /** Makes the file at least this large. New space reads as zeros. */
  async grow(sizeBytes: number): Promise<void> {
    await this.#session.call("grow", { path: this.path, sizeBytes });
    await this.#refresh();
  }

  /** Throws unless all current copies are equal. */
  async compareCopies(): Promise<void> {
    const sizeBytes = wholeBlocks(await this.size());
    for (let offset = 0; offset < sizeBytes; offset += megabyte)
      await this.#access(offset, Math.min(megabyte, sizeBytes - offset), async ({ locations, length }) => {
        const [first, ...others] = await Promise.all(locations.map((location) => this.#session.disks.read(location, length)));
        if (first && others.some((other) => Buffer.compare(first, other) !== 0)) throw asmErrors.copiesDiffer(this.path, offset / megabyte);
      });
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (!this.#session.lost.aborted) await this.#session.call("close", { path: this.path });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** With mirrors, an access counts only if the control node confirms afterwards that it used the right copies. */
  async #access(offset: number, length: number, transfer: (piece: Piece) => Promise<void>): Promise<void> {
    assert(!this.#isClosed && offset >= 0, "an access is within an open file");
    this.#session.lost.throwIfAborted();
    const isMirrored = this.#layout.copyCount > 1;
    const isPastEnd = () => offset + length > wholeBlocks(this.#layout.entry.sizeBytes);
    if (isPastEnd() || (isMirrored && this.#session.clock.monotonicMs() - this.#refreshedMs > layoutAgeMsMax)) await this.#refresh();
    if (isPastEnd()) throw asmErrors.pastEnd(this.path);
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const used = this.#layout;
      const pieces = piecesOf(used, offset, length);
      try {
        for (const piece of pieces) await transfer(piece);
      } catch (error) {
        await this.#report(used, error);
        continue;
      }
      if (!isMirrored) return;
      await this.#refresh(offset, length);
      if (this.#layout === used || JSON.stringify(piecesOf(this.#layout, offset, length)) === JSON.stringify(pieces)) return;
    }
    throw asmErrors.notReady();
  }

  async #report(used: Layout, error: unknown): Promise<void> {
    const disk = error instanceof DiskFailure && used.disks.find(({ key }) => key === error.key);
    if (!disk || used.copyCount === 1) throw error;
    await this.#session.call("reportFailure", { group: groupNameOf(this.path), key: disk.key, life: disk.life });
    await this.#refresh();
  }

  async #refresh(offset = 0, length = 0): Promise<void> {
    const askedMs = this.#session.clock.monotonicMs();
    const layout = await this.#session.call("layout", { path: this.path, knownGeneration: this.#layout.generation, offset, length });
    if (layout && layout.generation > this.#layout.generation) this.#layout = layout;
    this.#refreshedMs = askedMs;
  }
}
