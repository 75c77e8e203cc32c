/**
 * Turns the locks of committed transactions into versions. Nobody waits for this, so small transactions that commit in one turn share a
 * request per region. Locks that are left over are resolved by the next transaction that meets them.
 */
import { type World, yieldToEventLoop } from "@skein/base";
import { sendByRegion } from "../regions/by-region.ts";
import type { RegionRequests } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import { settledLockBytes, untilSettled } from "./settle-locks.ts";

export interface Committed {
  readonly startTs: bigint;
  readonly commitTs: bigint;
}

interface CommittedLock {
  readonly key: Uint8Array;
  readonly of: Committed;
}

/** A larger transaction fills requests by itself, and would hold up the others. */
const sharingKeysMax = 256;

export class LockCommits {
  readonly #world: World;
  readonly #requests: RegionRequests;
  readonly #closing: AbortSignal;
  readonly #background: (work: Promise<void>) => void;
  #gathered: CommittedLock[] = [];

  constructor(world: World, requests: RegionRequests, closing: AbortSignal, background: (work: Promise<void>) => void) {
    this.#world = world;
    this.#requests = requests;
    this.#closing = closing;
    this.#background = background;
  }

  add(of: Committed, keys: readonly Uint8Array[]): void {
    if (keys.length === 0) return;
    const locks = keys.map((key) => ({ key, of }));
    if (keys.length > sharingKeysMax) return this.#background(this.#commit(locks, this.#budgetFor(locks)));
    if (this.#gathered.length === 0) this.#background(this.#commitGathered());
    this.#gathered.push(...locks);
  }

  async #commitGathered(): Promise<void> {
    await yieldToEventLoop(this.#world.clock);
    const locks = this.#gathered;
    this.#gathered = [];
    // All regions at once, so that one without a leader does not delay the transactions of the others.
    await this.#commit(locks, this.#budgetFor(locks), Number.POSITIVE_INFINITY);
  }

  #budgetFor(locks: readonly CommittedLock[]): RetryBudget {
    return new RetryBudget(this.#world, "the commit of secondaries", 20_000 + locks.length, this.#closing);
  }

  #commit(locks: readonly CommittedLock[], budget: RetryBudget, concurrencyMax?: number): Promise<void> {
    return sendByRegion(this.#requests.regions, locks, budget, {
      keyOf: ({ key }) => key,
      sizeOf: ({ key }) => settledLockBytes(key),
      concurrencyMax,
      send: async (region, batch) => {
        const request = { txn_infos: byTransaction(batch) };
        const send = () => this.#requests.command(region, "ResolveLock", request, budget);
        const isSettled = await untilSettled(budget, (batch[0] as CommittedLock).of.startTs, send);
        // Not in the next round, which waits for the slowest region.
        if (!isSettled) await this.#commit(batch, budget, concurrencyMax);
        return [];
      },
    });
  }
}

/** The locks of one transaction are adjacent. */
function byTransaction(locks: readonly CommittedLock[]) {
  const infos: { txn: bigint; status: bigint; keys: Uint8Array[] }[] = [];
  for (const { key, of } of locks) {
    const last = infos.at(-1);
    if (last?.txn === of.startTs) last.keys.push(key);
    else infos.push({ txn: of.startTs, status: of.commitTs, keys: [key] });
  }
  return infos;
}
