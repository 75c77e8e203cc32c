/** Inputs of the prechecks: the task's tables on each source, their definitions, and privileges. */

import { isDeepStrictEqual } from "node:util";
import { causeText, isCodedError, type World } from "@skein/base";
import {
  anyCase,
  type Connection,
  MysqlConnectionError,
  MysqlServerError,
  openConnection,
  parseCreateTable,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import type { DbConfig, SubtaskConfig, TableFilterRules } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { compilePattern, isPlainName } from "../filter/core/name-pattern.ts";
import { createOnlineTables } from "../filter/core/online-ddl.ts";
import { createTableFilter, isSystemSchema, leftOutAsSystemTable } from "../filter/core/table-filter.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { mayRead } from "../live/servers.ts";
import { tableText } from "../target/core/shown-table.ts";
import { showCreateTable } from "../target/show-create.ts";
import { type Grants, parseGrants } from "./core/grants.ts";
import { type CheckProblem, missedTables, warn } from "./core/report.ts";
import { unmigratedStorage } from "./core/storage-risks.ts";
import { refuseOldSource } from "./core/tested-versions.ts";

const structuresAtOnce = 32;
const tableNamesSql =
  "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY TABLE_SCHEMA, TABLE_NAME";

export interface Source {
  readonly subtask: SubtaskConfig;
  readonly connection: Connection;
  readonly tables: readonly SourceTable[];
  /** All that the account can see, also those outside the task. */
  readonly schemas: readonly string[];
  /** Shadow tables of an online DDL in progress. */
  readonly shadowTables: readonly { readonly schema: string; readonly table: string; readonly realTable: string }[];
  /** A user's databases that the task would select if they were not named like system databases, such as `Sys`. */
  readonly likeSystemSchemas: readonly string[];
  readonly grants: Grants;
}

export interface SourceTable {
  readonly schema: string;
  readonly table: string;
  /** Null when its structure cannot be read; `problem` says why. */
  readonly definition: TableDefinition | null;
  readonly problem: string;
  readonly isView?: boolean;
  /** See `unmigratedStorage`. */
  readonly storageNotes?: readonly string[];
}

export async function open(world: World, config: DbConfig, scope: "upstream" | "downstream", signal: AbortSignal): Promise<Connection> {
  try {
    // Structures are printed, and read, without modes.
    return await openConnection(world, endpointOf(config), { mode: "text", signal, session: { sql_mode: "" } });
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof MysqlServerError || error instanceof MysqlConnectionError)
      throw dmErrors.databaseDriver([], error).with({ scope });
    throw error;
  }
}

export async function readSource(subtask: SubtaskConfig, connection: Connection, signal: AbortSignal): Promise<Source> {
  refuseOldSource(connection);
  const { filter } = selectionOf(subtask);
  const online = subtask.onlineDdl ? createOnlineTables(subtask.shadowTableRules, subtask.trashTableRules) : null;
  const { rows } = await connection.query(tableNamesSql, signal);
  const shadowTables: Source["shadowTables"][number][] = [];
  const names: { readonly schema: string; readonly table: string }[] = [];
  for (const [schema, table] of rows as [string, string][]) {
    const { kind, realTable } = online?.classify(table) ?? { kind: "real", realTable: table };
    // Without the real table, no tool is at work and the name is the user's own.
    const isShadow = kind === "shadow" && rows.some(([of, name]) => of === schema && name === realTable);
    if (!filter.tableAllowed(schema, isShadow ? realTable : table)) continue;
    if (isShadow) shadowTables.push({ schema, table, realTable });
    else names.push({ schema, table });
  }
  if (!subtask.caseSensitive) {
    const seen = new Map<string, string>();
    for (const { schema, table } of names) {
      const key = anyCase(`${schema}\0${table}`);
      const other = seen.get(key);
      if (other !== undefined) throw dmErrors.sameTableNames([[other, quoteTable(schema, table)]]);
      seen.set(key, quoteTable(schema, table));
    }
  }
  const isLeftOut = leftOutAsSystemTable(subtask.blockAllowList, subtask);
  const leftOut = (connection.isTiDB ? [] : (rows as [string, string][])).filter(([schema, table]) => isLeftOut(schema, table));
  const likeSystemSchemas = [...new Set(leftOut.map(([schema]) => schema))];
  const tables = await withoutDropped(await readTables(connection, names, signal), connection, signal);
  const listed = await connection.query("SELECT SCHEMA_NAME FROM information_schema.SCHEMATA ORDER BY 1", signal);
  const schemas = listed.rows.map(([schema]) => schema ?? "");
  return { subtask, connection, tables, schemas, shadowTables, likeSystemSchemas, grants: await readGrants(connection, signal) };
}

