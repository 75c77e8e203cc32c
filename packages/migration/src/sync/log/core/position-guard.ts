/**
 * What positions decide: whether safe mode is on, and how far batches may go before the checkpoint must be written again.
 *
 *   checkpoint ──────── applied ── batch in flight ── horizon
 *       ▲ durable, and nothing after the horizon was ever applied: a restart is in safe mode from the checkpoint to the horizon
 */
import type { Position } from "@skein/mysql";
import type { EventPlace, LogOrder } from "./log-order.ts";

export interface PositionGuardOptions {
  readonly order: LogOrder;
  /** `safe-mode: true`. */
  readonly always: boolean;
  /** A former run may have applied up to here. */
  readonly safeUntil: Position | null;
  /** By the source's clock. */
  readonly safeUntilSeconds: number | null;
  /** The target may have contained changes up to here before the task began. */
  readonly overlapEnd?: Position | null;
}

export class PositionGuard {
  readonly #order: LogOrder;
  readonly #always: boolean;
  readonly #overlapEnd: Position | null;
  #safeUntil: Position | null;
  #isWithin: boolean;
  #safeUntilSeconds: number | null;
  #horizon: Position | null = null;

  constructor({ order, always, safeUntil, safeUntilSeconds, overlapEnd = null }: PositionGuardOptions) {
    this.#order = order;
    this.#always = always;
    this.#overlapEnd = overlapEnd;
    this.#safeUntil = safeUntil;
    this.#isWithin = safeUntil !== null;
    this.#safeUntilSeconds = safeUntilSeconds;
  }

  get isSafe(): boolean {
    return this.#always || this.#isWithin || this.#safeUntilSeconds !== null;
  }

  /** A run that was interrupted may have applied the event that was last observed. */
  get isReplay(): boolean {
    return this.#isWithin;
  }

  overlaps(event: EventPlace): boolean {
    return this.#overlapEnd !== null && this.#order.isCovered(event, this.#overlapEnd);
  }

  /** To be called with each event before it is applied. */
  observe(event: EventPlace, timestamp: number): void {
    if (this.#safeUntil !== null) {
      this.#isWithin = this.#order.isWithin(event, this.#safeUntil);
      // The horizon was guessed ahead; by GTID its transactions may come between others.
      if (!this.#isWithin && this.#order.isPast(event.end, this.#safeUntil)) this.#safeUntil = null;
    }
    if (this.#safeUntilSeconds !== null && timestamp > this.#safeUntilSeconds) this.#safeUntilSeconds = null;
  }

  /** Whether a batch that ends there may be applied as things are recorded. */
  mayApply(last: Omit<EventPlace, "start">): boolean {
    return this.#horizon !== null && this.#order.isBounded(last, this.#horizon);
  }

  /** The horizon to be recorded so that a batch that ends there, and more after it, may be applied. */
  nextHorizon(last: Omit<EventPlace, "start">): Position {
    return this.#order.ahead(last, this.#horizon);
  }

  /** The checkpoint currently stored in the target. */
  recorded(horizon: Position | null): void {
    this.#horizon = horizon;
  }

  /** The remaining safe-mode range, which intermediate checkpoints must preserve. */
  get pendingSafeUntil(): Position | null {
    return this.#safeUntil;
  }
}
