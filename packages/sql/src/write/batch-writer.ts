import { SqlError } from "@skein/expression";
import type { Table } from "../catalog/table.ts";
import { writeErrors } from "./errors.ts";
import { cascades, checkParents, type Links, linksOf, lockChildren, parentKeys } from "./foreign-keys.ts";
import { LockedKeys } from "./locked-keys.ts";
import { type Conflict, contestedKeys, findConflict, type RowChange, writeChange } from "./row-change.ts";
import type { StoredRow, TableCodec } from "./table-codec.ts";
import type { WriteRun } from "./write-run.ts";

const cascadeDepthMax = 15;

/** An index that is still being built may yet be rolled back, so IGNORE must not drop a row for it. */
class UnskippableDuplicate extends SqlError {}

/** Applies one batch of changes in order, and enforces unique and foreign keys after each. */
export class BatchWriter {
  readonly locked: LockedKeys;
  readonly #run: WriteRun;
  readonly #links = new Map<Table, Links | undefined>();

  constructor(run: WriteRun) {
    this.locked = new LockedKeys(run.context.transaction);
    this.#run = run;
  }

  /** Takes the locks of many changes in a few round trips. */
  async lockFor(changes: readonly RowChange[]): Promise<void> {
    const parents = changes.flatMap((change) => {
      const links = this.#linksOf(change);
      return links === undefined ? [] : parentKeys(links, change);
    });
    await this.locked.lock(changes.flatMap(contestedKeys), parents);
    for (const [table, links] of this.#links) {
      if (links === undefined || changes.length < 2) continue;
      const own = changes.filter(({ codec }) => codec.table === table);
      await lockChildren(links, own, this.locked, this.#run.context);
    }
  }

  async conflictOf(change: RowChange): Promise<Conflict | undefined> {
    await this.locked.lock(contestedKeys(change));
    return findConflict(change, this.locked);
  }

  /** Locks and reads the row that a conflict is with. */
  async rowOf(codec: TableCodec, conflict: Conflict): Promise<StoredRow> {
    const key = codec.recordKeyOf(conflict);
    const record = await this.locked.lockAndGet(key);
    const row = record === null ? undefined : codec.read(key, record);
    if (row !== undefined && (key === conflict.key || row.entries.some((entry) => entry.key === conflict.key))) return row;
    throw writeErrors.danglingEntry(codec.table.name, conflict.index.name);
  }

  /** Returns the changes that were made. */
  async applyAll<Change extends RowChange>(changes: readonly Change[]): Promise<Change[]> {
    await this.lockFor(changes);
    const applied: Change[] = [];
    for (const change of changes) {
      // Without foreign keys, everything that a change needs is locked by now.
      if (this.#linksOf(change) === undefined ? this.#applyLocked(change) : await this.apply(change)) applied.push(change);
    }
    return applied;
  }

  /** False if IGNORE skipped the change. */
  async apply(change: RowChange): Promise<boolean> {
    const undo = this.locked.mark();
    try {
      await this.#applyWithCascades(change, []);
      return true;
    } catch (error) {
      if (!writeErrors.duplicate.is(error) && !writeErrors.noParentRow.is(error) && !writeErrors.rowIsReferenced.is(error)) throw error;
      undo();
      return this.#reject(error);
    }
  }

  #reject(violation: SqlError): false {
    if (violation instanceof UnskippableDuplicate) throw violation;
    return this.#run.rejectRow(violation);
  }

  #applyLocked(change: RowChange): boolean {
    const conflict = findConflict(change, this.locked);
    if (conflict !== undefined) return this.#reject(duplicateError(change, conflict));
    writeChange(change, this.locked, this.#run.context.transaction);
    return true;
  }

  async #applyWithCascades(change: RowChange, causes: readonly RowChange[]): Promise<void> {
    const { context } = this.#run;
    if (causes.length >= cascadeDepthMax) throw writeErrors.cascadeTooDeep(cascadeDepthMax);
    const conflict = await this.conflictOf(change);
    if (conflict !== undefined) throw duplicateError(change, conflict);
    writeChange(change, this.locked, context.transaction);
    const links = this.#linksOf(change);
    if (links === undefined) return;
    const chain = [...causes, change];
    for await (const cascade of cascades(links, chain, this.locked, context)) await this.#applyWithCascades(cascade, chain);
    await checkParents(links, change, this.locked, context);
  }

  #linksOf({ codec: { table } }: RowChange): Links | undefined {
    if (!this.#links.has(table)) this.#links.set(table, linksOf(table, this.#run.context));
    return this.#links.get(table);
  }
}

function duplicateError({ codec, after }: RowChange, { index }: Conflict): SqlError {
  const error = codec.duplicate(index, after?.values ?? []);
  return index.state === "public" ? error : new UnskippableDuplicate(error.errno, error.sqlState, error.message);
}
