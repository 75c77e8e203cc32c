/**
 * The table of range locks that every transactional engine keeps. A range lock stops others from writing any key in it, present or not.
 * Two range locks exclude each other only if one is exclusive and there is a row in both: as in InnoDB, a gap can have many holders.
 *
 * A request that has to wait stays in a queue, where it stops the transactions that began after it. Older ones pass, because it may be
 * waiting for them. There are only so many of those, so nobody starves.
 */

/** From `start` up to, but without, `end`. Keys have one character per byte. */
export interface TextRange {
  readonly start: string;
  readonly end: string;
}

export type RangeMode = "shared" | "exclusive";

export interface RangeRequest<Owner> {
  readonly owner: Owner;
  /** `write` asks for the locks of single keys, which the engine keeps elsewhere. */
  readonly mode: RangeMode | "write";
  readonly ranges: readonly TextRange[];
}

export interface QueuedRequest<Owner> extends RangeRequest<Owner> {
  /** Whether another transaction began after this request first had to wait. */
  readonly precedes: (other: Owner) => boolean;
}

export interface Rival<Owner> {
  readonly owner: Owner;
  readonly overlap: TextRange;
}

export const rangeOfKey = (key: string): TextRange => ({ start: key, end: `${key}\0` });

export class RangeLocks<Owner> {
  readonly #held = new Map<Owner, Record<RangeMode, RangeSet>>();
  readonly #queue = new Map<QueuedRequest<Owner>, RangeSet>();

  get isEmpty(): boolean {
    return this.#held.size === 0 && this.#queue.size === 0;
  }

  hold(owner: Owner, mode: RangeMode, ranges: readonly TextRange[]): void {
    const held = this.#held.get(owner) ?? { shared: new RangeSet(), exclusive: new RangeSet() };
    this.#held.set(owner, held);
    held[mode].add(ranges);
  }

  release(owner: Owner): void {
    this.#held.delete(owner);
  }

  enqueue(request: QueuedRequest<Owner>): void {
    this.#queue.set(request, new RangeSet(request.ranges));
  }

  dequeue(request: QueuedRequest<Owner>): void {
    this.#queue.delete(request);
  }

  /** The locks of others that overlap a request. They stop a write, and a range lock if the overlap has a row. */
  *rivals({ owner: asker, mode, ranges }: RangeRequest<Owner>): Generator<Rival<Owner>, undefined> {
    for (const [owner, { shared, exclusive }] of this.#held) {
      if (owner === asker) continue;
      for (const held of mode === "shared" ? [exclusive] : [exclusive, shared])
        for (const overlap of held.overlaps(ranges)) yield { owner, overlap };
    }
  }

  /** The queued requests of others that overlap a request and do not agree with it. */
  *waiters({ owner, mode, ranges }: RangeRequest<Owner>): Generator<QueuedRequest<Owner>, undefined> {
    for (const [request, wanted] of this.#queue)
      if (request.owner !== owner && (request.mode !== mode || mode === "exclusive") && wanted.meets(ranges)) yield request;
  }

  /** A queued request that must be served first. */
  ahead(request: RangeRequest<Owner>): QueuedRequest<Owner> | undefined {
    return this.waiters(request).find((waiter) => waiter.precedes(request.owner));
  }
}

/** Sorted runs, each less than half as long as the one before it, so that neither adding nor searching slows down with the size. */
export class RangeSet {
  readonly #runs: TextRange[][] = [];

  constructor(ranges: readonly TextRange[] = []) {
    this.add(ranges);
  }

  add(ranges: readonly TextRange[]): void {
    if (ranges.length === 0) return;
    let run = ranges;
    while ((this.#runs.at(-1)?.length ?? Infinity) <= 2 * run.length) run = (this.#runs.pop() as TextRange[]).concat(run);
    this.#runs.push(mergeRanges(run));
  }

  meets(ranges: readonly TextRange[]): boolean {
    return this.overlaps(ranges).next().done !== true;
  }

  *overlaps(ranges: readonly TextRange[]): Generator<TextRange, undefined> {
    for (const run of this.#runs) {
      for (const range of ranges) {
        for (let at = countEndingBy(run, range.start); at < run.length && (run[at] as TextRange).start < range.end; at++)
          yield intersectRanges(range, run[at] as TextRange);
      }
    }
  }
}

function countEndingBy(run: readonly TextRange[], key: string): number {
  let [low, high] = [0, run.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((run[middle] as TextRange).end <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}

export const intersectRanges = (a: TextRange, b: TextRange): TextRange => ({
  start: a.start > b.start ? a.start : b.start,
  end: a.end < b.end ? a.end : b.end,
});

/** Ascending, disjoint, and none empty. */
export function mergeRanges(ranges: readonly TextRange[]): TextRange[] {
  const merged: TextRange[] = [];
  for (const range of ranges.filter(({ start, end }) => start < end).sort((a, b) => (a.start < b.start ? -1 : Number(a.start > b.start)))) {
    const last = merged.at(-1);
    if (last === undefined || range.start > last.end) merged.push(range);
    else if (range.end > last.end) merged[merged.length - 1] = { start: last.start, end: range.end };
  }
  return merged;
}
