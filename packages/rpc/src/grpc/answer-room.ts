/**
 * A process-wide budget for unary responses that callers have not read yet, so that many slow readers cannot exhaust memory.
 *
 * When it is used up, callers that have held their share for too long are disconnected, oldest first. If that is not enough, the new
 * response is refused.
 */
export class AnswerRoom {
  readonly bytesMax: number;
  readonly #readMs: number;
  #used = 0;
  /** Oldest first. */
  readonly #held = new Set<Held>();

  /** `readMs`: the minimum time before a slow reader is cut off. */
  constructor(bytesMax: number, readMs = 10_000) {
    this.bytesMax = bytesMax;
    this.#readMs = readMs;
  }

  get used(): number {
    return this.#used;
  }

  /** Returns a release function, or null if there is no room. `cutOff` is called at most once, and makes releasing unnecessary. */
  take(bytes: number, nowMs: number, cutOff: () => void): (() => void) | null {
    for (const held of this.#held) {
      if (this.#used + bytes <= this.bytesMax || nowMs - held.sinceMs < this.#readMs) break;
      this.#free(held);
      held.cutOff();
    }
    if (this.#used + bytes > this.bytesMax) return null;
    const held: Held = { bytes, sinceMs: nowMs, cutOff };
    this.#held.add(held);
    this.#used += bytes;
    return () => this.#free(held);
  }

  #free(held: Held): void {
    if (this.#held.delete(held)) this.#used -= held.bytes;
  }
}

interface Held {
  readonly bytes: number;
  readonly sinceMs: number;
  readonly cutOff: () => void;
}

/** Shorter ones are gone with the next write, or are held by the system; they are not counted. */
export const smallAnswerBytes = 64 * 1024;

/** Shared by the process: four messages of the largest size. */
export const answerRoom = new AnswerRoom(256 * 1024 * 1024);
