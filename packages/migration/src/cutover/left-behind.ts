/** Warns about views, triggers, routines and events, which a task does not migrate, and about tables that it leaves out. */

import { anyCase } from "@skein/mysql";
import { listTables, type Pairing, type TablePlace } from "../compare/catalog.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import type { Server, Servers } from "../compare/servers.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import type { PlaceName } from "../sync/ddl/core/written-statement.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { keysFromOutside, readForeignKeys } from "../target/foreign-keys.ts";
import { hiddenKinds } from "./core/privileges.ts";
import type { OldAccount } from "./old-accounts.ts";

const kinds = [
  ["views", "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'VIEW'"],
  ["triggers", "SELECT TRIGGER_SCHEMA, TRIGGER_NAME FROM information_schema.TRIGGERS"],
  ["routines", "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_TYPE FROM information_schema.ROUTINES"],
  ["events", "SELECT EVENT_SCHEMA, EVENT_NAME FROM information_schema.EVENTS"],
] as const;

interface Named extends PlaceName {
  /** Empty unless it is a routine. */
  readonly type: string;
}

const shownMax = 10;
const shown = (names: readonly string[]) => names.slice(0, shownMax).join(", ") + (names.length > shownMax ? ", …" : "");

export async function describeLeftBehind(
  servers: Servers,
  subtasks: readonly SubtaskConfig[],
  pairings: readonly Pairing[],
  accounts: readonly OldAccount[],
  signal: AbortSignal,
): Promise<string[]> {
  const tables = pairings.flatMap(({ sources }) => sources);
  // The new side may list its names in lower case. A function and a procedure may share a name.
  const fold = (named: Named) => `${named.type} ${anyCase(nameOf(named))}`;
  const lines: string[] = [];
  for (const [kind, sql] of kinds) {
    const there = new Set((await listNames(servers.target, sql, signal)).map(fold));
    const missing = new Set<string>();
    for (const [at, subtask] of subtasks.entries()) {
      const { filter, router } = selectionOf(subtask);
      for (const { schema, name, type } of await listNames(servers.at(at), sql, signal))
        if (filter.schemaAllowed(schema) && !router.schemasOf(schema).some((to) => there.has(fold({ schema: to, name, type }))))
          missing.add(nameOf({ schema, name }));
    }
    if (missing.size > 0) lines.push(`Warning: the new side lacks these ${kind}: ${shown([...missing].toSorted())}.`);
  }
  const others: string[] = [];
  for (const [at, subtask] of subtasks.entries()) others.push(...(await tablesLeftOut(tables, subtask, servers.at(at), signal)));
  if (others.length > 0) lines.push(`Warning: the task neither replicates nor compares these tables: ${shown(others)}.`);
  for (const account of accounts) {
    const hidden = hiddenKinds(account, account.schemas).join(", ");
    if (hidden !== "") lines.push(`Warning: the account of source ${account.sourceId} may not see all ${hidden}. Check them yourself.`);
  }
  return lines;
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
  return rows.map(([schema, name, type]) => ({ schema: textOf(schema ?? ""), name: textOf(name ?? ""), type: type ?? "" }));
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
