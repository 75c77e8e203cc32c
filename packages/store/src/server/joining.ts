/**
 * Joining a cluster: the store waits for a placement driver, and makes sure that no other process has its identity.
 *
 *   data folder ─ id? ─┬─ none ─────────────────────────────────────────▶ a new store
 *                      └─ the driver's record ─┬─ tombstone ──────▶ 72108
 *                                              ├─ our address ────┬─ another process answers there ─▶ 72104
 *                                              ├─ none            ├─ or the folder is older ────────▶ 72110
 *                                              │   └──────────────┴─ else ──────────────────────────▶ that store again
 *                                              └─ another address ─┬─ somebody reports from there ─▶ 72104
 *                                                                  ├─ or the folder is older ──────▶ 72110
 *                                                                  └─ silence ────────────────────▶ it has moved
 *
 * Silence must be observed over time. An old heartbeat proves nothing, because a running store has no recent one just after it or its
 * placement driver starts. One check is not enough either: a store that was replaced while cut off may come back, so every store keeps
 * checking that it still owns its id.
 */
import type { World } from "@skein/base";
import type { StoreMeta } from "@skein/kvproto";
import { type PdClient, pdClientErrors } from "@skein/kvproto/client";
import { raftstoreErrors } from "../raftstore/errors.ts";
import type { PdLink } from "../raftstore/pd-link.ts";

export interface RetryOptions {
  /** How long to keep trying; may be infinite. */
  readonly ms: number;
  /** The pause between attempts, each of which has its own timeout. */
  readonly pauseMs: number;
  readonly signal: AbortSignal;
}

/** When to log that the store is waiting, which is long before an attempt times out. */
const noticeMs = 2_000;

export type Retry = <T>(ask: () => Promise<T>) => Promise<T>;

/** Asks until the placement driver answers. Rejects with what it answers, `unavailable` on timeout, or the signal's reason. */
export function retryWhileUnavailable({ clock, log }: Pick<World, "clock" | "log">, { ms, pauseMs, signal }: RetryOptions): Retry {
  const sinceMs = clock.monotonicMs();
  return async (ask) => {
    const soon = clock.timer(noticeMs, () => log.warn("waiting for a placement driver to respond"));
    try {
      for (;;) {
        signal.throwIfAborted();
        try {
          return await ask();
        } catch (error) {
          if (!pdClientErrors.unavailable.is(error) || signal.aborted || clock.monotonicMs() - sinceMs >= ms) throw error;
          log.warn("the store is waiting for a placement driver", { error });
          await clock.sleep(pauseMs, signal);
        }
      }
    } finally {
      soon.cancel();
    }
  };
}

/** Retries the calls made while a store opens; other calls pass through. */
export function retryingLink(link: PdLink, retry: Retry): PdLink {
  return {
    ...link,
    clusterId: () => retry(() => link.clusterId()),
    allocId: () => retry(() => link.allocId()),
    isBootstrapped: () => retry(() => link.isBootstrapped()),
    bootstrap: (storeId, region) => retry(() => link.bootstrap(storeId, region)),
  };
}

export interface Claim {
  readonly storeId: number;
  /** As others will dial it. */
  readonly address: string;
  /** The interval between a store's heartbeats. */
  readonly heartbeatMs: number;
  /** The age recorded in the folder (`folder-age.ts`). */
  readonly folderAge: number;
  /** It is known that the folder is an older one. */
  readonly mayBeOlder?: boolean;
  /** Which store answers at `address`, other than this process; null if there is none. */
  readonly whoAnswers: () => Promise<number | null>;
}

const lookMs = 1_000;
/** The longest gap between two responses. During a longer one, heartbeats may have been lost too, so observation restarts. */
const gapMsMax = 2 * lookMs;
const silentIntervals = 1.5;

const look = async (pd: Pick<PdClient, "getStore">, storeId: number): Promise<StoreMeta | null> => {
  try {
    return await pd.getStore(storeId);
  } catch (error) {
    if (pdClientErrors.notBootstrapped.is(error)) return null; // its first store died before bootstrapping it
    throw error;
  }
};

/** Repeats the checks just before registration, since opening the store may be slow. Returns the last reported folder age. */
export type Claimed = () => Promise<number>;

/**
 * Resolves once no other process has this store's identity. It and the returned check reject with `storeTombstone`, `foreignStore` or
 * `olderFolder`. Otherwise a copied folder would let two processes vote as one store, which could lose acknowledged writes.
 */
