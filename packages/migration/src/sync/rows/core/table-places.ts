/**
 * How far single tables are ahead of the checkpoint.
 *
 * Changes of a table without a key, and some with a partial row image, are right only when they are applied once. Where the checkpoint cannot move with
 * them, because their transaction is larger than a batch, their place is written in the same target transaction, into the
 * table's own row of the checkpoint; a restart leaves out what is at or before it (SPEC.md S15).
 *
 *   checkpoint ─── begin ─ rows 1 ─ rows 2 ─ rows 3 ─ … ─ commit
 *                                     ▲ place of table k: what rows 1 and 2 changed in k is there, and is not changed again
 *
 * Another server of the source's may have the same changes in events of other sizes, so by GTID the table's changes are counted.
 */
import { comparePositions, type Position } from "@skein/mysql";
import type { EventPlace, LogOrder } from "../../log/core/log-order.ts";

export interface TablePlace {
  /** Where the rows event ends. */
  readonly position: Position;
  /** Number of the rows event in its transaction, from 1 on: events of a compressed transaction all end where it ends. 0: of none. */
  readonly rowsEvent: number;
  /** That transaction's GTID; null if there is none. */
  readonly gtid: string | null;
  /** Changes of the table in that transaction so far. */
  readonly changes: number;
}

/** Changes of a table in one rows event. */
export interface TableChanges {
  readonly event: EventPlace;
  readonly rowsEvent: number;
  /** Changes of the table in the same transaction before the event. */
  readonly before: number;
  readonly count: number;
}

export class TablePlaces {
  readonly #order: LogOrder;
  readonly #places = new Map<string, TablePlace>();

  constructor(order: LogOrder) {
    this.#order = order;
  }

  /** `key` names the source table. Places behind the checkpoint can be omitted. */
  note(key: string, place: TablePlace): void {
    this.#places.set(key, place);
  }

  /** How many of the event's leading changes were already applied to this table. */
  passed(key: string, { event, rowsEvent, before, count }: TableChanges): number {
    if (this.#places.size === 0) return 0;
    const place = this.#places.get(key);
    if (place === undefined) return 0;
    if (this.#order.by === "file") {
      // Within a transaction, MariaDB 11's offsets depend on whether the stream includes annotations.
      const order = place.gtid !== null && event.gtid === place.gtid ? 0 : comparePositions(event.end, place.position);
      return (order || rowsEvent - place.rowsEvent) <= 0 ? count : 0;
    }
    if (place.gtid === null) return 0;
    if (event.gtid === place.gtid) return Math.min(count, Math.max(0, place.changes - before));
    return this.#order.isCovered(event, this.#order.through({ end: place.position, gtid: place.gtid })) ? count : 0;
  }

  /** Whether changes of the table were applied from the transaction that `statement` begins, or from a later one. */
  hasBegun(key: string, statement: EventPlace): boolean {
    return this.passed(key, { event: statement, rowsEvent: 1, before: 0, count: 1 }) > 0;
  }

  /** The table's checkpoint row for a global checkpoint at `position`. It never moves backwards. */
  atLeast(key: string, position: Position): TablePlace {
    const place = this.#places.get(key);
    return place !== undefined && isAhead(place, position, this.#order) ? place : { position, rowsEvent: 0, gtid: null, changes: 0 };
  }
}

/**
 * Whether the place is inside a transaction that is incomplete at `position`. Places without a rows event belong to definitions and never
 * are.
 */
export function isAhead(place: TablePlace, position: Position, order: LogOrder): boolean {
  if (place.rowsEvent === 0) return false;
  if (order.by === "file") return comparePositions(place.position, position) > 0;
  return place.gtid !== null && !order.isCovered({ end: place.position, gtid: place.gtid }, position);
}
