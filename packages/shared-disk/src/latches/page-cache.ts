/**
 * The pages that this node has latched. A latch stays until a peer asks for it. To get one, a node takes the page's transfer lock from
 * the control node and asks every peer, which sends its copy once its redo is durable. A cache lasts until the next recovery.
 */
import { type Clock, type Logger, Semaphore, TransientMap } from "@skein/base";
import { Interrupted, type Mesh, type Procedure } from "../link/mesh.ts";
import { pageErrors } from "../pages/errors.ts";
import { chainLink, type Page, unreadablePage } from "../pages/page.ts";
import type { PageFile } from "../pages/page-file.ts";
import { type Copy, decodeCopy, encodeCopies, readAheadPagesMax, splitCopies } from "./copies.ts";
import type { RequestTimes } from "./core/request-times.ts";
import { TransferLocks } from "./core/transfer-locks.ts";

export interface Frame {
  page: Page;
  isExclusive: boolean;
  isDirty: boolean;
  /** Settles when the redo of this node's last change is durable. */
  logged: Promise<void> | undefined;
  wasUsed: boolean;
  pins: number;
  /** Set while a peer waits for the pins to go. */
  unpinned: PromiseWithResolvers<void> | undefined;
  sequel: Copy["sequel"];
}

export interface Claim {
  readonly seqno: number;
  readonly isExclusive: boolean;
}

export type Revocation = readonly [id: number, isExclusive: boolean, hasCopy: boolean];
export type Requests = Record<"latch" | "remoteRead" | "readAhead" | "diskRead", RequestTimes>;

export interface CacheTools {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly mesh: Mesh;
  readonly file: PageFile;
  readonly framesMax: number;
  readonly requests: Requests;
  readonly halt: (error: unknown) => void;
  /** Waits for the page's transfer lock, and then revokes the control node's latch. */
  readonly claim: Procedure<Revocation, Uint8Array | null>;
  readonly revoke: Procedure<Revocation, Uint8Array | null>;
  /** Asks a peer to share pages. The control node also grants the transfer locks of those that are not busy. */
  readonly share: Procedure<readonly number[], Uint8Array>;
  readonly unlockTransfers: Procedure<readonly number[], void>;
}

const noSequel: readonly number[] = [];
export const evictionStepsMax = 64;

export class PageCache {
  readonly frames = new Map<number, Frame>();
  /** The pages that are on their way here. */
  readonly fetches = new TransientMap<number, Promise<unknown>>();
  isRetired = false;
  readonly #tools: CacheTools;
  readonly #locks = new TransferLocks<Claim & { readonly granted?: PromiseWithResolvers<void> }>();
  readonly #diskReads = new Semaphore(64);
  #hand = this.frames.entries();

  constructor(tools: CacheTools) {
    this.#tools = tools;
  }

  get isOverfull(): boolean {
    return this.frames.size > 1.1 * this.#tools.framesMax;
  }

