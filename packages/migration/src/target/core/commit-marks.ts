/**
 * Shows that a target has lost commits that it acknowledged: it crashed before its log was on disk, was restored, or was replaced by a
 * replica that was behind. What a unit remembers of its progress is then ahead of the rows.
 *
 * Every transaction writes a growing number into a row, and reads the rows of the others. Transactions that run side by side have
 * different slots, so they never wait for each other.
 *
 * Two servers that have parted count their epochs separately, so one epoch may stand for two runs. A run's numbers therefore begin at its
 * time in microseconds, and a number that it has not given out is another run's.
 */
import { textLiteral } from "./meta-tables.ts";

export interface CommitMark extends Disposable {
  /** For the transaction. */
  readonly statement: string;
  /** Call once the transaction is known to be committed. */
  acknowledge(): void;
}

type MarkRows = readonly (readonly (string | null)[])[];

export interface MarkCheck {
  readonly sql: string;
  isLost(rows: MarkRows): boolean;
  hasLaterEpoch(rows: MarkRows): boolean;
}

export class CommitMarks {
  readonly #table: string;
  readonly #id: string;
  readonly #epoch: number;
  readonly #acknowledged = new Map<number, number>();
  readonly #busy = new Set<number>();
  #lastNumber: number;

  /** @param table quoted */
  constructor(table: string, sourceId: string, epoch: number, nowMs: number) {
    this.#lastNumber = Math.floor(nowMs) * 1000;
    this.#table = table;
    this.#id = textLiteral(sourceId);
    this.#epoch = epoch;
  }

  /** Holds a slot until it is disposed of. */
  next(): CommitMark {
    let slot = 0;
    while (this.#busy.has(slot)) slot++;
    this.#busy.add(slot);
    const number = ++this.#lastNumber;
    const values = `epoch = ${this.#epoch}, number = ${number}`;
    return {
      statement: `INSERT INTO ${this.#table} (id, slot, epoch, number) VALUES (${this.#id}, ${slot}, ${this.#epoch}, ${number}) ON DUPLICATE KEY UPDATE ${values}`,
      acknowledge: () => void this.#acknowledged.set(slot, number),
      [Symbol.dispose]: () => void this.#busy.delete(slot),
    };
  }

  /** Covers what is acknowledged by now, so call it before the reading transaction begins. */
  check(): MarkCheck {
    const expected = [...this.#acknowledged];
    return {
      sql: `SELECT slot, epoch, number FROM ${this.#table} WHERE id = ${this.#id}`,
      isLost: (rows) => {
        const stored = new Map(rows.map(([slot, epoch, number]) => [Number(slot), { epoch: Number(epoch), number: Number(number) }]));
        return expected.some(([slot, number]) => {
          const found = stored.get(slot);
          if (found === undefined || found.epoch < this.#epoch) return true;
          // A later epoch is a successor's, which the fence reports.
          return found.epoch === this.#epoch && (found.number < number || found.number > this.#lastNumber);
        });
      },
      hasLaterEpoch: (rows) => rows.some(([, epoch]) => Number(epoch) > this.#epoch),
    };
  }
}
