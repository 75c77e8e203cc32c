import type { BufferedEngine } from "../engine/buffered/buffered-engine.ts";
import { spanOf } from "../engine/cached/page.ts";
import type { PageCache } from "../engine/cached/page-cache.ts";
import { isBlockingLock } from "./run-scan-job.ts";
import type { ScanJob, ScanRunner } from "./scan-job.ts";

/** Copying this much to the thread holds up the event loop for a few milliseconds. */
const cachedBytesMax = 4 * 1024 * 1024;
const checkedLocksMax = 1024;

/** Gives each job the cached pages of its range, and caches those that it loads. */
export function cachedScans(run: ScanRunner, cache: PageCache, engine: BufferedEngine): ScanRunner {
  return async (job) => {
    const isUnlocked = await hasNoBlockingLock(engine, job);
    await engine.flushRange(job.range);
    const { generation } = cache;
    const cached = cache.within(spanOf(job.range), cachedBytesMax);
    const outcome = await run({ ...job, cached, isUnlocked });
    if ("declined" in outcome) return outcome;
    // The job took its snapshot later. A commit in between has removed a lock, and its version is missing from the page.
    if (cached.pages.some((page) => cache.find(page.start, generation) !== page)) return run(job);
    for (const page of outcome.loaded) cache.add(page, generation);
    return outcome;
  };
}

/** Locks are in memory here, whereas the thread would have to walk over their tombstones. False if there are too many to tell. */
async function hasNoBlockingLock(engine: BufferedEngine, { range, read }: ScanJob): Promise<boolean> {
  const locks = (await Array.fromAsync(engine.scan("lock", range, { limit: checkedLocksMax }))).flat();
  return locks.length < checkedLocksMax && !locks.some((pair) => isBlockingLock(pair, read));
}
