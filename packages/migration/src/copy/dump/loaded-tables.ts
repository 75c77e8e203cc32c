/** Creates the schemas and tables of a dump in the target. */

import type { Logger } from "@skein/base";
import {
  defaultCollation,
  parseCreateTable,
  parseStatements,
  quoteTable,
  type ServerFlavor,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { unmatchedDoEntries } from "../../check/source-facts.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import type { Route, Router } from "../../filter/core/router.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import { shownTable } from "../../target/core/shown-table.ts";
import type { Target } from "../../target/target.ts";
import { floatDefaultsIn } from "../core/create-text.ts";
import { orderOfKinds, tableKind, takesSequences } from "../core/row-rules.ts";
import type { SourceSchema } from "../source/source.ts";
import { createSchema, prepareTargetTable, type TargetTablePlace } from "../tables/structures.ts";
import { dumpFileName } from "./core/dump-files.ts";
import { SqlSplitter, subjectOf, withoutLeadingComments } from "./core/split-sql.ts";
import { type DumpContents, statementBytesMax } from "./dump-contents.ts";
import { type DumpFolder, readWhole } from "./dump-folder.ts";

const schemaBytesMax = 64 * 1024 * 1024;

export interface LoadedTable {
  readonly schema: string;
  readonly table: string;
  readonly route: Route;
  readonly create: string;
  readonly definition: TableDefinition;
  readonly place: TargetTablePlace;
  /** In its CREATE TABLE, as a ByteString. It differs from `table` if the files were renamed. */
  readonly writtenName: string | null;
}

export interface LoadedStructures {
  readonly tables: ReadonlyMap<string, LoadedTable>;
  /** Those whose defaults the dump gives. */
  readonly schemas: ReadonlyMap<string, SourceSchema>;
}

interface DumpedTable {
  readonly schema: string;
  readonly table: string;
  readonly create: string;
  readonly definition: TableDefinition;
}

interface Load {
  readonly config: SubtaskConfig;
  readonly folder: DumpFolder;
  readonly files: DumpContents["files"];
  readonly target: Target;
  readonly flavor: ServerFlavor;
  readonly log: Logger;
  readonly warnOfFile: (file: string, reason: string) => Promise<void>;
  /** Gets each sequence that the target cannot hold, by its quoted name. */
  readonly omit: (sequence: string) => void;
}

export async function prepareLoadedTables(load: Load, signal: AbortSignal): Promise<LoadedStructures> {
  const { config, target, flavor, log } = load;
  const { filter, router } = selectionOf(config);
  const defaults = await prepareSchemas(load, filter, router, signal);
  const found = await readDefinitions(load, filter);
  const order = ({ definition }: { readonly definition: TableDefinition }) => orderOfKinds[tableKind(definition)];
  const tables = new Map<string, LoadedTable>();
  for (const source of found.toSorted((a, b) => order(a) - order(b))) {
    const { schema, table, create, definition } = source;
    if (tableKind(definition) === "sequence" && !takesSequences(target)) {
      load.omit(quoteTable(schema, table));
      continue;
    }
    const route = router.route(schema, table);
    const isCreated = await createSchema(target, route.schema, defaults.get(schema) ?? null, flavor, signal);
    if (isCreated && !load.files.values().some((file) => file.kind === "schema" && file.schema === schema))
      await load.warnOfFile(dumpFileName({ kind: "schema", schema }), "is missing, so the database has the target's default collation");
    const exactDefaults = async () => floatDefaultsIn(create);
    const place = await prepareTargetTable(target, source, route, signal, { flavor, router, log, exactDefaults });
    const writtenName = subjectOf(bytesOf(create));
    tables.set(`${schema}\0${table}`, { schema, table, route, create, definition, place, writtenName });
  }
  return { tables, schemas: defaults };
}

const tableFiles = (files: Load["files"]) => [...files.values()].flatMap((file) => (file.kind === "table" ? [file] : []));

/** Creates the empty ones, and returns the defaults of all. */
async function prepareSchemas(
  { folder, files, target, flavor }: Load,
  filter: TableFilter,
  router: Router,
  signal: AbortSignal,
): Promise<Map<string, SourceSchema>> {
  const filled = new Set(tableFiles(files).map(({ schema }) => schema));
  const defaults = new Map<string, SourceSchema>();
  for (const [name, file] of files) {
    if (file.kind !== "schema") continue;
    const bytes = await readWhole(folder, name, schemaBytesMax);
    // The name and a comment may have any words.
    const text = Buffer.from(bytes)
      .toString("utf8")
      .replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'|"[^"]*"/g, "''");
    const charset = /\bCHARACTER SET\b\s*=?\s*(\w+)/i.exec(text)?.[1];
    const collation = /\bCOLLATE\b\s*=?\s*(\w+)/i.exec(text)?.[1];
    // Without a collation, the statement would get the target's default.
    const create = collation === undefined ? "" : textOf(statementsOf(bytes).find((sql) => sql.startsWith("CREATE DATABASE `")) ?? "");
    if (charset !== undefined)
      defaults.set(file.schema, { charset, collation: collation ?? defaultCollation(charset.toLowerCase(), flavor), create });
    // A schema with tables is created along with them, wherever they are routed.
    if (!filled.has(file.schema) && filter.schemaAllowed(file.schema))
      await createSchema(target, router.routeSchema(file.schema), defaults.get(file.schema) ?? null, flavor, signal);
  }
  return defaults;
}

async function readDefinitions({ config, folder, files, target, flavor, warnOfFile }: Load, filter: TableFilter): Promise<DumpedTable[]> {
  const defined = new Set(tableFiles(files).map(({ schema, table }) => `${schema}\0${table}`));
  const found: DumpedTable[] = [];
  for (const [name, file] of files) {
    if ((file.kind !== "table" && file.kind !== "data") || !filter.tableAllowed(file.schema, file.table)) continue;
    if (file.kind === "data") {
      if (defined.has(`${file.schema}\0${file.table}`)) continue;
      throw dmErrors.loadRun([], new Error(`${name} has no -schema.sql file; dump the table again with its definition`));
    }
    const bytes = await readWhole(folder, name, schemaBytesMax);
    const statements = statementsOf(bytes);
    const create = statements.find((statement) => /^CREATE\s+TABLE/i.test(statement));
    if (create === undefined) throw dmErrors.loadRun([], new Error(`no CREATE TABLE is in ${name}`));
    if (
      statements.some((other) => other !== create && /^(?:CREATE\s+(?:TABLE|(?:\w+\s+)?INDEX)|ALTER\s+TABLE|INSERT|REPLACE)\b/i.test(other))
    )
      await warnOfFile(name, "has rows, schema changes or further tables, which were not loaded");
    const { schema, table } = file;
    const shown = shownTable(create);
    // MariaDB treats a reference system as a label. MySQL would enforce it and refuse rows.
    const text = target.flavor === "mariadb" ? shown : shown.replaceAll(/ \/\*M! REF_SYSTEM_ID=\d+ \*\//g, "");
    if (lacksCharset(text, flavor)) await warnOfFile(name, "names no character set, so the table's text may be misread");
    found.push({ schema, table, create: text, definition: parseCreateTable(text, { schema, flavor }) });
  }
  if (config.mode === "load" && found.length === 0 && defined.size > 0)
    throw dmErrors.loadRun([], new Error(`the task's block-allow-list has none of the tables in ${folder.path}`));
  const schemas = new Set(files.values().flatMap((file) => ("schema" in file ? [file.schema] : [])));
  // Replication warns of each table that the dump lacks.
  const unmatched = config.mode === "load" ? unmatchedDoEntries(config, [...schemas], found).map(({ text }) => text) : [];
  if (unmatched.length > 0) await warnOfFile("metadata", `belongs to a dump that lacks a part of the task: ${unmatched.join("; ")}`);
  return found;
}

/** Whether a column's text has no charset of its own or of its table, as a server prints it under NO_TABLE_OPTIONS. */
function lacksCharset(create: string, flavor: ServerFlavor): boolean {
  const [statement] = parseStatements(create, { flavor });
  if (statement?.kind !== "createTable" || statement.options.some(({ name }) => name === "CHARACTER SET" || name === "COLLATE"))
    return false;
  return statement.columns.some(
    ({ type }) => /^(?:text|members)$/.test(typeFacts[type.name].family) && (type.charset ?? type.collation) === undefined,
  );
}

function statementsOf(bytes: Uint8Array): string[] {
  const splitter = new SqlSplitter({ statementBytesMax });
  return [...splitter.feed(bytes), ...splitter.end()].map(({ statement }) => withoutLeadingComments(statement.toString("latin1")).trim());
}
