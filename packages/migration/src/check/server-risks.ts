/** What an application has in its source and will miss in the target, whichever table it uses. */
import type { CodedError } from "@skein/base";
import { type Connection, type DdlDialect, dialectOf, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { hasRowsWithoutTransactions, takesSequences } from "../copy/core/row-rules.ts";
import { listTables } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { galeraNode } from "../galera.ts";
import { commentVersion, readServerDefaults, type ServerDefaults } from "../sync/ddl/server-defaults.ts";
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
  const local = target.isTiDB ? undefined : created.find(hasRowsWithoutTransactions);
  if (local !== undefined && (await galeraNode(target, signal)) !== null)
    risks.push(dmErrors.nodeLocalTables([quoteTable(local.schema, local.name)]));
  if (await logsStatements(target, sources, signal)) risks.push(dmErrors.targetLogsStatements([]));
  const collations = [...created.flatMap(collationsOf), ...schemas.map(({ collation }) => collation)];
  const dialect = dialectOf(target);
  for (const source of sources) risks.push(...(await omittedOptions(source, dialect, signal)), ...(await readOnlySchemas(source, signal)));
  const flavors = sources.map(({ connection }) => connection.flavor);
  risks.push(...collationRisks(collations, flavors, dialect, await knownCollations(target, signal)));
  // Within a family, a table is created by its own text.
  return flavors.every((flavor) => flavor === dialect) ? risks : [...risks, ...storageRisks(created, dialect)];
}

/** The task writes in READ COMMITTED, which InnoDB can only log as rows. */
async function logsStatements(target: Connection, [first]: readonly Source[], signal: AbortSignal): Promise<boolean> {
  if (target.isTiDB || Object.keys(first?.subtask.to.session ?? {}).some((name) => /^(?:binlog_format|sql_log_bin)$/i.test(name)))
    return false;
  return (await target.query("SELECT 1 FROM DUAL WHERE @@log_bin AND @@binlog_format = 'STATEMENT'", signal)).rows.length > 0;
}

async function omittedSequences({ subtask, connection }: Source, signal: AbortSignal): Promise<CodedError[]> {
  const { filter } = selectionOf(subtask);
  return (connection.flavor === "mariadb" ? await listTables(connection, signal) : [])
    .filter(({ schema, table, kind }) => kind === "sequence" && filter.tableAllowed(schema, table))
    .map(({ schema, table }) => dmErrors.sequenceOmitted([quoteTable(schema, table)]));
}

/** Each family has one of these columns, and older versions have neither. */
const schemaOptions = [
  { column: "SCHEMA_COMMENT", isSet: /./s, option: "the comment" },
  { column: "DEFAULT_ENCRYPTION", isSet: /^YES$/, option: "ENCRYPTION='Y'" },
];

async function omittedOptions({ subtask, connection }: Source, dialect: DdlDialect, signal: AbortSignal): Promise<CodedError[]> {
  if (connection.flavor === dialect) return [];
  const { filter } = selectionOf(subtask);
  const schemas = await connection.queryObjects("SELECT * FROM information_schema.SCHEMATA", signal);
  return schemas.flatMap((schema) => {
    const name = schema["SCHEMA_NAME"] ?? "";
    return (filter.schemaAllowed(name) ? schemaOptions : [])
      .filter(({ column, isSet }) => isSet.test(schema[column] ?? ""))
      .map(({ option }) => dmErrors.storageDiffers([quoteIdentifier(name), `${option} of the schema is left out`]));
  });
}

/** The first release with `ALTER DATABASE … READ ONLY`. */
const readOnlySince = 80_022;

/** No target gets that option from the copy, which has to write there. */
async function readOnlySchemas({ subtask, connection }: Source, signal: AbortSignal): Promise<CodedError[]> {
  if (connection.flavor !== "mysql" || commentVersion(connection.serverVersion) < readOnlySince) return [];
  const { filter } = selectionOf(subtask);
  const sql = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA_EXTENSIONS WHERE OPTIONS LIKE '%READ ONLY=1%'";
  return (await connection.query(sql, signal)).rows
    .map(([name]) => name ?? "")
    .filter((name) => filter.schemaAllowed(name))
    .map((name) => dmErrors.storageDiffers([quoteIdentifier(name), "READ ONLY of the schema is left out, so set it when you switch over"]));
}
