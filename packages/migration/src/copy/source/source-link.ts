/** A worker's connection to the source, opened again when it was lost, and the source's errors in the product's form. */
import { Backoff, type World } from "@skein/base";
import { type Connection, MysqlServerError } from "@skein/mysql";
import type { DbConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { isStructureChange } from "../../target/target-errors.ts";
import { openSource, SourceFailure } from "./source.ts";

/** Attempts for a read that loses its connection. */
const triesMax = 20;

/** Supplies the connection for reading a table: the worker's or a snapshot's. */
export interface SourceReader {
  get(): Promise<Connection>;
  /** Decides whether a failed read is retried or its table must restart. Throws if neither helps. */
  recover(failure: SourceFailure, tries: number, signal: AbortSignal): Promise<"again" | "broken">;
}

/** May refuse, by throwing, a connection that is about to read rows. */
export type Admission = (connection: Connection, signal: AbortSignal) => Promise<void>;

export class SourceLink implements SourceReader, AsyncDisposable {
  readonly #world: World;
  readonly #db: DbConfig;
  readonly #signal: AbortSignal;
  #connection: Connection | null = null;
  readonly #backoff: Backoff;
  readonly #admit: Admission | undefined;

  constructor(world: World, db: DbConfig, signal: AbortSignal, admit?: Admission) {
    this.#admit = admit;
    this.#world = world;
    this.#db = db;
    this.#signal = signal;
    this.#backoff = new Backoff({ minMs: 50, maxMs: 3000 }, () => world.random.float());
  }

  async get(): Promise<Connection> {
    if (this.#connection === null || !this.#connection.isOpen) this.#connection = await openSource(this.#world, this.#db, this.#signal);
    await this.#admit?.(this.#connection, this.#signal);
    return this.#connection;
  }

  async recover(failure: SourceFailure, tries: number, signal: AbortSignal): Promise<"again" | "broken"> {
    const refusals = [dmErrors.sourceBehind, dmErrors.otherSource, dmErrors.renumberedGtids, dmErrors.logReset];
    if (refusals.some((refusal) => refusal.is(failure.cause))) throw failure.cause;
    if (isStructureChange(failure.cause)) return "broken";
    if (!failure.isLost || tries >= triesMax) throw dmErrors.dumpRun([failure.message], failure.cause);
    this.#drop();
    if (tries === 1) this.#backoff.reset();
    await this.#world.clock.sleep(this.#backoff.next(), signal);
    return "again";
  }

  #drop(): void {
    this.#connection?.destroy();
    this.#connection = null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#drop();
  }
}

/** Retries a repeatable read. Throws a SourceFailure if the table was changed or dropped. */
export async function retried<T>(reader: SourceReader, work: (connection: Connection) => Promise<T>, signal: AbortSignal): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work(await reader.get());
    } catch (error) {
      signal.throwIfAborted();
      const failure = error instanceof SourceFailure ? error : new SourceFailure(error);
      if ((await reader.recover(failure, tries, signal)) === "broken") throw failure;
    }
  }
}

/** Errors of the source in the product's form. */
export async function sourceWork<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> {
  try {
    return await work();
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof MysqlServerError || (error instanceof Error && error.name === "MysqlConnectionError")) {
      throw dmErrors.dumpRun([error.message], error);
    }
    throw error;
  }
}
