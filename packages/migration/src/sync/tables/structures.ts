/** Per-table checkpoint data: the current definition, and how far the table is ahead of the global position. */
import type { Position, TableDefinition } from "@skein/mysql";
import type { TableRef } from "../../shard/core/group.ts";
import type { Checkpoint, CheckpointStore } from "../../target/checkpoint-store.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { isAhead, type TablePlace, TablePlaces } from "../rows/core/table-places.ts";

export class Structures {
  readonly #store: CheckpointStore;
  readonly #saved = new Map<string, TableDefinition | null>();
  readonly places: TablePlaces;

  constructor(store: CheckpointStore, order: LogOrder, checkpoint: Checkpoint) {
    this.#store = store;
    this.places = placesOf(checkpoint, order);
    for (const { schema, table, tableInfo } of checkpoint.tables) {
      this.#saved.set(keyOf(schema, table), tableInfo === null ? null : { ...parseTableInfo(tableInfo), schema, name: table });
    }
  }

  /** By `keyOf`. Null for a table whose structure has to be read anew. */
  get saved(): ReadonlyMap<string, TableDefinition | null> {
    return this.#saved;
  }

  keepStatement(table: TableDefinition, position: Position): string {
    this.#saved.set(keyOf(table.schema, table.name), table);
    const place = this.places.atLeast(keyOf(table.schema, table.name), position);
    return this.#store.tableStatement({ schema: table.schema, table: table.name, ...place, tableInfo: JSON.stringify(table) });
  }

  /** For tables whose schema changes are not followed, so that neither the saved structure nor the copy's holds. */
  outdateStatements(tables: readonly TableRef[], position: Position): string[] {
    return tables.flatMap(({ schema, table }) => {
      const key = keyOf(schema, table);
      if (this.#saved.get(key) === null) return [];
      this.#saved.set(key, null);
      return this.#store.tableStatement({ schema, table, ...this.places.atLeast(key, position), tableInfo: null });
    });
  }

  forgetStatement(schema: string, table: string): string {
    this.#saved.delete(keyOf(schema, table));
    return this.#store.removeTableStatement(schema, table);
  }

  /** `tracked` are only the tables that this run has met. */
  forgetSchemaStatements(schema: string, tracked: readonly TableDefinition[]): string[] {
    const tables = [...tracked, ...this.#saved.values()].flatMap((table) => (table?.schema === schema ? table.name : []));
    return [...new Set(tables)].map((table) => this.forgetStatement(schema, table));
  }

  /** Advances the table's checkpoint row to this position. */
  placeStatement(schema: string, table: string, place: TablePlace, definition: TableDefinition | undefined): string {
    this.places.note(keyOf(schema, table), place);
    return this.#store.tableStatement({ schema, table, ...place, tableInfo: definition === undefined ? null : JSON.stringify(definition) });
  }
}

export function placesOf({ global, tables }: Checkpoint, order: LogOrder): TablePlaces {
  const places = new TablePlaces(order);
  for (const { schema, table, position, rowsEvent, gtid, changes } of tables) {
    const place = { position, rowsEvent, gtid, changes };
    if (global !== null && isAhead(place, global.position, order)) places.note(keyOf(schema, table), place);
  }
  return places;
}

export function parseTableInfo(text: string): TableDefinition {
  return JSON.parse(text) as TableDefinition;
}
