import { type Clock, Semaphore } from "@skein/base";
import { sessionErrors } from "./errors.ts";

export const largeRequestBytes = 2 * 1024 * 1024;
const runningMax = 4;

/** A syntax tree can be a hundred times the size of its text, so a few loaders together could exhaust the heap. They take turns. */
export class LargeRequests {
  readonly #clock: Clock;
  readonly #running = new Semaphore(runningMax);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  admit(waitMsMax: number): Promise<Disposable> {
    const waiting = new AbortController();
    const timer = this.#clock.timer(waitMsMax, () => waiting.abort(sessionErrors.largeRequestTimeout(largeRequestBytes)));
    return this.#running.acquire(waiting.signal).finally(() => timer.cancel());
  }
}
