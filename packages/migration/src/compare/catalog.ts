/** Pairs the sources' current tables with the target's, and plans each comparison. */
import { ddlErrors, ignoresForeignKeys, parseCreateTable, quoteTable } from "@skein/mysql";
import { tableKind } from "../copy/core/row-rules.ts";
import { isSystemSchema } from "../filter/core/table-filter.ts";
import { hasJsonTable } from "../sync/ddl/server-defaults.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";
import { shownTable, tableText } from "../target/core/shown-table.ts";
import { showCreateTable } from "../target/show-create.ts";
import { isDenied, isStructureChange, isUnreadableTable } from "../target/target-errors.ts";
import { type ComparedTable, nameOf, planComparison, type TableFacts } from "./core/compared-table.ts";
import type { Scope } from "./core/scope.ts";
import type { Server, Servers } from "./servers.ts";

export interface TablePlace {
  readonly server: number;
  readonly schema: string;
  readonly name: string;
}

/** A table whose changes cascade into a compared one without being logged there. */
export interface Ancestor extends TablePlace {
  readonly action: "update" | "delete";
}

export interface Pairing {
  /** The target table's quoted name. */
  readonly id: string;
  readonly sources: readonly TablePlace[];
  readonly target: TablePlace;
  /** Null if its rows cannot be compared; `reason` says why. */
  readonly table: ComparedTable | null;
  readonly reason: string;
  /** The task does not try to make it equal. */
  readonly isSkipped: boolean;
  readonly ancestors: readonly Ancestor[];
}

export interface CatalogOptions {
  readonly servers: Servers;
  /** One per source. */
  readonly scopes: readonly Scope[];
  readonly keysOnly: boolean;
}

/** Plans in `known` are reused if they have the same source tables. */
export async function readCatalog(options: CatalogOptions, known: ReadonlyMap<string, Pairing>, signal: AbortSignal): Promise<Pairing[]> {
  const routed: { readonly source: TablePlace; readonly target: TablePlace }[] = [];
  for (const [server, scope] of options.scopes.entries()) {
    for (const source of await listTables(options.servers.at(server), signal)) {
      if (!scope.includes(source.schema, source.name)) continue;
      const { schema, table } = scope.route(source.schema, source.name);
      routed.push({ source, target: { server: options.servers.target.index, schema, name: table } });
    }
  }
  const pairings: Pairing[] = [];
  for (const [id, group] of Map.groupBy(routed, ({ target }) => nameOf(target))) {
    const sources = group.map(({ source }) => source);
    const old = known.get(id);
    const isSame = old !== undefined && JSON.stringify(old.sources) === JSON.stringify(sources);
    pairings.push(isSame ? old : await pair(options, sources, group[0]?.target as TablePlace, signal));
  }
  return pairings;
}

export async function listTables({ pool, index }: Server, signal: AbortSignal, { withViews = false } = {}): Promise<TablePlace[]> {
  const condition = withViews ? "" : " WHERE TABLE_TYPE <> 'VIEW'";
  const { rows } = await pool.query(`SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES${condition}`, signal);
  return rows
    .map(([schema, name]) => ({ server: index, schema: textOf(schema ?? ""), name: textOf(name ?? "") }))
    .filter(({ schema }) => !isSystemSchema(schema))
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
}

/** A table that cannot be read must not keep the others from being compared. */
async function pair(options: CatalogOptions, sources: readonly TablePlace[], target: TablePlace, signal: AbortSignal): Promise<Pairing> {
  const unplanned = { id: nameOf(target), sources, target, table: null, reason: "", isSkipped: false, ancestors: [] };
  try {
    return await plan(options, unplanned, signal);
  } catch (error) {
    if (!(isUnreadableTable(error) || isDenied(error) || ddlErrors.parse.is(error) || ddlErrors.track.is(error))) throw error;
    return { ...unplanned, reason: `it cannot be read: ${(error as Error).message}` };
  }
}

async function plan({ servers, scopes, keysOnly }: CatalogOptions, unplanned: Pairing, signal: AbortSignal): Promise<Pairing> {
  const { sources, target } = unplanned;
  const skipped = (reason: string) => ({ ...unplanned, reason, isSkipped: true });
  const there = await readTable(servers, target, signal);
  const facts: TableFacts[] = [];
  for (const source of sources) {
    const scope = scopes[source.server] as Scope;
    const isFiltered = there !== null && tableKind(there.definition) === "sequence" ? scope.isSequenceFiltered : scope.isFiltered;
    if (isFiltered(source.schema, source.name)) return skipped("the task filters its rows");
    if (there === null && scope.isToolName(source.name)) return skipped("it belongs to an online schema change");
    const own = await readTable(servers, source, signal);
    if (own === null) return { ...unplanned, reason: `the source no longer has ${nameOf(source)}` };
    if (there === null && tableKind(own.definition) === "sequence") return skipped("the target does not have this sequence");
    facts.push({ ...own, extracted: scope.route(source.schema, source.name).extracted });
  }
  if (there === null) return { ...unplanned, reason: "the target does not have this table" };
  const table = planComparison(facts, there, keysOnly);
  if (typeof table === "string") return { ...unplanned, reason: table };
  const ancestors = await readAncestors(servers, [...facts, there], signal);
  const filtered = ancestors.find(({ server, schema, name, action }) => scopes[server]?.omits(schema, name, action));
  if (filtered !== undefined) return skipped(`the task filters ${filtered.action}s of ${nameOf(filtered)}, which cascade into it`);
  return { ...unplanned, table, ancestors };
}

/** Follows definitions, because information_schema hides foreign keys from accounts that may only read. */
async function readAncestors(servers: Servers, tables: readonly TableFacts[], signal: AbortSignal): Promise<Ancestor[]> {
  const ancestors = new Map<string, Ancestor>();
  const queue = [...tables];
  for (const { server, definition } of queue) {
    for (const key of ignoresForeignKeys(definition) ? [] : definition.foreignKeys) {
      for (const action of ["update", "delete"] as const) {
        const ancestor = { server, schema: key.referencedSchema ?? definition.schema, name: key.referencedTable, action };
        const id = JSON.stringify(ancestor);
        if (ancestors.has(id) || !/^(?:CASCADE|SET)/i.test((action === "update" ? key.onUpdate : key.onDelete) ?? "")) continue;
        ancestors.set(id, ancestor);
        const parent = await readTable(servers, ancestor, signal);
        if (parent !== null) queue.push(parent);
      }
    }
  }
  return [...ancestors.values()];
}

export async function readTable(servers: Servers, { server, schema, name }: TablePlace, signal: AbortSignal): Promise<TableFacts | null> {
  using lease = await servers.at(server).pool.acquire(signal);
  const { connection } = lease;
  try {
    const shown = tableText(await showCreateTable(connection, bytesOf(quoteTable(schema, name)), signal));
    if (shown === null) return null;
    const definition = parseCreateTable(shownTable(shown), { flavor: connection.flavor, schema });
    return { server, serverVersion: connection.serverVersion, definition, extracted: [], hasJsonTypes: hasJsonTable(connection) };
  } catch (error) {
    if (isStructureChange(error)) return null;
    throw error;
  }
}