  /** On the control node: the requests for latches that are under way. */
  get claims(): (Claim & { readonly page: number; readonly isServed: boolean })[] {
    const claims = [];
    for (const [page, queue] of this.#locks.queues)
      for (const claim of queue) claims.push({ page, seqno: claim.seqno, isExclusive: claim.isExclusive, isServed: claim === queue[0] });
    return claims;
  }

  /** Keeps the latch here until `unpin`. Pins must be taken in the order of their ids, or nodes could wait for each other. */
  async pin(id: number, isExclusive: boolean): Promise<Frame> {
    for (;;) {
      this.requireCurrent();
      const frame = this.frames.get(id);
      if (frame !== undefined && frame.unpinned === undefined && (frame.isExclusive || !isExclusive)) {
        frame.pins++;
        return frame;
      }
      const busy = frame?.unpinned?.promise ?? this.fetches.get(id);
      if (busy === undefined) break;
      await busy;
    }
    const fetch = this.#fetch(id, isExclusive).finally(() => this.fetches.delete(id));
    this.fetches.set(id, fetch);
    return fetch;
  }

  unpin(frame: Frame): void {
    if (--frame.pins === 0) frame.unpinned?.resolve();
  }

  add(id: number, page: Page, isDirty: boolean): Frame {
    const frame = { page, isExclusive: true, isDirty, logged: undefined, wasUsed: true, pins: 0, unpinned: undefined, sequel: noSequel };
    this.frames.set(id, frame);
    return frame;
  }

  async surrender([id, isExclusive, hasCopy]: Revocation): Promise<Uint8Array | null> {
    this.requireCurrent();
    const frame = this.frames.get(id);
    if (frame === undefined) return null;
    if (frame.pins > 0 && (isExclusive || frame.isExclusive)) {
      frame.unpinned = Promise.withResolvers();
      await frame.unpinned.promise;
      frame.unpinned = undefined;
    }
    frame.isExclusive = false;
    if (isExclusive || frame.page === unreadablePage) this.frames.delete(id);
    // If the redo has failed, the peer gets no answer at all: without this copy, it would use an older one from the disk.
    await frame.logged?.catch(() => this.retire());
    this.requireCurrent();
    return hasCopy || frame.page === unreadablePage ? null : encodeCopies(this.#tools.file, [this.copyOf(id, frame)]);
  }

  async lockTransfer(id: number, { seqno, isExclusive }: Claim): Promise<undefined> {
    this.requireCurrent();
    const granted = Promise.withResolvers<void>();
    if (!this.#locks.take(id, { seqno, isExclusive, granted })) await granted.promise;
  }

  unlockTransfers(ids: readonly number[]): void {
    for (const id of ids) this.#locks.end(id)?.granted?.resolve();
  }

  /** The next read may be luckier. */
  dropUnreadable(): void {
    for (const [id, { page, pins }] of this.frames) if (page === unreadablePage && pins === 0) this.frames.delete(id);
  }

  /** Second-chance eviction. Dirty pages stay until a checkpoint. */
  trim(stepsMax = evictionStepsMax): void {
    for (let step = 0; step < stepsMax && this.frames.size > this.#tools.framesMax; step++) {
      const entry = this.#hand.next().value;
      if (entry === undefined) {
        this.#hand = this.frames.entries();
        continue;
      }
      const [id, frame] = entry;
      if (!frame.wasUsed && !frame.isDirty && frame.pins === 0 && this.fetches.get(id) === undefined) this.frames.delete(id);
      frame.wasUsed = false;
    }
    // An idle iterator keeps every table that the map has outgrown alive.
    if (this.frames.size < this.#tools.framesMax) this.#hand = this.frames.entries();
  }

  retire(): void {
    this.isRetired = true;
    for (const { granted } of this.#locks.waiters()) granted?.reject(new Interrupted());
  }

  requireCurrent(): void {
    if (this.isRetired) throw new Interrupted();
  }

  tryLockTransfer(id: number, seqno: number): boolean {
    return this.#locks.isFree(id) && this.#locks.take(id, { seqno, isExclusive: false });
  }

  /** Undefined if the page is damaged. */
  async read(id: number, startMs: number, slots: Semaphore): Promise<Frame | undefined> {
    using _slot = await slots.acquire();
    const { file, logger } = this.#tools;
    const found = await file.read(id);
    this.requireCurrent();
    this.count("diskRead", id, startMs);
    if (found === null) return undefined;
    const { page, isFromMirror } = found;
    if (isFromMirror) logger.warn("a damaged page was read from a mirror; the next checkpoint repairs it", { file: file.path, page: id });
    // The intact mirror gets the bytes that it already has, so that write needs no redo.
    return this.add(id, page, isFromMirror);
  }

  receive(id: number, block: Buffer): Frame {
    const copy = decodeCopy(this.#tools.file, id, block);
    if (copy === null) {
      // That may have been the only copy. The recovery that follows finds it in the redo.
      this.#tools.halt(pageErrors.damagedCopy(id));
      throw new Interrupted();
    }
    const frame = this.add(id, copy.page, copy.isDirty);
    frame.isExclusive = false;
    frame.sequel = copy.sequel;
    return frame;
  }

  copyOf(id: number, { page, isDirty }: Frame): Copy {
    const sequel: number[] = [];
    for (let next = chainLink(page); next !== 0 && sequel.length < readAheadPagesMax;) {
      sequel.push(next);
      next = chainLink(this.frames.get(next)?.page ?? unreadablePage);
    }
    return { id, page, isDirty, sequel };
  }

  count(kind: keyof Requests, id: number, startMs: number): void {
    const { requests, clock } = this.#tools;
    requests[kind].add(id, clock.monotonicMs() - startMs);
  }

  async #fetch(id: number, isExclusive: boolean): Promise<Frame> {
    const { clock, mesh, claim, unlockTransfers, revoke } = this.#tools;
    const { control } = mesh;
    const startMs = clock.monotonicMs();
    // The own copy may be revoked while this waits for the lock, so the control node always sends its own.
    const first =
      control === mesh.seqno
        ? await this.lockTransfer(id, { seqno: control, isExclusive })
        : await claim.call(control, [id, isExclusive, false]);
    try {
      this.requireCurrent();
      const others = mesh.peers.filter((peer) => peer !== control);
      const held = this.frames.get(id);
      const copies = others.length === 0 ? [] : await Promise.all(others.map((peer) => revoke.call(peer, [id, isExclusive, !!held])));
      this.requireCurrent();
      const answer = first ?? copies.find((each) => each !== null);
      let frame = held;
      if (frame === undefined && answer !== undefined) {
        frame = this.receive(id, splitCopies(answer)[0] as Buffer);
        this.count("remoteRead", id, startMs);
      }
      frame ??= (await this.read(id, startMs, this.#diskReads)) ?? this.add(id, unreadablePage, false);
      frame.isExclusive = isExclusive || (held === undefined && answer === undefined);
      frame.pins++;
      this.trim();
      this.count("latch", id, startMs);
      return frame;
    } finally {
      if (!this.isRetired) unlockTransfers.tell(control, [id]);
    }
  }
}
