/**
 * The block-allow list. Order for a schema and a table:
 *
 *   1 `do-dbs` not empty: only what matches      3 `do-tables` not empty: only what matches
 *   2 else `ignore-dbs`: not what matches        4 else `ignore-tables`: not what matches
 *
 * A schema in which steps 3 and 4 can allow no table is not part of the task, nor are statements about it.
 */
import type { TableFilterRules, TablePattern } from "../../config/subtask-config.ts";
import { compilePattern, type NamePattern } from "./name-pattern.ts";

export interface TableFilter {
  /** About the schema itself, not its tables: a table can be added to a task that already has its schema. */
  schemaAllowed(schema: string): boolean;
  tableAllowed(schema: string, table: string): boolean;
}

/** As MySQL and MariaDB spell theirs. */
const sourcesOwnSchemas = new Set(["mysql", "information_schema", "performance_schema", "sys"]);
/** Never migrated, whatever the lists say. */
const systemSchemas = new Set([...sourcesOwnSchemas, "metrics_schema", "inspection_schema"]);

export function isSystemSchema(schema: string): boolean {
  return systemSchemas.has(schema.toLowerCase());
}

export function createTableFilter(rules: TableFilterRules, options: { readonly caseSensitive: boolean }): TableFilter {
  const lists = createListFilter(rules, options);
  const schemaAllowed = memoize((schema) => !isSystemSchema(schema) && lists.schemaAllowed(schema));
  return { schemaAllowed, tableAllowed: memoizePair((schema, table) => schemaAllowed(schema) && lists.tableAllowed(schema, table)) };
}

/** Tells a table of the user's that the lists select, and that is left out only for the name of its schema. */
export function leftOutAsSystemTable(rules: TableFilterRules, options: { readonly caseSensitive: boolean }): TableFilter["tableAllowed"] {
  const lists = createListFilter(rules, options);
  return (schema, table) => isSystemSchema(schema) && !sourcesOwnSchemas.has(schema) && lists.tableAllowed(schema, table);
}

/** What the lists alone say, also of system schemas. */
function createListFilter(rules: TableFilterRules, options: { readonly caseSensitive: boolean }): TableFilter {
  const compile = (text: string) => compilePattern(text, options.caseSensitive);
  const compileTables = (patterns: readonly TablePattern[]) =>
    patterns.map(({ schema, table }) => ({ schema: compile(schema), table: table === "" ? null : compile(table) }));
  const doDbs = rules.doDbs.map(compile);
  const ignoreDbs = rules.ignoreDbs.map(compile);
  const doTables = compileTables(rules.doTables);
  const ignoreTables = compileTables(rules.ignoreTables);
  const ignoredWhole = ignoreTables.filter(({ table }) => table === null || table.text === "*");
  const any = (patterns: readonly NamePattern[], name: string) => patterns.some((pattern) => pattern.matches(name));
  const anyTable = (patterns: ReturnType<typeof compileTables>, schema: string, table: string) =>
    patterns.some((pattern) => pattern.schema.matches(schema) && (pattern.table === null || pattern.table.matches(table)));

  const schemaAllowed = (schema: string) => {
    const isOfSchema = (pattern: { readonly schema: NamePattern }) => pattern.schema.matches(schema);
    if (doTables.length > 0 ? !doTables.some(isOfSchema) : ignoredWhole.some(isOfSchema)) return false;
    return doDbs.length > 0 ? any(doDbs, schema) : !any(ignoreDbs, schema);
  };
  const tableAllowed = (schema: string, table: string) => {
    if (!schemaAllowed(schema)) return false;
    return doTables.length > 0 ? anyTable(doTables, schema, table) : !anyTable(ignoreTables, schema, table);
  };
  return { schemaAllowed, tableAllowed };
}

const memoMax = 100_000;

function memoize<T>(compute: (name: string) => T): (name: string) => T {
  const known = new Map<string, T>();
  return (name) => {
    let value = known.get(name);
    if (value === undefined) {
      value = compute(name);
      if (known.size >= memoMax) known.clear();
      known.set(name, value);
    }
    return value;
  };
}

/** Caches decisions for the hot path. */
export function memoizePair<T>(compute: (schema: string, table: string) => T): (schema: string, table: string) => T {
  const bySchema = memoize((schema) => memoize((table: string) => compute(schema, table)));
  return (schema, table) => bySchema(schema)(table);
}
