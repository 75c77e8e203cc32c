/**
 * Aborts pending statements with a single listener per signal. Adding or removing a listener scans the signal's whole
 * list, so thousands of listeners would take seconds.
 */
export class AbortListeners {
  readonly #waiting = new Map<AbortSignal, Set<(reason: unknown) => void>>();
  readonly #afterAbort: () => void;

  /** `afterAbort` runs after every waiter has received the abort reason. */
  constructor(afterAbort: () => void) {
    this.#afterAbort = afterAbort;
  }

  /** Returns a function that removes the waiter. */
  add(signal: AbortSignal, reject: (reason: unknown) => void): () => void {
    const waiting = this.#waiting.get(signal) ?? this.#listen(signal);
    waiting.add(reject);
    return () => {
      if (waiting.delete(reject) && waiting.size === 0) this.#forget(signal);
    };
  }

  #listen(signal: AbortSignal): Set<(reason: unknown) => void> {
    const waiting = new Set<(reason: unknown) => void>();
    this.#waiting.set(signal, waiting);
    signal.addEventListener("abort", this.#onAbort, { once: true });
    return waiting;
  }

  #forget(signal: AbortSignal): void {
    this.#waiting.delete(signal);
    signal.removeEventListener("abort", this.#onAbort);
  }

  readonly #onAbort = (event: Event): void => {
    const signal = event.target as AbortSignal;
    const waiting = this.#waiting.get(signal) ?? new Set();
    this.#forget(signal);
    for (const reject of waiting) reject(signal.reason);
    waiting.clear();
    this.#afterAbort();
  };
}
