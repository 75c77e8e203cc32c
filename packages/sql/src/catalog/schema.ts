import type { SchemaDefinition } from "@skein/mysql";
import type { ForeignKey, Table, View } from "./table.ts";

/** All databases, tables and views at one version. Immutable. Names are looked up without regard to case. */
export interface Schema {
  readonly version: number;
  readonly databases: () => readonly Database[];
  readonly database: (name: string) => Database | undefined;
  /** Sorted by name. */
  readonly tables: (database: string) => readonly (Table | View)[];
  readonly table: (database: string, name: string) => Table | View | undefined;
  /** The foreign keys that have this table as their parent. */
  readonly referencesTo: (parent: Pick<Table, "database" | "name">) => readonly Reference[];
}

export type Database = SchemaDefinition;

export interface Reference {
  readonly child: Table;
  readonly foreignKey: ForeignKey;
}

/** A schema that collects the tables looked up by name, so that a session knows which ones a plan depends on. */
export function recordTables(schema: Schema): { readonly schema: Schema; readonly tables: readonly Table[] } {
  const tables: Table[] = [];
  const table = (database: string, name: string) => {
    const found = schema.table(database, name);
    if (found?.kind === "table" && !tables.includes(found)) tables.push(found);
    return found;
  };
  return { schema: { ...schema, table }, tables };
}
