/** For commands that visit hosts directly, without a plan. */
import { Semaphore } from "@skein/base";
import type { Context } from "./command.ts";

export function distinct<T>(items: readonly T[], keyOf: (item: T) => readonly unknown[]): T[] {
  return [...new Map(items.map((item) => [JSON.stringify(keyOf(item)), item])).values()];
}

/** At most `--concurrency` at a time; results are in the order of `items`. */
export async function mapConcurrently<T, R>({ flags, signal }: Context, items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const slots = new Semaphore(flags.number("concurrency"));
  const results = await Promise.all(
    items.map(async (item) => {
      using _slot = await slots.acquire(AbortSignal.any([signal]));
      return await work(item);
    }),
  );
  signal.throwIfAborted();
  return results;
}
