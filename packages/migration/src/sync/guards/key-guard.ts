/** The foreign keys of the compared tables, and the warnings that only several tables together give cause for. */

import type { CodedError } from "@skein/base";
import { quoteTable, type TableDefinition } from "@skein/mysql";
import { keyOrderRisks, type OrderedKey, orderedKeysOf } from "../../check/core/key-order.ts";
import { missedCascadeRisks } from "../../check/core/missed-cascades.ts";
import type { Migration } from "../../check/table-risks.ts";
import { readForeignKeys } from "../../target/foreign-keys.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { NameFolding } from "../ddl/server-defaults.ts";
import { updatingParents } from "../rows/core/foreign-key-roles.ts";
import { keyOf } from "../rows/core/table-key.ts";

export class KeyGuard {
  /** By `keyOf` the parent, then the child. */
  readonly #children = new Map<string, Map<string, PlaceName>>();
  /** Both by `keyOf` the child. */
  readonly #updatingParents = new Map<string, readonly string[]>();
  readonly #orderedKeys = new Map<string, readonly OrderedKey[]>();
  #hasOrderChanged = false;
  #cascadeWarnings: readonly CodedError[] = [];
  #orderWarnings: readonly CodedError[] = [];

  get warnings(): CodedError[] {
    return [...this.#cascadeWarnings, ...this.#orderWarnings];
  }

  /** A statement that renames or drops a parent changes its children's keys without naming them. They are noted anew once compared. */
  takeChildren({ schema, name }: PlaceName): PlaceName[] {
    const children = [...(this.#children.get(keyOf(schema, name))?.values() ?? [])];
    this.#children.delete(keyOf(schema, name));
    return children;
  }

  /** Whether the updates of a table, by its quoted name, cascade into a compared one. */
  cascadesUpdates(table: string): boolean {
    return this.#updatingParents.values().some((parents) => parents.includes(table));
  }

  /** `own` is null for a table that the source does not show. */
  noteRead({ schema, name }: PlaceName, own: TableDefinition | null): void {
    if (own === null) this.#updatingParents.delete(keyOf(schema, name));
    else this.#updatingParents.set(keyOf(schema, name), updatingParents(own));
  }

  noteCompared(place: PlaceName, own: TableDefinition | null, there: TableDefinition | null): void {
    const key = keyOf(place.schema, place.name);
    for (const { referencedSchema, referencedTable } of own?.foreignKeys ?? []) {
      const parent = keyOf(referencedSchema ?? place.schema, referencedTable);
      this.#children.set(parent, (this.#children.get(parent) ?? new Map<string, PlaceName>()).set(key, place));
    }
    const keys = own === null || there === null ? [] : orderedKeysOf(own, there);
    this.#hasOrderChanged ||= JSON.stringify(this.#orderedKeys.get(key) ?? []) !== JSON.stringify(keys);
    if (keys.length === 0) this.#orderedKeys.delete(key);
    else this.#orderedKeys.set(key, keys);
  }

  judgeOrder(migration: Migration): void {
    if (this.#hasOrderChanged) this.#orderWarnings = keyOrderRisks([...this.#orderedKeys.values()].flat(), migration);
    this.#hasOrderChanged = false;
  }

  /** `written` lists the quoted names of the target's tables that replication writes. */
  async judgeCascades(
    { target, logsCascades }: Migration,
    written: () => Set<string>,
    fold: NameFolding,
    signal: AbortSignal,
  ): Promise<void> {
    if (logsCascades.source || !logsCascades.target) {
      this.#cascadeWarnings = [];
      return;
    }
    const parents = new Set([...written()].map(fold));
    const keys = await readForeignKeys(target, (schema, table) => fold(quoteTable(schema, table)), signal);
    this.#cascadeWarnings = missedCascadeRisks(keys.filter(({ parent }) => parents.has(parent)));
  }
}
