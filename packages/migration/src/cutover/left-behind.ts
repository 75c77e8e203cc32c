/** Warns about views, triggers, routines and events, which a task does not migrate, and about tables that it leaves out. */

import { listTables, type Pairing, type TablePlace } from "../compare/catalog.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import type { Server, Servers } from "../compare/servers.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { keysFromOutside, readForeignKeys } from "../target/foreign-keys.ts";
import { hiddenKinds } from "./core/privileges.ts";
import type { OldAccount } from "./old-accounts.ts";

const kinds = [
  ["views", "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'VIEW'"],
  ["triggers", "SELECT TRIGGER_SCHEMA, TRIGGER_NAME FROM information_schema.TRIGGERS"],
  ["routines", "SELECT ROUTINE_SCHEMA, ROUTINE_NAME FROM information_schema.ROUTINES"],
  ["events", "SELECT EVENT_SCHEMA, EVENT_NAME FROM information_schema.EVENTS"],
] as const;

const shownMax = 10;
const shown = (names: readonly string[]) => names.slice(0, shownMax).join(", ") + (names.length > shownMax ? ", …" : "");

export async function describeLeftBehind(
  servers: Servers,
  pairings: readonly Pairing[],
  accounts: readonly OldAccount[],
  signal: AbortSignal,
): Promise<string[]> {
  const tables = pairings.flatMap(({ sources, target }) => [...sources, target]);
  const lines: string[] = [];
  for (const [kind, sql] of kinds) {
    const own = new Set((await Promise.all(servers.sources.map((source) => namesNextTo(tables, source, sql, signal)))).flat());
    const there = own.size === 0 ? [] : await namesNextTo(tables, servers.target, sql, signal);
    const missing = [...own].filter((name) => !there.includes(name)).toSorted();
    if (missing.length > 0) lines.push(`Warning: the new side lacks these ${kind}: ${shown(missing)}.`);
  }
  const others = (await Promise.all(servers.sources.map((source) => tablesNextTo(tables, source, signal)))).flat();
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
  const tables = pairings.flatMap(({ sources }) => sources);
  return shown((await namesNextTo(tables, server, sql, signal)).toSorted());
}

/** The same for tables that are not migrated, but have a foreign key to one that is. */
export async function outsideChildren({ pool }: Server, pairings: readonly Pairing[], signal: AbortSignal): Promise<string> {
  const migrated = new Set(pairings.flatMap(({ sources }) => sources.map(nameOf)));
  const keys = await readForeignKeys(pool, (schema, name) => nameOf({ schema, name }), signal);
  const children = keysFromOutside(keys, (table) => migrated.has(table)).map(({ child }) => child);
  return shown([...new Set(children)].toSorted());
}

async function namesNextTo(tables: readonly TablePlace[], { index, pool }: Server, sql: string, signal: AbortSignal): Promise<string[]> {
  const schemas = new Set(tables.filter(({ server }) => server === index).map(({ schema }) => schema));
  const { rows } = await pool.query(sql, signal);
  return rows.filter(([schema]) => schemas.has(textOf(schema ?? ""))).map(([, name]) => textOf(name ?? ""));
}

async function tablesNextTo(tables: readonly TablePlace[], source: Server, signal: AbortSignal): Promise<string[]> {
  const own = tables.filter(({ server }) => server === source.index);
  const [schemas, migrated] = [new Set(own.map(({ schema }) => schema)), new Set(own.map(nameOf))];
  return (await listTables(source, signal)).filter((table) => schemas.has(table.schema) && !migrated.has(nameOf(table))).map(nameOf);
}
