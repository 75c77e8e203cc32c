/** The master of all pages, on the control node: a page changes hands for one node at a time, in the order of asking. */
export class Turns<Waiter> {
  /** Has an entry for each page whose turn is taken. */
  readonly #waiting = new Map<number, Waiter[]>();

  /** False if the waiter has been queued. */
  take(page: number, waiter: Waiter): boolean {
    const queue = this.#waiting.get(page);
    if (queue === undefined) this.#waiting.set(page, []);
    else queue.push(waiter);
    return queue === undefined;
  }

  /** Returns whose turn it is now. */
  end(page: number): Waiter | undefined {
    const next = this.#waiting.get(page)?.shift();
    if (next === undefined) this.#waiting.delete(page);
    return next;
  }

  waiters(): Waiter[] {
    return [...this.#waiting.values()].flat();
  }
}
