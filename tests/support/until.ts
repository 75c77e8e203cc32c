/** Waits for a state of real processes. */
import { nodeWorld } from "@skein/base";

const { clock } = nodeWorld();

/** The most that one look counts for. While the whole machine stands still, the processes get none of the time that passes. */
const lookMsMax = 5000;

interface Options {
  readonly limitMs?: number;
  /** Added to the error. */
  readonly explain?: () => Promise<string>;
}

/** The first result of `look` that is the wanted one. */
export async function until<T>(what: string, look: () => Promise<T>, isReached: (seen: T) => boolean, options: Options = {}): Promise<T> {
  for (let leftMs = options.limitMs ?? 60_000; ;) {
    const startMs = clock.monotonicMs();
    const seen = await look();
    if (isReached(seen)) return seen;
    if (leftMs <= 0) throw new Error(`${what} never came about; last: ${JSON.stringify(seen)}\n${(await options.explain?.()) ?? ""}`);
    await clock.sleep(200);
    leftMs -= Math.min(clock.monotonicMs() - startMs, lookMsMax);
  }
}
