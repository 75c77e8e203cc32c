/** The text of a rebuilt statement in the target's dialect. */
import {
  type ColumnDefinition,
  type ColumnSpec,
  type DdlDialect,
  type DdlStatement,
  printStatement,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  statementSchema,
  statementTables,
  targetCreateTable,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { withExtractedColumns } from "../../../extracted/core/columns.ts";
import { tableWithReferences } from "../../../extracted/core/references.ts";
import { readExtractedReferences } from "../../../extracted/parents.ts";
import { withRoutedReferences } from "../../../filter/core/router.ts";
import { excerpt } from "../../core/excerpt.ts";
import { type DdlHandlerOptions } from "../ddl-options.ts";
import { commentVersion } from "../server-defaults.ts";

/**
 * Prints the statement for the target, spelling out defaults that may differ. A unique key with another collation treats other values
 * as equal, which would lose rows.
 */
export async function printRebuilt(
  options: DdlHandlerOptions & { readonly dialect: DdlDialect },
  statement: DdlStatement,
  routed: DdlStatement,
  event: QueryEvent,
  isSpelledOut: boolean,
  signal: AbortSignal,
): Promise<string> {
  const { dialect, tracker, router, log, flavor, spellOut, sourceVersion, target, definitions } = options;
  const note = (text: string, isStorage = false) => {
    log.warn("the statement differs in the target", { note: text, sql: excerpt(event.sql) });
    // No precheck has seen the statement, and the comparison of definitions expects the translation.
    if (isStorage) definitions.warn(text, () => dmErrors.storageDiffers([subjectOf(statement, event), text]));
  };
  const printing = { dialect, collations: target.collations, note };
  const isOtherServer = dialect !== flavor || sourceVersion !== commentVersion(target.serverVersion);
  if (spellOut || isSpelledOut || isOtherServer || event.explicitDefaultsForTimestamp === false) {
    const isPlain = statement.kind === "createTable" && routed.kind === "createTable" && statement.asSelect === undefined;
    if (isPlain || (isSpelledOut && statement.kind === "createTableLike" && routed.kind === "createTableLike")) {
      const tracked = tracker.table(statement.table.schema ?? event.schema, statement.table.name);
      if (tracked !== undefined) {
        const columns = tracked.columns.map((column, at) => withWrittenFloat(column, isPlain ? statement.columns[at] : undefined));
        const table = {
          ...withRoutedReferences(tracked, router),
          columns,
          schema: routed.table.schema ?? tracked.schema,
          name: routed.table.name,
        };
        const nextNumber = isPlain ? statement.options?.find(({ name }) => name === "AUTO_INCREMENT") : undefined;
        const merged = withExtractedColumns(table, router.route(tracked.schema, tracked.name));
        return targetCreateTable(tableWithReferences(merged, await readExtractedReferences(options, tracked, signal)), {
          ...printing,
          ifNotExists: statement.ifNotExists === true,
          ...(nextNumber === undefined ? {} : { nextNumber }),
        }).sql;
      }
    }
  }
  if (routed.kind === "createDatabase" || (routed.kind === "alterDatabase" && setsCharset(routed))) {
    const schema = tracker.schema(statementSchema(statement) ?? event.schema);
    const spelled = { ...routed.options, ...(schema === undefined ? {} : { charset: schema.charset, collation: schema.collation }) };
    return printStatement({ ...routed, options: spelled }, printing);
  }
  return printStatement(routed, printing);
}

function subjectOf(statement: DdlStatement, event: QueryEvent): string {
  const [table] = statementTables(statement);
  return table === undefined
    ? quoteIdentifier(statementSchema(statement) ?? event.schema)
    : quoteTable(table.schema ?? event.schema, table.name);
}

/** Whether the statement alone determines the defaults of its schema. */
export function setsCharset(statement: DdlStatement): boolean {
  if (statement.kind === "createDatabase") return statement.ifNotExists !== true;
  return statement.kind === "alterDatabase" && (statement.options.charset ?? statement.options.collation) !== undefined;
}

/** The tracker keeps a float's default as servers print it, which is rounded. */
function withWrittenFloat(column: ColumnDefinition, written: ColumnSpec | undefined): ColumnDefinition {
  if (!/^(?:float|double)$/.test(column.type.name) || written?.name !== column.name || column.defaultSql?.startsWith("(") === true)
    return column;
  const [, defaultSql] = /^\(?('?[-+.\de]+'?)\)?$/i.exec(written.defaultSql ?? "") ?? [];
  return defaultSql === undefined ? column : { ...column, defaultSql };
}
