/**
 * A lease that is kept alive for as long as its owner lives. When it cannot be kept, `lost` aborts: the owner must stop what it
 * does under the lease *before* others may take over, so `lost` also aborts when no answer came for the lease's whole time.
 */
import { isAbort, type Logger, TaskGroup, unlessAborted, type World } from "@skein/base";
import { metastoreErrors } from "./errors.ts";
import type { LeaseId, Metastore } from "./metastore.ts";

/** A lease that is held. */
export interface Session extends AsyncDisposable {
  readonly lease: LeaseId;
  readonly ttlSeconds: number;
  /**
   * The monotonic time until which the lease is certainly valid. Check it before acting: after a freeze, queued input may be handled before
   * `lost` aborts.
   */
  readonly deadlineMs: number;
  /** Aborts when the lease is gone, may be gone, or is about to be revoked by `close`. Its reason is the error. */
  readonly lost: AbortSignal;
  /** Revokes the lease so that others need not wait for it. After half a second it gives up and lets the lease expire. */
  close(): Promise<void>;
}

/** An unreachable store must not delay a shutdown. */
const revokeMs = 500;

/**
 * Grants a lease and renews it every third of its TTL, retrying each second while the store is unreachable. `signal` cancels the wait for
 * the grant; a lease granted after that expires.
 */
export async function openSession(
  world: World,
  store: Metastore,
  options: { readonly ttlSeconds: number; readonly leaseId?: LeaseId; readonly log?: Logger; readonly signal?: AbortSignal },
): Promise<Session> {
  const askedMs = world.clock.monotonicMs();
  const granting = store.grantLease(options.ttlSeconds, options.leaseId);
  const granted = await (options.signal === undefined ? granting : unlessAborted(granting, options.signal));
  const lost = new AbortController();
  const group = new TaskGroup();
  let deadlineMs = askedMs + granted.ttlSeconds * 1000;
  let timer = world.clock.timer(deadlineMs - world.clock.monotonicMs(), expire);

  function expire(): void {
    lost.abort(metastoreErrors.leaseNotFound([granted.id]));
    group.abort(new DOMException("the lease is lost", "AbortError"));
  }

  group.spawn(async (signal) => {
    const pauseMs = Math.max(100, (granted.ttlSeconds * 1000) / 3);
    let waitMs = pauseMs;
    for (;;) {
      await world.clock.sleep(waitMs, signal);
      // Counted from before the request: the store may have renewed the lease as early as that.
      const sentMs = world.clock.monotonicMs();
      try {
        const renewed = await unlessAborted(store.keepAliveLease(granted.id), signal);
        deadlineMs = sentMs + renewed.ttlSeconds * 1000;
        timer.cancel();
        timer = world.clock.timer(Math.max(0, deadlineMs - world.clock.monotonicMs()), expire);
        waitMs = pauseMs;
      } catch (error) {
        if (metastoreErrors.leaseNotFound.is(error) || metastoreErrors.closed.is(error)) {
          lost.abort(error);
          timer.cancel();
          return;
        }
        if (isAbort(error, signal)) return;
        // The deadline's timer decides; until then the store may come back.
        options.log?.warn("cannot keep the lease alive", { lease: granted.id.toString(16), error });
        waitMs = Math.min(1000, pauseMs);
      }
    }
  });

  let closing: Promise<void> | undefined;
  const close = () =>
    (closing ??= (async () => {
      timer.cancel();
      await group[Symbol.asyncDispose]();
      if (lost.signal.aborted) return;
      lost.abort(new DOMException("the session is closed", "AbortError"));
      const timeout = new AbortController();
      await Promise.race([store.revokeLease(granted.id).catch(() => {}), world.clock.sleep(revokeMs, timeout.signal).catch(() => {})]);
      timeout.abort();
    })());
  return {
    lease: granted.id,
    ttlSeconds: granted.ttlSeconds,
    get deadlineMs() {
      return deadlineMs;
    },
    lost: lost.signal,
    close,
    [Symbol.asyncDispose]: close,
  };
}
