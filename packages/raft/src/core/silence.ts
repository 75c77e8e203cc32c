/** The period in which a peer must not vote, because a leader's lease may depend on it (SPEC R9). */
export class Silence {
  /** For promises forgotten in a restart. Their term may be later than the one on disk. */
  #restartTicks: number;
  /** For promises to leaders up to the peer's current term. */
  #promiseTicks: number;
  #hasPromised = false;

  constructor(restartTicks: number, promiseTicks: number) {
    this.#restartTicks = restartTicks;
    this.#promiseTicks = promiseTicks;
  }

  get ticks(): number {
    return Math.max(this.#restartTicks, this.#promiseTicks);
  }

  /** Silent because of a restart, and for no promise made since. */
  get isOfRestart(): boolean {
    return this.#restartTicks > 0 && !this.#hasPromised;
  }

  tick(): void {
    if (this.#restartTicks > 0) this.#restartTicks--;
    if (this.#promiseTicks > 0) this.#promiseTicks--;
  }

  promise(ticks: number): void {
    this.#hasPromised = true;
    this.#promiseTicks = Math.max(this.#promiseTicks, ticks);
  }

  /** The leader of the current term has no lease any more. Those of earlier terms had none when it was elected. */
  releasePromise(): void {
    this.#promiseTicks = 0;
  }

  end(): void {
    this.#restartTicks = 0;
    this.#promiseTicks = 0;
  }
}
