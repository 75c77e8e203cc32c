/**
 * A source snapshot shared by several workers, each with its own connection. It cannot be reopened: losing a connection restarts all
 * unfinished tables.
 */
import type { CodedError } from "@skein/base";
import type { Connection, Position } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isStructureChange } from "../../target/target-errors.ts";
import type { Snapshot } from "./snapshot.ts";
import { SourceFailure } from "./source.ts";
import type { SourceReader } from "./source-link.ts";

export class SharedSnapshot {
  readonly position: Position;
  /** Whether the rows are exactly as of `position`, rather than some later point. */
  readonly isExact: boolean;
  /** What samples in it have found, by the quoted name of the target's table; null if none were taken. */
  differences: ReadonlyMap<string, CodedError> | null = null;
  readonly #free: Connection[];
  #failure: SourceFailure | null = null;

  constructor({ position, isExact, connections }: Snapshot) {
    this.position = position;
    this.isExact = isExact;
    this.#free = [...connections];
  }

  /** Null while it can be read. */
  get failure(): SourceFailure | null {
    return this.#failure;
  }

  /** A worker finds a connection, or learns at once that there will be none. */
  get isFree(): boolean {
    return this.#failure !== null || this.#free.length > 0;
  }

  /**
   * One of its connections, for as long as it is used.
   *
   * @param letsAlter give up the metadata locks afterwards, which an ALTER and every statement behind it would wait for
   */
  lease(letsAlter: boolean, signal: AbortSignal): SourceReader & AsyncDisposable {
    const connection = this.#free.pop();
    let hasSavepoint = false;
    return {
      get: async () => {
        if (this.#failure !== null) throw this.#failure;
        if (connection === undefined) throw new Error("no connection of the snapshot is free");
        if (letsAlter && !hasSavepoint) await connection.execute("SAVEPOINT lease", signal);
        hasSavepoint = letsAlter;
        return connection;
      },
      recover: async (failure) => {
        if (isStructureChange(failure.cause)) return "broken";
        if (!failure.isLost) throw dmErrors.dumpRun([failure.message], failure.cause);
        this.#fail(failure);
        return "broken";
      },
      [Symbol.asyncDispose]: async () => {
        if (connection === undefined || this.#failure !== null) return;
        if (hasSavepoint)
          await connection.execute("ROLLBACK TO lease", signal).catch((error: unknown) => this.#fail(new SourceFailure(error)));
        if (this.#failure === null) this.#free.push(connection);
      },
    };
  }

  #fail(failure: SourceFailure): void {
    this.#failure ??= failure;
    for (const connection of this.#free.splice(0)) connection.destroy();
  }
}
