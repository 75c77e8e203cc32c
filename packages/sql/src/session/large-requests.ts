import { type Clock, Semaphore, timeLimit } from "@skein/base";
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

  async admit(waitMsMax: number): Promise<Disposable> {
    using limit = timeLimit(this.#clock, waitMsMax, [], () => sessionErrors.largeRequestTimeout(largeRequestBytes));
    return await this.#running.acquire(limit.signal);
  }
}
