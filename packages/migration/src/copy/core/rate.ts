/** Recent rates and the estimated time remaining. The caller supplies the time. */

interface Sample {
  readonly atMs: number;
  readonly rows: number;
  readonly bytes: number;
}

const windowMs = 10_000;
const sampleGapMs = 250;

export interface Rates {
  readonly rowsPerSecond: number;
  readonly bytesPerSecond: number;
}

export class RateMeter {
  #samples: Sample[] = [];

  /** Whether `note` would keep a sample now. */
  isDue(atMs: number): boolean {
    const last = this.#samples.at(-1);
    return last === undefined || atMs - last.atMs >= sampleGapMs;
  }

  /** Totals as they are at `atMs`. */
  note(atMs: number, rows: number, bytes: number): void {
    if (!this.isDue(atMs)) return;
    this.#samples.push({ atMs, rows, bytes });
    while (this.#samples.length > 2 && atMs - (this.#samples[1] as Sample).atMs > windowMs) this.#samples.shift();
  }

  /** Over the window that ends now. Totals that fell, as after a rollback, give 0. */
  rates(atMs: number, rows: number, bytes: number): Rates {
    const first = this.#samples[0];
    if (first === undefined || atMs <= first.atMs) return { rowsPerSecond: 0, bytesPerSecond: 0 };
    const seconds = (atMs - first.atMs) / 1000;
    return { rowsPerSecond: Math.max(0, rows - first.rows) / seconds, bytesPerSecond: Math.max(0, bytes - first.bytes) / seconds };
  }
}

/** A total that keeps unfinished work under 100 %, although estimates may be too low and indexes may remain to be built. */
export function openTotal(total: number, done: number): number {
  return Math.max(total, Math.ceil(done * 1.0001) + 1);
}

/** Null while nothing moves or nothing is known. */
export function etaSeconds(rowsLeft: number, rowsPerSecond: number): number | null {
  if (rowsLeft <= 0) return 0;
  return rowsPerSecond > 0 ? Math.ceil(rowsLeft / rowsPerSecond) : null;
}
