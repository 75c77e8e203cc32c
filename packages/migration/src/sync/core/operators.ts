/** What an operator chose to do with the statement at a position: `binlog skip | replace | inject | revert | list`. */
import { comparePositions, formatPosition, type Position } from "@skein/mysql";

export type OperatorKind = "skip" | "replace" | "inject";

export interface Operator {
  readonly kind: OperatorKind;
  readonly position: Position;
  /** Used by replace and inject. */
  readonly sqls: readonly string[];
}

/** Keeps the instructions of a task's streams, by their source ids, for whichever worker runs it next. */
export interface OperatorStore {
  /** Those that were saved; null if this stream has had them already. */
  take(stream: string): readonly Operator[] | null;
  save(stream: string, operators: readonly Operator[]): Promise<void>;
}

export interface Trouble {
  /** The start of the statement, or how far rows were applied. */
  readonly position: Position;
  readonly isDdl: boolean;
}

/** As `binlog list` shows them. */
const kindNumbers: Readonly<Record<OperatorKind, number>> = { skip: 1, replace: 2, inject: 4 };

export class Operators {
  readonly #byPlace = new Map<string, Operator[]>();
  readonly #known = new Set<string>();
  /** Set ahead of replication, and not met since. */
  readonly #awaited = new Map<string, Position>();
  #restored: Position[] = [];
  #applied: Position | null = null;
  #error: Trouble | null = null;
  #conflict: Trouble | null = null;

  /** What a command without a position refers to. */
  get trouble(): Trouble | null {
    return this.#error ?? this.#conflict;
  }

  noteError(error: Trouble | null): void {
    this.#error = error;
  }

  /** An error is solved once the stream has passed it. A conflict is not: the stream goes on while the shard is held. */
  noteApplied(applied: Position): void {
    this.#applied = applied;
    if (this.#error !== null && comparePositions(applied, this.#error.position) > 0) this.#error = null;
  }

  /** The positions of instructions that replication has passed without finding a statement there. Each is returned once. */
  takeMissed(applied: Position): Position[] {
    const missed = [...this.#awaited.values()].filter((position) => comparePositions(applied, position) > 0);
    for (const position of missed) this.#awaited.delete(placeOf(position));
    return missed;
  }

  /** Servers and checkpoints show where a statement's transaction begins, so an instruction may name that. */
  adopt(transaction: Position, statement: Position): void {
    if (this.#byPlace.size === 0 || placeOf(transaction) === placeOf(statement)) return;
    const early = this.at(transaction);
    this.revert(transaction);
    for (const operator of early) this.set({ ...operator, position: statement });
  }

  /** Where a shard of the running stream stands in a conflict; null if none does. */
  noteConflict(position: Position | null): void {
    this.#conflict = position === null ? null : { position, isDdl: true };
    if (position !== null) this.#error = null;
  }

  set(operator: Operator): void {
    const key = placeOf(operator.position);
    const others = (this.#byPlace.get(key) ?? []).filter(({ kind }) => (kind === "inject") !== (operator.kind === "inject"));
    this.#byPlace.set(key, [...others, operator]);
    this.#known.add(key);
    if (this.#applied === null || comparePositions(operator.position, this.#applied) >= 0) this.#awaited.set(key, operator.position);
  }

  /** Replaces all by those that were saved, perhaps by another worker. */
  restore(saved: readonly Operator[]): void {
    this.#byPlace.clear();
    for (const operator of saved) this.set(operator);
    this.#awaited.clear();
    this.#restored = saved.map(({ position }) => position);
  }

  /** Only where a run starts tells which of the restored ones are still ahead. */
  noteStart(start: Position): void {
    for (const position of this.#restored.splice(0))
      if (comparePositions(position, start) >= 0 && this.at(position).length > 0) this.#awaited.set(placeOf(position), position);
  }

  /** Whether one was ever set there, even if it has been reverted. */
  isKnown(position: Position): boolean {
    return this.#known.has(placeOf(position));
  }

  /** False when there was none. */
  revert(position: Position): boolean {
    this.#awaited.delete(placeOf(position));
    return this.#byPlace.delete(placeOf(position));
  }

  at(position: Position): readonly Operator[] {
    return this.#byPlace.size === 0 ? [] : (this.#byPlace.get(placeOf(position)) ?? []);
  }

  /** Like `at`, for the one who carries them out, so that they do not count as missed. */
  meet(position: Position): readonly Operator[] {
    this.#awaited.delete(placeOf(position));
    return this.at(position);
  }

  list(): readonly Operator[] {
    return [...this.#byPlace.keys()].sort().flatMap((key) => this.#byPlace.get(key) ?? []);
  }

  listJson(): string {
    return JSON.stringify(
      this.list().map(({ kind, position, sqls }) => ({
        op: kindNumbers[kind],
        binlogPos: formatPosition(position),
        sqls,
      })),
    );
  }
}

function placeOf({ file, offset }: Position): string {
  return `${file}:${offset}`;
}
