import type { kvrpcpb } from "@skein/kvproto";
import { type Moved, moved } from "../regions/region-requests.ts";
import type { RetryBudget } from "../retry-budget.ts";
import { keyError } from "./key-errors.ts";

/** What a store reads and writes to settle a lock. */
export const settledLockBytes = (key: Uint8Array): number => key.length + 256;

/**
 * Repeats a commit or rollback of locks after a store failure, or other transactions would wait until the locks expire. Returns false if the
 * region has moved.
 */
export async function untilSettled(
  budget: RetryBudget,
  startTs: bigint,
  send: () => Promise<{ readonly error: kvrpcpb.KeyError | null } | Moved>,
): Promise<boolean> {
  for (;;) {
    const answer = await send();
    if (answer === moved) return false;
    if (answer.error === null || answer.error.abort === "") return true;
    await budget.wait("store", keyError(answer.error, startTs));
  }
}
