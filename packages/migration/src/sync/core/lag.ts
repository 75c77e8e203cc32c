/**
 * How far the target is behind the source, in milliseconds of the source's clock. It is 0 only if the source has recently confirmed that
 * everything is applied.
 */
export class LagMeter {
  #pendingSinceMs: number | null = null;
  #aheadSinceMs: number | null = null;
  #confirmedMs: number | null = null;
  #clockOffsetMs = 0;

  /** Local time + offset = the source's time. */
  setClockOffset(offsetMs: number): void {
    this.#clockOffsetMs = offsetMs;
  }

  /** The commit time of the oldest transaction that is read and not applied; null when all that was read is applied. */
  setPending(committedMs: number | null): void {
    this.#pendingSinceMs = committedMs;
  }

  /** Records whether the source was ahead of the applied position at `nowMs` (local time). */
  observeSource(nowMs: number, isAhead: boolean): void {
    if (isAhead) this.#aheadSinceMs ??= this.#confirmedMs ?? nowMs;
    else {
      this.#aheadSinceMs = null;
      this.#confirmedMs = nowMs;
    }
  }

  /** Confirmations older than `staleMs` are ignored. */
  lagMs(nowMs: number, staleMs: number): number {
    const sourceNowMs = nowMs + this.#clockOffsetMs;
    if (this.#pendingSinceMs !== null) return Math.max(1, Math.round(sourceNowMs - this.#pendingSinceMs));
    if (this.#aheadSinceMs !== null) return Math.max(1, Math.round(nowMs - this.#aheadSinceMs));
    if (this.#confirmedMs === null) return 1;
    return nowMs - this.#confirmedMs <= staleMs ? 0 : Math.round(nowMs - this.#confirmedMs);
  }
}
