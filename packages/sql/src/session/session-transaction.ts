import type { Hold } from "../catalog/hold.ts";
import { engineErrors } from "../engine/errors.ts";
import type { Savepoint, Transaction, TransactionOptions } from "../engine/storage.ts";
import { sessionErrors } from "./errors.ts";
import type { SnapshotPosition } from "./snapshot-positions.ts";
import type { SqlService } from "./sql-service.ts";

export interface TransactionTraits extends TransactionOptions {
  readonly isReadOnly: boolean;
  /** Where it reads; null for the present. */
  readonly position: SnapshotPosition | null;
}

const savepointsMax = 100_000;

/** A storage transaction with its named savepoints and its hold on the schema. */
export class SessionTransaction {
  readonly traits: TransactionTraits;
  readonly storage: Transaction;
  readonly hold: Hold;
  readonly #savepoints: { readonly name: string; readonly point: Savepoint }[] = [];

  constructor({ catalog, engine }: SqlService, traits: TransactionTraits) {
    const { position } = traits;
    this.traits = traits;
    this.storage = engine.storage.begin(position === null ? traits : { asOf: position.dataVersion });
    this.hold = catalog.hold();
    if (position !== null) this.hold.pinSnapshot(position.schemaVersion);
  }

  takeSnapshot(): Promise<void> {
    this.hold.pinSnapshot();
    return this.storage.takeSnapshot();
  }

  async commit(): Promise<void> {
    try {
      await this.storage.commit({ deadlineMs: this.hold.deadlineMs });
    } catch (error) {
      if (engineErrors.resultUndetermined.is(error)) this.hold.releaseAfterDeadline();
      throw error;
    } finally {
      this.hold.release();
    }
  }

  rollback(): Promise<void> {
    return this.storage.rollback().finally(() => this.hold.release());
  }

  savepoint(name: string): void {
    const replaced = this.#indexOf(name);
    if (replaced !== -1) this.#savepoints.splice(replaced, 1);
    if (this.#savepoints.length >= savepointsMax) throw sessionErrors.limitReached("savepoints", savepointsMax);
    this.#savepoints.push({ name: name.toLowerCase(), point: this.storage.savepoint() });
  }

  rollbackToSavepoint(name: string): void {
    this.storage.rollbackTo(this.releaseSavepoint(name));
    this.savepoint(name);
  }

  /** Also releases the savepoints after it. */
  releaseSavepoint(name: string): Savepoint {
    const index = this.#indexOf(name);
    const found = this.#savepoints[index];
    if (found === undefined) throw sessionErrors.unknownSavepoint(name);
    this.#savepoints.length = index;
    return found.point;
  }

  #indexOf(name: string): number {
    const wanted = name.toLowerCase();
    return this.#savepoints.findLastIndex((savepoint) => savepoint.name === wanted);
  }
}
