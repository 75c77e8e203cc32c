/** Limits concurrent reads with large responses across the whole process. The rest wait their turn. */
import { RegionError, type RegionKv } from "../region-kv.ts";

export interface LargeReadLimits {
  /** How many run at once. Each response may take 48 MiB. */
  readonly runningMax: number;
  /** How many may wait; more are refused as busy. */
  readonly waitingMax: number;
}

export const defaultLargeReadLimits: LargeReadLimits = { runningMax: 8, waitingMax: 4096 };

/** Wraps `kv` to limit concurrent large reads. A read queues only once it has its snapshot, so waiting for a leader blocks no others. */
export function limitLargeReads(kv: RegionKv, limits: LargeReadLimits = defaultLargeReadLimits): RegionKv {
  let running = 0;
  const waiting = new Set<() => void>();

  const enter = (signal: AbortSignal | undefined): Promise<void> | null => {
    signal?.throwIfAborted();
    if (running < limits.runningMax) {
      running++;
      return null;
    }
    if (waiting.size >= limits.waitingMax) {
      const reason = "too many large reads are queued";
      throw new RegionError({ kind: "serverIsBusy", reason, backoffMs: 100 }, reason);
    }
    return new Promise((resolve, reject) => {
      const go = () => {
        signal?.removeEventListener("abort", giveUp);
        resolve();
      };
      const giveUp = () => {
        waiting.delete(go);
        reject(signal?.reason as Error);
      };
      waiting.add(go);
      signal?.addEventListener("abort", giveUp, { once: true });
    });
  };
  /** The slot passes to the oldest waiter. */
  const leave = () => {
    const [next] = waiting;
    if (next === undefined) running--;
    else {
      waiting.delete(next);
      next();
    }
  };

  const snapshotInTurn: RegionKv["snapshot"] = async (context) => {
    const snapshot = await kv.snapshot(context);
    try {
      const turn = enter(context.signal);
      if (turn !== null) await turn;
    } catch (error) {
      snapshot[Symbol.dispose]();
      throw error;
    }
    let isHeld = true;
    const { region, term, reader } = snapshot;
    return {
      region,
      term,
      reader,
      [Symbol.dispose]: () => {
        snapshot[Symbol.dispose]();
        if (isHeld) leave();
        isHeld = false;
      },
    };
  };

  return {
    snapshot: (context) => (context.isLarge === true ? snapshotInTurn(context) : kv.snapshot(context)),
    write: (context, term, writes) => kv.write(context, term, writes),
    noteSafePoint: (context, safePoint) => kv.noteSafePoint(context, safePoint),
    onSafePoint: (listener) => kv.onSafePoint(listener),
    onLead: (listener) => kv.onLead(listener),
    onReplicaRead: (listener) => kv.onReplicaRead(listener),
  };
}
