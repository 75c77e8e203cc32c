const slowestCountMax = 100;

/** How long one kind of request for pages takes. */
export class RequestTimes {
  count = 0;
  totalMs = 0;
  minMs: number | undefined;
  /** The slowest comes first. */
  readonly slowest: { readonly page: number; readonly ms: number }[] = [];

  add(page: number, ms: number): void {
    this.count++;
    this.totalMs += ms;
    this.minMs = Math.min(ms, this.minMs ?? ms);
    const place = this.slowest.findLastIndex((each) => each.ms >= ms) + 1;
    if (place === slowestCountMax) return;
    this.slowest.splice(place, 0, { page, ms });
    this.slowest.splice(slowestCountMax);
  }
}
