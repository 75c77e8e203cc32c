/** Tables that cascades join are meant to be copied from one position. Without a snapshot, or if a parent is gone, they may not be. */
import { formatPosition, type Position, type TableDefinition } from "@skein/mysql";
import { isCascading } from "./foreign-key-roles.ts";
import { keyOf } from "./table-key.ts";

export interface CopiedTable {
  readonly definition: TableDefinition;
  readonly low: Position;
}

export class CopiedApart {
  readonly #children = new Map<string, CopiedTable[]>();
  readonly #lows = new Map<string, string>();
  readonly #found = new Map<string, readonly TableDefinition[]>();

  constructor(tables: readonly CopiedTable[]) {
    for (const table of tables) {
      const { schema, name, foreignKeys } = table.definition;
      this.#lows.set(keyOf(schema, name), formatPosition(table.low));
      for (const { referencedSchema, referencedTable, onDelete, onUpdate } of foreignKeys) {
        if (!isCascading([onDelete, onUpdate])) continue;
        const parent = keyOf(referencedSchema ?? schema, referencedTable);
        const children = this.#children.get(parent) ?? [];
        if (children.push(table) === 1) this.#children.set(parent, children);
      }
    }
  }

  /** The tables that a change of this one may cascade into, and that were copied from another position. */
  below(schema: string, table: string): readonly TableDefinition[] {
    const key = this.#children.size === 0 ? "" : keyOf(schema, table);
    if (!this.#children.has(key)) return [];
    const found = this.#found.get(key) ?? this.#search(key);
    this.#found.set(key, found);
    return found;
  }

  #search(key: string): TableDefinition[] {
    const reached = new Set(this.#children.get(key));
    for (const { definition } of reached)
      for (const child of this.#children.get(keyOf(definition.schema, definition.name)) ?? []) reached.add(child);
    return [...reached].filter(({ low }) => formatPosition(low) !== this.#lows.get(key)).map(({ definition }) => definition);
  }
}
