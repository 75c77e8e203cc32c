/** Decides when the lease that another store announced has run out (SPEC S15). */

interface Lease {
  readonly leaseMs: number;
  /** On the clock of `pass`. */
  readonly announcedMs: number;
  heardMs: number;
}

export class StoreLeases {
  readonly #leases = new Map<number, Lease>();
  #nowMs = 0;

  announced(storeId: number, leaseMs: number): void {
    this.#leases.set(storeId, { leaseMs, announcedMs: this.#nowMs, heardMs: this.#nowMs });
  }

  /** Any message may be a heartbeat that reads rest on. */
  heard(storeId: number): void {
    const lease = this.#leases.get(storeId);
    if (lease === undefined) return;
    lease.heardMs = this.#nowMs;
    // A store that talks without announcing may have restarted without a store lease: only an election timeout unseats its leaders.
    if (lease.heardMs - lease.announcedMs > lease.leaseMs / 2) this.#leases.delete(storeId);
  }

  /** At least `ms` have passed since the last call. Returns the stores whose lease has run out, each once. */
  pass(ms: number): number[] {
    // A message may have come at the very end of its interval, so one interval does not count.
    const expired = [...this.#leases].filter(([, { heardMs, leaseMs }]) => this.#nowMs - heardMs >= leaseMs).map(([storeId]) => storeId);
    for (const storeId of expired) this.#leases.delete(storeId);
    this.#nowMs += ms;
    return expired;
  }
}
