/**
 * Lets one binlog stream go on while some of its tables wait. Their events are left out; once they are released, the stream goes back
 * for them, and leaves out everything else until it is where it was.
 *
 *   binlog  ──────── ALTER a ──────── ALTER b ──────────────▶ front
 *   a       applied  │ held ································  released: read again from its own position
 *   b       applied                   │ held ···············
 *   others  applied                                            left out up to the front
 *
 * Holds are stored with the checkpoint, in the same transaction.
 */
import { type Position, parseGtidSet } from "@skein/mysql";
import { lowerPosition } from "../../copy/core/lower-position.ts";
import type { OperatorKind } from "../../sync/core/operators.ts";
import type { EventPlace, LogOrder } from "../../sync/log/core/log-order.ts";
import type { StatementPlace, TableRef } from "./group.ts";

/** The statement that a table is held for: its own, or that of a table that it was renamed from or created like. */
export interface Cause {
  readonly target: TableRef;
  readonly shard: TableRef;
  /** Where the statement begins, which is how operators name it. */
  readonly start: { readonly file: string; readonly offset: number };
  readonly loggedMs: number;
  readonly instructions: readonly { readonly kind: OperatorKind; readonly sqls: readonly string[] }[];
}

type Part = Pick<StatementPlace, "statement" | "part">;

interface Mark extends Part {
  /** The table's events are applied up to here, and so are the parts of the next statement before `part`. */
  readonly from: Position;
  readonly cause: Cause;
  readonly isHeld: boolean;
}

export type Standing = "applied" | "held" | "due";

/** The held tables of a stored text, by key. */
export function heldIn(text: string): Map<string, Cause> {
  const { marks } = JSON.parse(text) as { readonly marks: readonly [string, Pick<Mark, "cause" | "isHeld">][] };
  return new Map(marks.filter(([, { isHeld }]) => isHeld).map(([key, { cause }]) => [key, cause]));
}

export class Holds {
  readonly #order: LogOrder;
  readonly #marks = new Map<string, Mark>();
  /** Tables without a mark are applied up to here; null once the stream is there again. */
  #front: Position | null = null;
  /** Where the next stream starts, once this one has stopped for a release. */
  #restart: Position | null = null;

  constructor(order: LogOrder, text: string, flavor: "mysql" | "mariadb") {
    this.#order = order;
    if (text === "") return;
    const revive = (key: string, value: unknown) => (key === "gtidSet" && typeof value === "string" ? parseGtidSet(value, flavor) : value);
    const stored = JSON.parse(text, revive) as { readonly front: Position | null; readonly marks: readonly [string, Mark][] };
    this.#front = stored.front;
    for (const [key, mark] of stored.marks) this.#marks.set(key, mark);
  }

  toText(): string {
    const plain = (position: Position) => ({ ...position, gtidSet: position.gtidSet?.toString() ?? null });
    const marks = [...this.#marks].map(([key, mark]) => [key, { ...mark, from: plain(mark.from) }]);
    return this.isEmpty ? "" : JSON.stringify({ front: this.#front === null ? null : plain(this.#front), marks });
  }

  get isEmpty(): boolean {
    return this.#front === null && this.#marks.size === 0;
  }

  /** Everything before it is applied for the held tables too; null if none is held. */
  get oldest(): Position | null {
    const positions = [...this.#marks.values()].filter(({ isHeld }) => isHeld).map(({ from }) => from);
    return positions.length === 0 ? null : positions.reduce((lowest, position) => lowerPosition(lowest, position));
  }

  /** How far any table is applied, when the stream is at `applied`. */
  furthest(applied: Position): Position {
    return this.#order.further(applied, this.#front) ?? applied;
  }

  /** How far every table is applied, when the stream is at `applied`. */
  wholly(applied: Position): Position {
    const stream = this.#restart ?? applied;
    return lowerPosition(stream, this.oldest ?? stream);
  }

  /** By key. `isHeld` false: of the tables that are catching up. */
  causes(isHeld: boolean): [string, Cause][] {
    return [...this.#marks].filter(([, mark]) => mark.isHeld === isHeld).map(([key, { cause }]) => [key, cause]);
  }

  isHeld(key: string): boolean {
    return this.#marks.get(key)?.isHeld === true;
  }

  causeOf(key: string): Cause | undefined {
    return this.#marks.get(key)?.cause;
  }

  /** `key` null: the event belongs to no table. */
  standing(key: string | null, event: EventPlace, part?: Part): Standing {
    const mark = key === null ? undefined : this.#marks.get(key);
    const from = mark?.from ?? this.#front;
    if (from !== null && this.#order.isCovered(event, from)) return "applied";
    if (mark !== undefined && part?.statement === mark.statement && part.part < mark.part) return "applied";
    return mark?.isHeld === true ? "held" : "due";
  }

  /** `from`: where the statement's transaction begins. Everything before it must be in the target. */
  hold(key: string, from: Position, { statement, part }: Part, cause: Cause): void {
    this.#marks.set(key, { from, statement, part, cause, isHeld: true });
  }

  /** The stream has stopped at `position`. Returns where it has to start again. */
  release(causes: ReadonlyMap<string, Cause>, position: Position): Position {
    const further = (other: Position | null) => (other !== null && this.#order.reaches(other, position) ? other : position);
    let start = position;
    for (const [key, mark] of this.#marks) {
      const cause = causes.get(key);
      if (!mark.isHeld) this.#marks.set(key, { ...mark, from: further(mark.from) });
      else if (cause !== undefined) {
        this.#marks.set(key, { ...mark, cause, isHeld: false });
        start = lowerPosition(start, mark.from);
      }
    }
    this.#front = further(this.#front);
    this.#restart = start;
    return start;
  }

  /** Forgets what the stream has passed. */
  settle(applied: Position): void {
    if (this.#front === null || !this.#order.reaches(applied, this.#front)) return;
    this.#front = null;
    for (const [key, { isHeld }] of this.#marks) if (!isHeld) this.#marks.delete(key);
  }
}
