/**
 * The last line of defence against a schema change that has another effect in the target. It trusts neither the translation nor the
 * tracker: once the last logged change of a table is replicated, both servers must show the same table.
 */
import { isCodedError } from "@skein/base";
import { MysqlServerError, parseCreateTable, type QueryEvent, quoteTable, statementTables, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { definitionDifferences } from "../target/core/definition-differences.ts";
import { fateOf } from "./core/table-fate.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions, DdlOutcome } from "./ddl-options.ts";

/** Logs 26107 for each table that the statement has left different from the source's. */
export async function warnOfDifferentDefinitions(
  options: DdlHandlerOptions,
  { changes, executed }: DdlOutcome,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (executed === 0) return;
  const { pending, log } = options;
  const changed = new Map(
    changes.flatMap((change) => ("table" in change ? [[quoteTable(change.table.schema, change.table.name), change.table] as const] : [])),
  );
  for (const [name, table] of changed) {
    const differences = await differencesOf(options, table, signal);
    if (differences.length === 0) continue;
    // Asked only now, because reading the binlog ahead is costly. A later statement will be followed by its own comparison.
    const later = await pending.after(event.end, signal);
    const isNamed = ({ schema, name: other }: { readonly schema?: string; readonly name: string }) =>
      schema === table.schema && other === table.name;
    if (fateOf(table, later) === null || later.flatMap(statementTables).some(isNamed)) continue;
    log.warn("a table differs in the target", { error: dmErrors.definitionDiffers([name, differences]) });
  }
}

async function differencesOf(options: DdlHandlerOptions, place: PlaceName, signal: AbortSignal): Promise<string[]> {
  const { router, tables, flavor, target } = options;
  const route = router.route(place.schema, place.name);
  const source = await sourceDefinition(options, place, signal);
  const there = source === null ? null : await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenUnreadable);
  if (source === null || there === null) return [];
  const columns = there.columns.filter(({ name }) => !route.extracted.some(({ column }) => column.toLowerCase() === name.toLowerCase()));
  return definitionDifferences(source, { ...there, columns }, { source: flavor, target: target.isTiDB ? "tidb" : target.flavor });
}

async function sourceDefinition(
  { source, flavor }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  signal: AbortSignal,
): Promise<TableDefinition | null> {
  const connection = await source();
  try {
    const { rows, columns } = await connection.query(`SHOW CREATE TABLE ${quoteTable(schema, name)}`, signal);
    return columns[0]?.name === "View" ? null : parseCreateTable(rows[0]?.[1] ?? "", { flavor, schema });
  } catch (error) {
    return nullWhenUnreadable(error);
  }
}

/** A table that is gone, or that its server cannot open, has nothing to compare. */
function nullWhenUnreadable(error: unknown): null {
  if (error instanceof MysqlServerError || (isCodedError(error) && error.cause instanceof MysqlServerError)) return null;
  throw error;
}
