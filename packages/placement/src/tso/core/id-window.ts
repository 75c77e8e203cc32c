/**
 * Issues ids from a window whose end is persisted first. A new leader starts at its predecessor's saved end, so ids may be skipped but
 * never repeat.
 */
import { assert } from "@skein/base";

export const idWindowStep = 1000;

export class IdWindow {
  #last = 0;
  #end = 0;

  /** The last id that was given; 0: there is no window yet. */
  get last(): number {
    return this.#last;
  }

  get remaining(): number {
    return this.#end - this.#last;
  }

  /** The end to save when `count` ids are wanted and the window has fewer. `persistedEnd` is what stands in the metadata. */
  endFor(count: number, persistedEnd: number): number {
    const steps = Math.max(1, Math.ceil(count / idWindowStep));
    return persistedEnd + steps * idWindowStep;
  }

  /** The window `from`+1 … `end` is durable. */
  saved(from: number, end: number): void {
    assert(from >= this.#end && end > from, "a window of ids overlaps the one before it");
    this.#last = from;
    this.#end = end;
  }

  /** The last of `count` in a row. */
  take(count: number): number {
    assert(count > 0 && count <= this.remaining, "more ids are taken than the window has");
    this.#last += count;
    return this.#last;
  }
}
