/** The control node's lock on each page that moves between nodes. It is granted to one node at a time, in the order of asking. */
export class TransferLocks<Waiter> {
  /** By page. The first holds the lock. */
  readonly queues = new Map<number, Waiter[]>();

  /** False if the waiter has been queued. */
  take(page: number, waiter: Waiter): boolean {
    const queue = this.queues.get(page);
    if (queue === undefined) this.queues.set(page, [waiter]);
    else queue.push(waiter);
    return queue === undefined;
  }

  isFree(page: number): boolean {
    return !this.queues.has(page);
  }

  /** Releases the lock and returns its next holder. */
  end(page: number): Waiter | undefined {
    const queue = this.queues.get(page);
    queue?.shift();
    const next = queue?.[0];
    if (next === undefined) this.queues.delete(page);
    return next;
  }

  waiters(): Waiter[] {
    return [...this.queues.values()].flatMap((queue) => queue.slice(1));
  }
}
