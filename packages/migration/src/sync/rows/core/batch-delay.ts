/**
 * Decides when a batch keeps growing although the target is idle. Events that arrive in bulk are a backlog, and more will follow at once.
 * A larger batch then merges more changes of the same rows, and needs fewer commits.
 */

const bulkEventsMin = 128;
/** Events of other tables never fill the batch. */
const delayedEventsMax = 40_000;
/** A stream that is silent for this long has no backlog. */
export const delayMsMax = 10;

export class BatchDelay {
  #events = 0;

  get isOn(): boolean {
    return this.#events > 0 && this.#events < delayedEventsMax;
  }

  noteArrival(eventCount: number): void {
    if (eventCount >= bulkEventsMin) this.#events += eventCount;
    else this.release();
  }

  release(): void {
    this.#events = 0;
  }
}
