import { yieldToEventLoop } from "@skein/base";
import type { Row } from "@skein/expression";
import type { SessionContext } from "../context/context.ts";
import { executeErrors } from "./errors.ts";

const turnMsMax = 10;

/** The memory and processor time that the operators of one statement share. */
export class Workspace {
  readonly context: SessionContext;
  usedBytes = 0;
  spilledBytes = 0;
  /** The count of SQL_CALC_FOUND_ROWS. */
  foundRows: number | undefined;
  #turnEndsMs: number | undefined;

  constructor(context: SessionContext) {
    this.context = context;
  }

  /** Call between batches. Awaiting alone never lets other sessions, or a KILL, run. */
  pause(): Promise<void> | undefined {
    const { signal, world } = this.context;
    signal.throwIfAborted();
    const nowMs = world.clock.monotonicMs();
    this.#turnEndsMs ??= nowMs + turnMsMax;
    if (nowMs < this.#turnEndsMs) return undefined;
    this.#turnEndsMs = undefined;
    return yieldToEventLoop(world.clock);
  }
}

/** An operator that holds less than this share of the budget never spills: that would free almost nothing. */
const spillShareMin = 1 / 16;

/** The memory that one operator holds. */
export class Reservation implements Disposable {
  readonly #workspace: Workspace;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
    this.#bytesMax = workspace.context.settings.memoryBytesMax;
  }

  get isFull(): boolean {
    return this.#workspace.usedBytes > this.#bytesMax && this.#bytes > this.#bytesMax * spillShareMin;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
    this.#workspace.usedBytes += bytes;
  }

  /** For data that cannot be spilled. */
  require(bytes: number, what: string): void {
    this.add(bytes);
    if (this.#bytes > this.#bytesMax) throw executeErrors.outOfMemory(what, this.#bytesMax);
  }

  release(): void {
    this.add(-this.#bytes);
  }

  [Symbol.dispose](): void {
    this.release();
  }
}

/** Approximately what V8 needs. */
export function rowBytes(row: Row): number {
  let bytes = 64;
  for (const value of row) bytes += typeof value === "string" ? 32 + value.length : 16;
  return bytes;
}

export const batchBytes = (rows: readonly Row[]): number => rows.reduce((bytes, row) => bytes + rowBytes(row), 0);
