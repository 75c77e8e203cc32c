/** What an application has in its source and will miss in the target, whichever table it uses. */
import type { CodedError } from "@skein/base";
import { type Connection, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { takesSequences } from "../copy/core/row-rules.ts";
import { listTables } from "../copy/source.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { readServerDefaults, type ServerDefaults } from "../sync/server-defaults.ts";
import { collationRisks, collationsOf } from "./core/collation-risks.ts";
import { storageRisks } from "./core/storage-risks.ts";
import { knownCollations, type RoutedSchema } from "./schema-defaults.ts";
import type { Source } from "./source-facts.ts";

interface Migrated {
  /** The tables that the target does not have yet. */
  readonly created: readonly TableDefinition[];
  readonly schemas: readonly RoutedSchema[];
  readonly targetDefaults: ServerDefaults;
}

export async function serverRisks(
  sources: readonly Source[],
  target: Connection,
  { created, schemas, targetDefaults }: Migrated,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const risks: CodedError[] = [];
  const ignoresCase = ({ lowerCaseTableNames }: ServerDefaults) => lowerCaseTableNames !== 0;
  for (const { subtask, connection } of ignoresCase(targetDefaults) ? [] : sources)
    if (ignoresCase(await readServerDefaults(connection, signal))) risks.push(dmErrors.caseSensitiveTarget([subtask.sourceId]));
  for (const source of takesSequences(target) ? [] : sources) risks.push(...(await omittedSequences(source, signal)));
  for (const source of target.flavor === "mariadb" ? [] : sources) risks.push(...(await omittedComments(source, signal)));
  const collations = [...created.flatMap(collationsOf), ...schemas.map(({ collation }) => collation)];
  const dialect = target.isTiDB ? "tidb" : target.flavor;
  risks.push(...collationRisks(collations, dialect, await knownCollations(target, signal)));
  // Within a family, a table is created by its own text.
  return sources.every(({ connection }) => connection.flavor === dialect) ? risks : [...risks, ...storageRisks(created, dialect)];
}

async function omittedSequences({ subtask, connection }: Source, signal: AbortSignal): Promise<CodedError[]> {
  const { filter } = selectionOf(subtask);
  return (connection.flavor === "mariadb" ? await listTables(connection, signal) : [])
    .filter(({ schema, table, kind }) => kind === "sequence" && filter.tableAllowed(schema, table))
    .map(({ schema, table }) => dmErrors.sequenceOmitted([quoteTable(schema, table)]));
}

async function omittedComments({ subtask, connection }: Source, signal: AbortSignal): Promise<CodedError[]> {
  const { filter } = selectionOf(subtask);
  // Only MariaDB 10.5 and later have the column.
  const { columns, rows } = await connection.query("SELECT * FROM information_schema.SCHEMATA", signal);
  const [name = -1, comment = -1] = ["SCHEMA_NAME", "SCHEMA_COMMENT"].map((wanted) => columns.findIndex((each) => each.name === wanted));
  return rows
    .filter((row) => (row[comment] ?? "") !== "" && filter.schemaAllowed(row[name] ?? ""))
    .map((row) => dmErrors.storageDiffers([quoteIdentifier(row[name] ?? ""), "the comment of the schema is left out"]));
}