export async function claimStore(
  { clock, log }: Pick<World, "clock" | "log">,
  pd: Pick<PdClient, "getStore">,
  claim: Claim,
  { retry, signal }: { readonly retry: Retry; readonly signal: AbortSignal },
): Promise<Claimed> {
  const { storeId, address } = claim;
  const silenceMs = claim.heartbeatMs * silentIntervals;
  const foreign = (at: string) => raftstoreErrors.foreignStore([storeId, at]);
  const isOurs = (there: StoreMeta): boolean => {
    if (there.state === "tombstone") throw raftstoreErrors.storeTombstone([storeId]);
    return there.address === address;
  };
  const ageOf = (there: StoreMeta | null): number => {
    const { folderAge = 0 } = there ?? {};
    if (folderAge <= claim.folderAge) return folderAge;
    if (claim.mayBeOlder !== true) throw raftstoreErrors.olderFolder([storeId]);
    log.warn("accepting an older copy of the data folder; it lacks the writes that this store acknowledged later", { store: storeId });
    return folderAge;
  };
  const isAnother = (there: StoreMeta, before: StoreMeta) =>
    there.address !== before.address || there.startTimestampS !== before.startTimestampS;

  let before: StoreMeta | null = null;
  let sinceMs = 0;
  let answeredAtMs = 0;
  for (;;) {
    const there = await retry(() => look(pd, storeId));
    const nowMs = clock.monotonicMs();
    if (there === null) break;
    if (isOurs(there)) {
      if ((await claim.whoAnswers()) === storeId) throw foreign(address);
      ageOf(there);
      break;
    }
    if (before === null) {
      log.info("checking whether the store is still running at its previous address", { address: there.address, waitMs: silenceMs });
      sinceMs = nowMs;
    } else if (isAnother(there, before) || there.lastHeartbeatMs > before.lastHeartbeatMs) throw foreign(there.address);
    // If it knows less than before, the placement driver has restarted or its leader has changed.
    else if (nowMs - answeredAtMs > gapMsMax || there.lastHeartbeatMs < before.lastHeartbeatMs) sinceMs = nowMs;
    before = there;
    answeredAtMs = nowMs;
    const leftMs = sinceMs + silenceMs - nowMs;
    if (leftMs <= 0) {
      ageOf(there);
      break;
    }
    await clock.sleep(Math.min(lookMs, leftMs), signal);
  }
  return async () => {
    const there = await retry(() => look(pd, storeId));
    if (there !== null && !isOurs(there) && (before === null || isAnother(there, before))) throw foreign(there.address);
    return ageOf(there);
  };
}

/** What the store reported about itself when it registered, and repeats while it runs. */
export interface Registered {
  readonly storeId: number;
  readonly address: string;
  readonly startTimestampS: number;
  readonly heartbeatMs: number;
  /** The age recorded in the folder, which is at least the last reported one. */
  readonly folderAge: () => number;
  /** Raises the age above the one last reported, and reports it. */
  readonly growOlder: (reported: number) => Promise<void>;
}

/**
 * Checks with the placement driver once per interval that this process still owns the store id. The last to register owns it; any other
 * finds out here and calls `end` with `foreignStore`. Runs until then, or until the signal aborts.
 */
export async function keepClaim(
  { clock }: Pick<World, "clock">,
  pd: Pick<PdClient, "getStore">,
  { storeId, address, startTimestampS, heartbeatMs, folderAge, growOlder }: Registered,
  { end, signal }: { readonly end: (error: Error) => void; readonly signal: AbortSignal },
): Promise<void> {
  for (;;) {
    await clock.sleep(heartbeatMs, signal);
    try {
      const there = await look(pd, storeId);
      if (there === null || there.state === "tombstone") continue;
      // A lower or missing age comes from a placement driver that was restored, or does not store it.
      const age = there.folderAge ?? 0;
      const isNewer = age > folderAge() || (age > 0 && age === folderAge() && there.startTimestampS !== startTimestampS);
      const isOlder = age > 0 && age < folderAge();
      const isElsewhere = there.address !== address;
      if (isNewer || (isElsewhere && !isOlder)) return end(raftstoreErrors.foreignStore([storeId, there.address]));
      // This outdates every copy of the folder, and corrects an old address.
      if (age > 0) await growOlder(age);
    } catch {
      signal.throwIfAborted(); // otherwise retry
    }
  }
}
