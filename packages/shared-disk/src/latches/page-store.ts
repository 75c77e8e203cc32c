/** Runs atomic steps on the database's pages, wherever they are. Steps wait through recoveries. */

import { unlessAborted } from "@skein/base";
import { engineErrors } from "@skein/sql";
import { Interrupted } from "../link/mesh.ts";
import { asSqlError } from "../pages/as-sql-error.ts";
import { pageErrors } from "../pages/errors.ts";
import { inParallel } from "../pages/files.ts";
import type { LogRing } from "../redo/log-ring.ts";
import { LogWriter } from "../redo/log-writer.ts";
import type { Language } from "../text.ts";
import { RequestTimes } from "./core/request-times.ts";
import { Draft } from "./draft.ts";
import { Journal, type JournalTools } from "./journal.ts";
import { type Frame, PageCache, type Requests, type Revocation } from "./page-cache.ts";
import { ReadAhead } from "./read-ahead.ts";

export interface PageStoreOptions extends Pick<JournalTools, "clock" | "logger" | "mesh" | "file" | "framesMax" | "archive" | "halt"> {
  readonly language: Language;
  /** What this sends reaches the peer before the latch does. */
  readonly beforeGrant: (peer: number) => void;
}

export interface StepOptions {
  /** What the step has read need not be durable. */
  readonly isPeek?: boolean;
  /** Ends the waits that come before the step has changed anything. */
  readonly signal?: AbortSignal | undefined;
}

export class PageStore {
  readonly requests: Requests = {
    latch: new RequestTimes(),
    remoteRead: new RequestTimes(),
    readAhead: new RequestTimes(),
    diskRead: new RequestTimes(),
  };
  cache: PageCache;
  journal: Journal | undefined;
  readonly #tools: JournalTools;
  readonly #language: Language;
  #readAhead: ReadAhead;
  #resumed = Promise.withResolvers<void>();
  #isClosed = false;

  constructor(options: PageStoreOptions) {
    const { mesh, beforeGrant } = options;
    const surrender = async (cache: PageCache, revocation: Revocation, to: number) => {
      const copy = await cache.surrender(revocation);
      beforeGrant(to);
      return copy;
    };
    this.#language = options.language;
    this.#tools = {
      ...options,
      // The process takes a while to end, and must neither serve nor answer for pages meanwhile.
      halt: (error) => {
        this.cache.retire();
        options.halt(error);
      },
      requests: this.requests,
      claim: mesh.define("claim", async (revocation: Revocation, from) => {
        const { cache } = this;
        await cache.lockTransfer(revocation[0], { seqno: from, isExclusive: revocation[1] });
        return surrender(cache, revocation, from);
      }),
      revoke: mesh.define("revoke", (revocation: Revocation, from) => surrender(this.cache, revocation, from)),
      share: mesh.define("share", (ids: readonly number[], from) => {
        beforeGrant(from);
        return this.#readAhead.share(ids, from, this.journal?.log.durableLsn ?? 0);
      }),
      unlockTransfers: mesh.define("unlockTransfers", (ids: readonly number[]) => this.cache.unlockTransfers(ids)),
    };
    this.cache = new PageCache(this.#tools);
    this.#readAhead = new ReadAhead(this.#tools, this.cache);
  }

