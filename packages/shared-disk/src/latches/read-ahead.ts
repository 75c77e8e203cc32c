/**
 * Read-ahead takes the steps of a fetch for many shared latches at once. It leaves out every page for which it would have to wait for a
 * transfer lock, a pin or redo, so it cannot be part of a deadlock although it holds many transfer locks.
 */
import { Semaphore } from "@skein/base";
import { inParallel } from "../pages/files.ts";
import { unreadablePage } from "../pages/page.ts";
import { type Copy, encodeCopies, type Lack, readAheadPagesMax, splitCopies } from "./copies.ts";
import { type CacheTools, evictionStepsMax, type Frame, type PageCache } from "./page-cache.ts";

/** For all of a node's requests together. */
const pagesUnderWayMax = 256;

/** Both ends of it, for the life of one cache. */
export class ReadAhead {
  readonly #tools: CacheTools;
  readonly #cache: PageCache;
  /** Apart from the cache's, so that no statement queues behind read-ahead. */
  readonly #diskReads = new Semaphore(8);
  #underWayCount = 0;

  constructor(tools: CacheTools, cache: PageCache) {
    this.#tools = tools;
    this.#cache = cache;
  }

  /** Starts to fetch the first of these pages that are lacking. They must have been in use at some time. */
  start(ids: readonly number[]): void {
    const countMax = Math.min(readAheadPagesMax, Math.min(pagesUnderWayMax, this.#tools.framesMax >> 2) - this.#underWayCount);
    const lacking = [...new Set(ids)]
      .filter((id) => !this.#cache.frames.has(id) && this.#cache.fetches.get(id) === undefined)
      .slice(0, countMax);
    if (lacking.length === 0) return;
    const end = () => {
      this.#underWayCount -= lacking.length;
      for (const id of lacking) this.#cache.fetches.delete(id);
    };
    // Whoever needs one of the pages after a failure fetches it alone, and gets the error.
    const fetch = this.#fetchAhead(lacking).then(end, end);
    this.#underWayCount += lacking.length;
    for (const id of lacking) this.#cache.fetches.set(id, fetch);
  }

  /** This node's changes up to `durableLsn` are in its log. */
  share(ids: readonly number[], seqno: number, durableLsn: number): Uint8Array {
    this.#cache.requireCurrent();
    const { mesh, file } = this.#tools;
    const offer = (id: number): Copy | Lack => {
      const frame = this.#cache.frames.get(id);
      if (frame !== undefined && isBusy(frame, durableLsn)) return "busy";
      if (mesh.control === mesh.seqno && !this.#cache.tryLockTransfer(id, seqno)) return "busy";
      if (frame === undefined) return "absent";
      frame.isExclusive = false;
      return this.#cache.copyOf(id, frame);
    };
    return encodeCopies(file, ids.map(offer));
  }

  async #fetchAhead(ids: readonly number[]): Promise<void> {
    const { clock, mesh, share, unlockTransfers } = this.#tools;
    const { control, seqno } = mesh;
    const startMs = clock.monotonicMs();
    const first =
      control === seqno
        ? ids.map((id) => (this.#cache.tryLockTransfer(id, seqno) ? "absent" : "busy"))
        : splitCopies(await share.call(control, ids));
    try {
      // Once one node has shared a page, no other holds it exclusively.
      const rest = this.#receiveAhead(ids, [first], startMs);
      if (rest.length === 0) return;
      const answers = await Promise.all(mesh.peers.filter((peer) => peer !== control).map((peer) => share.call(peer, rest)));
      const nowhere = this.#receiveAhead(rest, answers.map(splitCopies), startMs);
      await inParallel(nowhere, async (id) => {
        if (await this.#cache.read(id, startMs, this.#diskReads)) this.#cache.count("latch", id, startMs);
      });
    } finally {
      const taken = ids.filter((_, at) => first[at] !== "busy");
      if (!this.#cache.isRetired) unlockTransfers.tell(control, taken);
      // Going round the whole cache would evict the pages of the very step that is waiting for these.
      this.#cache.trim(Math.min(evictionStepsMax * taken.length, this.#cache.frames.size >> 2));
    }
  }

  /** Returns the pages that none of the answering nodes has. */
  #receiveAhead(ids: readonly number[], answers: readonly (readonly (Buffer | Lack)[])[], startMs: number): number[] {
    this.#cache.requireCurrent();
    for (const [at, id] of ids.entries()) {
      const block = answers.map((parts) => parts[at]).find((part) => typeof part === "object");
      if (block === undefined) continue;
      this.#cache.receive(id, block);
      this.#cache.count("readAhead", id, startMs);
      this.#cache.count("latch", id, startMs);
    }
    return ids.filter((_, at) => answers.every((parts) => parts[at] === "absent"));
  }
}

function isBusy({ page, pins, isExclusive, logged }: Frame, durableLsn: number): boolean {
  return page === unreadablePage || (isExclusive && pins > 0) || (logged !== undefined && page.lsn > durableLsn);
}
