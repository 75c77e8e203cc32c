/**
 * Events as they came from the socket. Thousands of them wait for the reader, so they are kept as offsets: the garbage collector would
 * copy a view of each one twice.
 */
export class RawBatch {
  readonly #chunks: Buffer[] = [];
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];
  #sizeBytes = 0;

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The range is a packet: a status byte, then the event. */
  add(chunk: Buffer, start: number, end: number): void {
    this.#chunks.push(chunk);
    this.#starts.push(start + 1);
    this.#ends.push(end);
    this.#sizeBytes += end - start;
  }

  events(): Buffer[] {
    return this.#chunks.map((chunk, at) => chunk.subarray(this.#starts[at], this.#ends[at]));
  }
}
