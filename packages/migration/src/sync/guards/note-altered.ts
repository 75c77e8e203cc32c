/** Tells the row guard which tables a statement may have left with other rows in the target. */
import { textLiteral } from "../../target/core/meta-tables.ts";
import { concernedNames, type PlaceName } from "../ddl/core/written-statement.ts";
import type { DdlHandlerOptions, DdlOutcome } from "../ddl/ddl-options.ts";
import { isCreateSelect } from "../ddl/generated-create.ts";
import type { LoggedDdl } from "../ddl/logged-ddl.ts";
import { computesValues } from "./core/altered-columns.ts";
import { isOftenCopied, rebuildsTable, tookLong } from "./core/altered-tables.ts";

/** Call after each statement, also if a filter or an operator kept it from the target. */
export async function noteAlteredTables(
  options: DdlHandlerOptions,
  logged: LoggedDdl,
  { changes, executed }: DdlOutcome,
  signal: AbortSignal,
): Promise<void> {
  const { altered, tables } = options;
  const { outline, event } = logged;
  if (altered === null || outline === null) return;
  const isDue = ({ schema, name }: PlaceName) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end);
  const names = concernedNames(outline, event.schema).filter(isDue);
  const alteration = changes.find((change) => change.kind === "tableAltered");
  const isStrict = logged.sqlMode.includes("STRICT_");
  const hasOwnValues =
    executed > 0 && changes.some((change) => change.kind === "tableAltered" && computesValues(change.before, change.table, isStrict));
  switch (outline.what) {
    case "alter table": {
      if (names.length === 0) return;
      const [alter] = logged.tryStatements() ?? [];
      // A target that takes one clause at a time has an alteration for each.
      const last = changes.findLast((change) => change.kind === "tableAltered");
      const isKnown = alter?.kind === "alterTable" && alteration !== undefined && last !== undefined;
      const isRebuilt = isKnown ? rebuildsTable(alter, alteration.before, last.table) : alter === undefined;
      return altered.add(names, isRebuilt || tookLong(event, alter), hasOwnValues);
    }
    case "create table":
      // With IGNORE, which is not logged, MariaDB may drop rows that it has logged.
      return isCreateSelect(event) ? altered.add(names, false) : undefined;
    case "create index":
    case "drop index": {
      const isCopy = (alteration !== undefined && isOftenCopied(alteration.before)) || /\bCOPY\b|\bPRIMARY\b/i.test(event.sql);
      return altered.add(names, isCopy || tookLong(event, undefined));
    }
    case "rename table":
      // Only the swap of an online schema change alters a table, and its tool has copied every row.
      return altered.add(names, alteration !== undefined, hasOwnValues);
    case "drop table":
      return altered.remove(changes.flatMap((change) => (change.kind === "tableDropped" ? [change.before] : [])));
    default:
      for (const { role, schema = event.schema, name } of outline.names) {
        const place = { schema, name };
        if (role !== "maintained" || !isDue(place)) continue;
        if (outline.what === "repair" || (await mayChangeByOptimize(options, logged, place, signal))) altered.add([place], true);
      }
  }
}

/** MySQL copies a table with a full-text index, and any with `old_alter_table`. That is not logged, and changes dates in lenient mode. */
async function mayChangeByOptimize(
  { flavor, source }: DdlHandlerOptions,
  { sqlMode }: LoggedDdl,
  { schema, name }: PlaceName,
  signal: AbortSignal,
) {
  if (flavor !== "mysql") return false;
  if (!sqlMode.includes("STRICT_")) return true;
  const sql = `SELECT 1 FROM information_schema.STATISTICS
    WHERE TABLE_SCHEMA = ${textLiteral(schema)} AND TABLE_NAME = ${textLiteral(name)} AND INDEX_TYPE = 'FULLTEXT' LIMIT 1`;
  return (await (await source()).query(sql, signal)).rows.length > 0;
}