/** Applications drop tables during the checks. Only one that is still listed and cannot be read is a problem. */
async function withoutDropped(tables: SourceTable[], connection: Connection, signal: AbortSignal): Promise<SourceTable[]> {
  if (tables.every(({ definition }) => definition !== null)) return tables;
  const { rows } = await connection.query(tableNamesSql, signal);
  const listed = new Set(rows.map(([schema, table]) => quoteTable(schema ?? "", table ?? "")));
  return tables.filter(({ schema, table, definition }) => definition !== null || listed.has(quoteTable(schema, table)));
}

/** The entries of lists, the routes and the filters that select nothing that the account can see. `sources` are all of the task. */
export async function unmatchedEntries(source: Source, sources: readonly Source[], signal: AbortSignal): Promise<CheckProblem[]> {
  const { subtask, connection, tables, schemas: present } = source;
  const advised = (text: string) => `${text} at ${subtask.from.host}:${subtask.from.port}; check its spelling and the account's privileges`;
  // Shards share one list, of which each has a part.
  const sharing =
    tables.length === 0 ? [source] : sources.filter((each) => isDeepStrictEqual(each.subtask.blockAllowList, subtask.blockAllowList));
  const nowhere = unmatchedDoEntries(
    subtask,
    sharing.flatMap((each) => each.schemas),
    sharing.flatMap((each) => each.tables),
  );
  const { filter } = selectionOf(subtask);
  const { ignoreDbs, ignoreTables } = subtask.blockAllowList;
  // A wildcard that excludes may be meant for names to come.
  const ignored = [
    ...ignoreDbs.map((schema) => ({ key: "ignore-dbs", schema, table: "" })),
    ...ignoreTables.map((entry) => ({ key: "ignore-tables", ...entry })),
  ].filter(({ schema, table }) => !/[*?[~]/.test(schema + table));
  const rules = [
    ...ignored,
    ...subtask.routes.map((rule) => ({ key: "routes", schema: rule.schemaPattern, table: rule.tablePattern })),
    ...subtask.filters.map((rule) => ({ key: "filters", schema: rule.schemaPattern || "*", table: rule.tablePattern })),
  ];
  const all = rules.every(({ table }) => table === "")
    ? []
    : (await connection.query("SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES", signal)).rows;
  return [
    // A load takes its tables from the dump, and checks the list against that.
    ...unmatchedDoEntries(subtask, present, tables).flatMap(({ text, name }) =>
      subtask.mode !== "load" && nowhere.some((entry) => entry.text === text)
        ? missedTables(`${name}: ${advised(text)}`)
        : warn(advised(text)),
    ),
    ...rules.flatMap(({ key, schema, table }) => {
      const [schemas, names] = [compilePattern(schema, subtask.caseSensitive), compilePattern(table, subtask.caseSensitive)];
      if (!present.some((name) => schemas.matches(name))) return warn(advised(`${key}: "${schema}" matches no database`));
      // Rules name the source's tables, and a server may also have a database with the name that they get in the target.
      if (key === "filters" && !present.some((name) => schemas.matches(name) && filter.schemaAllowed(name)))
        return warn(advised(`${key}: "${schema}" matches no database that the task migrates`));
      const isMatched = table === "" || table === "*" || all.some(([of, name]) => schemas.matches(of ?? "") && names.matches(name ?? ""));
      return isMatched ? [] : warn(advised(`${key}: "${schema}.${table}" matches no table`));
    }),
  ];
}

/** The same for `do-dbs` and `do-tables` among these schemas and tables. `name` is the entry, quoted. */
export function unmatchedDoEntries(
  subtask: SubtaskConfig,
  schemas: readonly string[],
  tables: readonly Pick<SourceTable, "schema" | "table">[],
): { readonly text: string; readonly name: string }[] {
  const { doDbs, doTables } = subtask.blockAllowList;
  return [
    ...doDbs.flatMap((pattern) => {
      const filter = filterOf({ doDbs: [pattern] }, subtask);
      return schemas.some((schema) => filter.schemaAllowed(schema))
        ? []
        : { text: `do-dbs: "${pattern}" matches no database`, name: `${quoteIdentifier(pattern)}.*` };
    }),
    ...doTables.flatMap((pattern) => {
      const filter = filterOf({ doTables: [pattern] }, subtask);
      const isMatched = tables.some(({ schema, table }) => filter.tableAllowed(schema, table));
      const text = `do-tables: "${pattern.schema}.${pattern.table}" matches no table in the allowed databases`;
      return isMatched ? [] : { text, name: quoteTable(pattern.schema, pattern.table) };
    }),
  ];
}

/** The task's schemas that the account may not read as a whole, so that the server may hide tables of them. */
export async function unreadableSchemas({ subtask, connection, schemas, grants }: Source, signal: AbortSignal): Promise<string[]> {
  const { filter } = selectionOf(subtask);
  if (grants.has("SELECT")) return grants.schemasWithout("SELECT").filter((schema) => filter.schemaAllowed(schema));
  const unreadable: string[] = [];
  // Only the server knows which of several matching grants it uses.
  for (const schema of schemas)
    if (filter.schemaAllowed(schema) && !(await mayRead(connection, quoteTable(schema, "skein_privilege_check"), signal)))
      unreadable.push(schema);
  return unreadable;
}

/** An ignore list counts only without the do list of its kind. Names the first table that is migrated in spite of it. */
export function overruledEntries({ subtask, tables }: Source): string[] {
  const { ignoreDbs, ignoreTables } = subtask.blockAllowList;
  // An entry stands for the tables to come, since a wildcard matches itself.
  const toCome = routedTables({ subtask, tables: [...ignoreDbs.map((schema) => ({ schema, table: "*" })), ...ignoreTables] });
  return Object.entries({ dbs: { ignoreDbs }, tables: { ignoreTables } }).flatMap(([kind, list]) => {
    const filter = filterOf(list, subtask);
    const kept = [...tables, ...toCome].find(({ schema, table }) => !filter.tableAllowed(schema, table));
    return kept === undefined
      ? []
      : `ignore-${kind} has no effect beside do-${kind}, so ${quoteTable(kept.schema, kept.table)} is migrated; narrow do-${kind}`;
  });
}

/** A table has to be in both lists. Names the databases of which that leaves nothing. */
export function emptiedSchemas({ subtask }: Source): CheckProblem[] {
  const { doDbs, doTables } = subtask.blockAllowList;
  const filter = filterOf({ doTables }, subtask);
  return doDbs
    .filter((schema) => isPlainName(schema) && !isSystemSchema(schema) && !filter.schemaAllowed(schema))
    .flatMap((schema) =>
      missedTables(`${quoteIdentifier(schema)}.*: do-dbs: "${schema}" has no entry in do-tables, so none of its tables is migrated`),
    );
}

const filterOf = (entry: Partial<TableFilterRules>, subtask: SubtaskConfig) =>
  createTableFilter({ doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [], ...entry }, subtask);

/** With limited concurrency. */
export async function readTables(
  connection: Connection,
  names: readonly { readonly schema: string; readonly table: string }[],
  signal: AbortSignal,
): Promise<SourceTable[]> {
  const tables: SourceTable[] = [];
  for (let at = 0; at < names.length; at += structuresAtOnce) {
    const part = names.slice(at, at + structuresAtOnce);
    tables.push(...(await Promise.all(part.map(({ schema, table }) => readTable(connection, schema, table, signal)))));
  }
  return tables;
}

async function readTable(connection: Connection, schema: string, table: string, signal: AbortSignal): Promise<SourceTable> {
  try {
    const text = tableText(await showCreateTable(connection, quoteTable(schema, table), signal));
    if (text === null) return { schema, table, definition: null, problem: "it is a view", isView: true };
    const definition = parseCreateTable(text, { schema, flavor: connection.flavor });
    return { schema, table, definition, problem: "", storageNotes: unmigratedStorage(text) };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof MysqlServerError || isCodedError(error)) return { schema, table, definition: null, problem: causeText(error) };
    throw error;
  }
}

/** Includes the privileges of the session's roles. */
export async function readGrants(connection: Connection, signal: AbortSignal): Promise<Grants> {
  let statement = "SHOW GRANTS";
  if (connection.flavor === "mysql" && !connection.isTiDB && !connection.serverVersion.startsWith("5.")) {
    const role = (await connection.query("SELECT CURRENT_ROLE()", signal)).rows[0]?.[0] ?? "NONE";
    if (role !== "NONE") statement = `SHOW GRANTS FOR CURRENT_USER() USING ${role}`;
  }
  const { rows } = await connection.query(statement, signal);
  return parseGrants(rows.map(([line]) => line ?? ""));
}

export async function variable(connection: Connection, name: string, signal: AbortSignal): Promise<string> {
  return (await connection.query(`SHOW GLOBAL VARIABLES LIKE '${name}'`, signal)).rows[0]?.[1] ?? "";
}
