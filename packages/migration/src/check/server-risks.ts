/** What an application has in its source and will miss in the target, whichever table it uses. */
import type { CodedError } from "@skein/base";
import { type Connection, dialectOf, quoteTable, type TableDefinition } from "@skein/mysql";
import { hasRowsWithoutTransactions } from "../copy/core/row-rules.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { galeraNode } from "../galera.ts";
import { readServerDefaults, type ServerDefaults } from "../sync/ddl/server-defaults.ts";
import { collationRisks, collationsOf } from "./core/collation-risks.ts";
import { storageRisks, storageWarnings } from "./core/storage-risks.ts";
import { omittedObjects } from "./omitted-objects.ts";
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
  for (const { subtask, connection } of sources)
    risks.push(...(await omittedObjects(connection, selectionOf(subtask).filter, target, signal)));
  const local = target.isTiDB ? undefined : created.find(hasRowsWithoutTransactions);
  if (local !== undefined && (await galeraNode(target, signal)) !== null)
    risks.push(dmErrors.nodeLocalTables([quoteTable(local.schema, local.name)]));
  if (await logsStatements(target, sources, signal)) risks.push(dmErrors.targetLogsStatements([]));
  const collations = [...created.flatMap(collationsOf), ...schemas.map(({ collation }) => collation)];
  const dialect = dialectOf(target);
  const flavors = sources.map(({ connection }) => connection.flavor);
  risks.push(...collationRisks(collations, flavors, dialect, await knownCollations(target, signal)));
  const toCreate = new Set<TableDefinition | null>(created);
  const tables = sources.flatMap((source) => source.tables).filter(({ definition }) => toCreate.has(definition));
  risks.push(
    ...storageWarnings(tables.map(({ schema, table, storageNotes = [] }) => ({ name: quoteTable(schema, table), notes: storageNotes }))),
  );
  // Within a family, a table is created by its own text.
  return flavors.every((flavor) => flavor === dialect) ? risks : [...risks, ...storageRisks(created, dialect)];
}

/** The task writes in READ COMMITTED, which InnoDB can only log as rows. */
async function logsStatements(target: Connection, [first]: readonly Source[], signal: AbortSignal): Promise<boolean> {
  if (target.isTiDB || Object.keys(first?.subtask.to.session ?? {}).some((name) => /^(?:binlog_format|sql_log_bin)$/i.test(name)))
    return false;
  return (await target.query("SELECT 1 FROM DUAL WHERE @@log_bin AND @@binlog_format = 'STATEMENT'", signal)).rows.length > 0;
}
