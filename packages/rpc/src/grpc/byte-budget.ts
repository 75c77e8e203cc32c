/**
 * A process-wide budget for received messages that have not been handled yet. Calls beyond it fail with `resource_exhausted`. Waiting
 * instead could deadlock, with every caller holding half a message.
 *
 * Small messages may exceed the limit by a quarter, so heartbeats and lookups pass while large ones are refused.
 */
export class ByteBudget {
  readonly bytesMax: number;
  #used = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get used(): number {
    return this.#used;
  }

  /** False if there is no room. `free` returns the bytes. */
  take(bytes: number): boolean {
    const used = this.#used + bytes;
    if (used > (bytes <= smallBytes ? this.bytesMax * 1.25 : this.bytesMax)) return false;
    this.#used = used;
    return true;
  }

  free(bytes: number): void {
    this.#used -= bytes;
  }
}

const smallBytes = 64 * 1024;

/** Shared by the process: four messages of the largest size, or thousands of typical ones. */
export const receivedBytes = new ByteBudget(256 * 1024 * 1024);
