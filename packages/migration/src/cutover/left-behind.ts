/** Finds the views, triggers, routines and events, which a task does not migrate, and the tables that it leaves out. */

import type { CodedError } from "@skein/base";
import { anyCase, quoteIdentifier } from "@skein/mysql";
import { listTables, type Pairing, type TablePlace } from "../compare/catalog.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import type { Server, Servers } from "../compare/servers.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import type { PlaceName } from "../sync/ddl/core/written-statement.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { keysFromOutside, readForeignKeys } from "../target/foreign-keys.ts";
import { hiddenKinds } from "./core/privileges.ts";
import type { OldAccount } from "./old-accounts.ts";

const kinds = [
  ["view", "SELECT TABLE_SCHEMA, TABLE_NAME, '', TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'VIEW'"],
  ["trigger", "SELECT TRIGGER_SCHEMA, TRIGGER_NAME, '', EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS"],
  ["routine", "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_TYPE FROM information_schema.ROUTINES"],
  ["event", "SELECT EVENT_SCHEMA, EVENT_NAME FROM information_schema.EVENTS"],
] as const;

interface Named extends PlaceName {
  /** Empty unless it is a routine. */
  readonly type: string;
  /** The name by which the block-allow list selects a view or a trigger. Empty for the others, which go with their database. */
  readonly table: string;
}

const shownMax = 10;
const shown = (names: readonly string[]) => names.slice(0, shownMax).join(", ") + (names.length > shownMax ? ", …" : "");

/** One finding for each that the new side lacks. */
export async function missingObjects(servers: Servers, subtasks: readonly SubtaskConfig[], signal: AbortSignal): Promise<CodedError[]> {
  // The new side may list its names in lower case. A function and a procedure may share a name.
  const fold = (named: Named) => `${named.type} ${anyCase(nameOf(named))}`;
  const missing = new Set<string>();
  for (const [kind, sql] of kinds) {
    const there = new Set((await listNames(servers.target, sql, signal)).map(fold));
    for (const [at, subtask] of subtasks.entries()) {
      const { filter, router } = selectionOf(subtask);
      for (const { schema, name, type, table } of await listNames(servers.at(at), sql, signal)) {
        const isWanted = table === "" ? filter.schemaAllowed(schema) : filter.tableAllowed(schema, table);
        if (isWanted && !router.schemasOf(schema).some((to) => there.has(fold({ schema: to, name, type, table }))))
          missing.add(`lacks the ${kind} ${nameOf({ schema, name })}`);
      }
    }
  }
  return [...missing].map((problem) => dmErrors.objectMissing([problem]));
}

export function hiddenObjects(account: OldAccount): CodedError[] {
  const workaround = "Please grant it TRIGGER, EVENT and EXECUTE on that database, or check them yourself.";
  return account.schemas.flatMap((schema) => {
    const hidden = hiddenKinds(account, [schema]).join(", ");
    const problem = `may lack ${hidden} of ${quoteIdentifier(schema)}.*, which the account of source ${account.sourceId} cannot see`;
    return hidden === "" ? [] : dmErrors.objectMissing([problem]).with({ workaround });
  });
}

/** A list for a message; empty if there are none. These are next to the compared tables, and the task's own list leaves them out. */
export async function unselectedTables(
  servers: Servers,
  subtasks: readonly SubtaskConfig[],
  pairings: readonly Pairing[],
  signal: AbortSignal,
): Promise<string> {
  const tables = pairings.flatMap(({ sources }) => sources);
  const others: string[] = [];
  for (const [at, subtask] of subtasks.entries()) others.push(...(await tablesLeftOut(tables, subtask, servers.at(at), signal)));
  return shown(others);
}

/** A list for a message; empty if there are none. */
export async function enabledEvents(server: Server, pairings: readonly Pairing[], signal: AbortSignal): Promise<string> {
  const sql = "SELECT EVENT_SCHEMA, EVENT_NAME FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'";
  const schemas = new Set(pairings.flatMap(({ sources }) => sources.map(({ schema }) => schema)));
  return shown((await listNames(server, sql, signal)).flatMap(({ schema, name }) => (schemas.has(schema) ? name : [])).toSorted());
}

/** The same for tables that are not migrated, but have a foreign key to one that is. */
export async function outsideChildren({ pool }: Server, pairings: readonly Pairing[], signal: AbortSignal): Promise<string> {
  const migrated = new Set(pairings.flatMap(({ sources }) => sources.map(nameOf)));
  const keys = await readForeignKeys(pool, (schema, name) => nameOf({ schema, name }), signal);
  const children = keysFromOutside(keys, (table) => migrated.has(table)).map(({ child }) => child);
  return shown([...new Set(children)].toSorted());
}

async function listNames({ pool }: Server, sql: string, signal: AbortSignal): Promise<Named[]> {
  const { rows } = await pool.query(sql, signal);
  return rows.map(([schema, name, type, table]) => ({
    schema: textOf(schema ?? ""),
    name: textOf(name ?? ""),
    type: type ?? "",
    table: textOf(table ?? ""),
  }));
}

/** Those next to the compared `tables`. The filter decides, since a table may have been created since they were listed. */
async function tablesLeftOut(
  tables: readonly TablePlace[],
  subtask: SubtaskConfig,
  source: Server,
  signal: AbortSignal,
): Promise<string[]> {
  const schemas = new Set(tables.flatMap(({ server, schema }) => (server === source.index ? schema : [])));
  const { filter } = selectionOf(subtask);
  return (await listTables(source, signal))
    .filter(({ schema, name }) => schemas.has(schema) && !filter.tableAllowed(schema, name))
    .map(nameOf);
}