  /**
   * Repeats `step` until it has had all its latches. Its changes are durable on return, and so is what it read, unless it only peeks.
   * Each try pins the pages that earlier ones lacked, so the tries come to an end.
   */
  async run<Result>(step: (draft: Draft) => Result, { isPeek = false, signal }: StepOptions = {}): Promise<Result> {
    const { mesh, file } = this.#tools;
    let wanted: Map<number, boolean> | undefined;
    for (;;) {
      try {
        const journal = this.#current() ?? (await unlessAborted(this.ready(), signal));
        const { cache, log } = journal;
        const pinned = wanted === undefined ? [] : await pinUnlessAborted(cache, wanted, signal);
        // Nothing else runs between here and the end of the step.
        for (const frame of pinned) cache.unpin(frame);
        cache.requireCurrent();
        const draft = new Draft(cache.frames, mesh.lsn + 1, file);
        const result = draft.attempt(step) as Result;
        if (draft.ahead.length > 0) this.#readAhead.start(draft.ahead);
        if (draft.missing.size > 0) wanted = await prefetch(cache, draft.missing, wanted, signal);
        else if (draft.pageCount > file.pageCount) await unlessAborted(journal.grow(draft.pageCount), signal);
        else if (draft.changed.size === 0) return isPeek ? result : await after(draft.logged, result);
        else if (journal.apply(draft)) return await after(log.flushed.catch(throwUndetermined), result);
        else await unlessAborted(journal.checkpoint(), signal);
      } catch (error) {
        if (pageErrors.damagedPage.is(error)) this.cache.dropUnreadable();
        if (!(error instanceof Interrupted)) throw asSqlError(error, this.#language);
      }
    }
  }

  async ready(): Promise<Journal> {
    for (;;) {
      if (this.#isClosed) throw pageErrors.closed();
      const journal = this.#current();
      if (journal !== undefined) return journal;
      await this.#resumed.promise;
    }
  }

  async checkpoint(): Promise<void> {
    const journal = await this.ready();
    await journal.settle();
    await journal.checkpoint().catch(async (error: unknown) => {
      if (!(error instanceof Interrupted)) throw error;
      await this.ready(); // a recovery does the work of a checkpoint
    });
  }

  /** Commits wait meanwhile, and so does a recovery. If `work` fails, the node halts. */
  async withEmptyLog(work: (ring: LogRing) => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await (await this.ready()).withEmptyLog(work);
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
      }
    }
  }

  /** Stops all steps at once, and resolves when this node has stopped writing. */
  async suspend(): Promise<void> {
    this.cache.retire();
    await this.journal?.settle();
  }

  /** Answers peers again, holding no latches. */
  forget(): void {
    this.cache = new PageCache(this.#tools);
    this.#readAhead = new ReadAhead(this.#tools, this.cache);
  }

  resume(ring: LogRing): void {
    const { clock, halt } = this.#tools;
    this.journal = new Journal(this.#tools, this.cache, new LogWriter(clock, ring, halt));
    this.#resumed.resolve();
    this.#resumed = Promise.withResolvers();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#resumed.resolve();
    return this.suspend();
  }

  #current(): Journal | undefined {
    return this.journal?.cache.isRetired === false ? this.journal : undefined;
  }
}

const after = <Result>(event: Promise<void> | undefined, result: Result) => event?.then(() => result) ?? result;

function throwUndetermined(): never {
  throw engineErrors.resultUndetermined();
}

/** Adds the missing latches to the wanted ones. Fetching many side by side saves `pinAll` a round trip for each. */
async function prefetch(
  cache: PageCache,
  missing: Draft["missing"],
  wanted = new Map<number, boolean>(),
  signal?: AbortSignal,
): Promise<Map<number, boolean>> {
  for (const [id, isExclusive] of missing) wanted.set(id, isExclusive || wanted.get(id) === true);
  const fetch = async ([id, isExclusive]: [number, boolean]) => cache.unpin(await cache.pin(id, isExclusive));
  if (missing.size > 2) await unlessAborted(inParallel([...missing], fetch), signal);
  return wanted;
}

async function pinUnlessAborted(cache: PageCache, wanted: ReadonlyMap<number, boolean>, signal: AbortSignal | undefined): Promise<Frame[]> {
  const pinning = pinAll(cache, wanted);
  try {
    return await unlessAborted(pinning, signal);
  } catch (error) {
    const unpin = (frames: Frame[]) => {
      for (const frame of frames) cache.unpin(frame);
    };
    pinning.then(unpin, () => {});
    throw error;
  }
}

async function pinAll(cache: PageCache, wanted: ReadonlyMap<number, boolean>): Promise<Frame[]> {
  const pinned: Frame[] = [];
  try {
    for (const [id, isExclusive] of [...wanted].sort(([a], [b]) => a - b)) pinned.push(await cache.pin(id, isExclusive));
    return pinned;
  } catch (error) {
    for (const frame of pinned) cache.unpin(frame);
    throw error;
  }
}
