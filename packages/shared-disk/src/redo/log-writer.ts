import { type Clock, yieldToEventLoop } from "@skein/base";
import { packageBytes } from "./core/packages.ts";
import type { LogRing } from "./log-ring.ts";

interface OpenPackage {
  readonly records: Uint8Array[];
  bytes: number;
  lsn: number;
}

/** Group commit: what is appended while one package is being written goes into the next. */
export class LogWriter {
  readonly ring: LogRing;
  durablePosition: number;
  /** Of the last durable record. */
  durableLsn = 0;
  /** Settles when all that was appended is durable. After a failure, nothing more is written. */
  flushed: Promise<void> = Promise.resolve();
  readonly #clock: Clock;
  readonly #halt: (error: unknown) => void;
  #open: OpenPackage | undefined;
  #openPosition: number;

  /** The log must be empty, as it is after a recovery. */
  constructor(clock: Clock, ring: LogRing, halt: (error: unknown) => void) {
    this.#clock = clock;
    this.#halt = halt;
    this.ring = ring;
    this.#openPosition = ring.header.checkpoint;
    this.durablePosition = ring.header.checkpoint;
  }

  /** The space in use after appending so many bytes. */
  usedBytes(moreBytes = 0): number {
    return this.#openPosition + packageBytes((this.#open?.bytes ?? 0) + moreBytes) - this.ring.header.checkpoint;
  }

  /** The records become durable together. */
  append(records: readonly Uint8Array[], lsn: number): void {
    if (this.#open === undefined) {
      this.#open = { records: [], bytes: 0, lsn };
      this.flushed = this.#write(this.#open, this.flushed);
      this.flushed.catch(this.#halt);
    }
    this.#open.lsn = lsn;
    for (const record of records) {
      this.#open.records.push(record);
      this.#open.bytes += record.length;
    }
  }

  /** Ends the open package, and returns the position of the next. */
  cut(): number {
    if (this.#open !== undefined) this.#openPosition += packageBytes(this.#open.bytes);
    this.#open = undefined;
    return this.#openPosition;
  }

  async #write(group: OpenPackage, previous: Promise<void>): Promise<void> {
    await previous;
    await yieldToEventLoop(this.#clock);
    if (this.#open === group) this.cut();
    await this.ring.write(this.durablePosition, group.records, group.bytes);
    this.durablePosition += packageBytes(group.bytes);
    this.durableLsn = group.lsn;
  }
}
