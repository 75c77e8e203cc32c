/** Readers that lock what they read before they read it, so that it stays as it is until the transaction ends. */
import { intersectRanges, type RangeMode, rangeOfKey } from "@skein/base";
import {
  defaultEvalSettings,
  type EvalContext,
  handleColumnId,
  isIndexKey,
  type KeyRange,
  keyAfter,
  rangeBeyond,
  recordSpaceOfKey,
  startScan,
  type Value,
} from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import { engineErrors } from "../engine/errors.ts";
import type { LockOptions, Reader, Savepoint, ScanRequest, Transaction } from "../engine/storage.ts";
import type { ReadLock } from "../plan/nodes.ts";
import { executeErrors } from "./errors.ts";

export const sharedLock: ReadLock = { mode: "shared", wait: "wait" };

const plainInputs: EvalContext = { ...defaultEvalSettings, parameters: [], warn: () => {} };

/** Its readers see the writes that the transaction made before it was created. */
export class LockingReads {
  readonly #transaction: Transaction;
  readonly #savepoint: Savepoint;
  /** Spares the request for a row that is fetched after its index entry was read. */
  readonly #locked: Record<RangeMode, Set<ByteString>> = { shared: new Set(), exclusive: new Set() };

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
    this.#savepoint = transaction.savepoint();
  }

  async getMany(keys: readonly ByteString[], lock: ReadLock): Promise<(ByteString | null)[]> {
    await this.#lockKeys(keys, lock);
    return this.#current().getMany(keys);
  }

  /** A scan with a limit locks only as far as it reads. One that `stopsEarly`, after an unknown number of rows, goes up to twice as far. */
  async *scan(request: ScanRequest, lock: ReadLock, stopsEarly = false): AsyncGenerator<Value[][]> {
    let left = request.limit ?? Infinity;
    let rest = request.ranges;
    for (let step = stopsEarly ? 1 : Infinity; rest.length > 0 && left > 0; step *= 2) {
      const wanted = request.limit === undefined ? step : left;
      const lastKey = wanted === Infinity ? undefined : await this.#keyOfRow(wanted, { ...request, ranges: rest });
      const [ranges, beyond] = lastKey === undefined ? [rest, []] : cutAfter(lastKey, rest, request.reverse ?? false);
      await this.lockRanges(ranges, lock);
      for await (const rows of this.#current().scan({ ...request, ranges, ...(left < Infinity && { limit: left }) })) {
        left -= rows.length;
        yield rows;
      }
      rest = beyond;
    }
  }

  /**
   * The rows of an index range are locked before the range itself, in the order in which their writers take the locks. A writer that
   * holds one of the rows could otherwise not change its entry, and there would be a deadlock instead of a wait.
   */
  async lockRanges(ranges: readonly KeyRange[], lock: ReadLock): Promise<void> {
    const transaction = this.#transaction;
    const { start } = ranges[0] as KeyRange;
    if (isIndexKey(start) && transaction.options.isOptimistic !== true) {
      for await (const rows of this.#current().scan({ ranges, program: { columns: [{ id: handleColumnId }] }, inputs: plainInputs }))
        await this.#lockKeys(
          rows.map(([handle]) => `${recordSpaceOfKey(start)}${handle}`),
          lock,
        );
    }
    await locking(lock.wait, (options) => transaction.lockRanges(ranges, lock.mode, options));
  }

  /** A new reader, because one that was opened before a lock was granted may not see what the previous holder committed. */
  #current(): Reader {
    return this.#transaction.latest(this.#savepoint);
  }

  /** Where a scan would now find the row with this number. */
  async #keyOfRow(number: number, { ranges, reverse = false, program, inputs }: ScanRequest): Promise<ByteString | undefined> {
    const trial = startScan({ columns: program.columns, filter: program.filter }, { ...inputs, strict: false, warn: () => {} });
    const limit = program.filter === undefined ? number : Infinity;
    for (const range of reverse ? ranges.toReversed() : ranges)
      for await (const pairs of this.#current().pairs(range, { reverse, limit }))
        for (const { key, value } of pairs) if (trial.add(key, value) >= number) return key;
    return undefined;
  }

  async #lockKeys(keys: readonly ByteString[], { mode, wait }: ReadLock): Promise<void> {
    const transaction = this.#transaction;
    const missing = [...new Set(keys)].filter((key) => !this.#locked.exclusive.has(key) && !this.#locked[mode].has(key)).sort();
    if (missing.length === 0) return;
    // The locks of several keys are granted only when all are free. As ranges they keep their place in the queue meanwhile.
    const isKeyLock = transaction.options.isOptimistic === true || (mode === "exclusive" && missing.length === 1);
    await locking(wait, (options) =>
      isKeyLock ? transaction.lockKeys(missing, options) : transaction.lockRanges(missing.map(rangeOfKey), mode, options),
    );
    for (const key of missing) this.#locked[mode].add(key);
  }
}

export function locking<Result>(wait: Ast.Locking["wait"], lock: (options?: LockOptions) => Promise<Result>): Promise<Result> {
  if (wait === "wait") return lock();
  return lock({ waitMs: 0 }).catch((error: unknown) => {
    throw engineErrors.lockWaitTimeout.is(error) ? executeErrors.lockNotFree() : error;
  });
}

/** The ranges up to and including a key in scan order, and those beyond it. */
function cutAfter(key: ByteString, ranges: readonly KeyRange[], reverse: boolean): [KeyRange[], KeyRange[]] {
  const all = { start: (ranges[0] as KeyRange).start, end: (ranges.at(-1) as KeyRange).end };
  const within = (part: KeyRange) => ranges.map((range) => intersectRanges(range, part)).filter(({ start, end }) => start < end);
  return [within(reverse ? { ...all, start: key } : { ...all, end: keyAfter(key) }), within(rangeBeyond(all, key, reverse))];
}
