/** The target drops a table that is renamed out of the task, or that the copy has brought under its new name. The source keeps it. */
import { type QueryEvent, quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { tableName } from "../shard/core/group.ts";
import { renamesOf } from "./core/rename-evidence.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { LoggedDdl } from "./logged-ddl.ts";

/** Call before dropping a table. Throws 36061 if the event only renames it, and the target would lose what the task did not put there. */
export async function refuseLossByRename(
  options: DdlHandlerOptions,
  { schema, name }: PlaceName,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router } = options;
  const { outline } = new LoggedDdl(options, event);
  const to = outline && renamesOf(outline, event.schema).find(({ from }) => from.schema === schema && from.name === name)?.to;
  if (to == null) return;
  const route = router.route(schema, name);
  if ((await tables.presentTargetDefinition(route.schema, route.table, signal)) === null) return;
  const refusal = (problem: string) => dmErrors.ddlJob([event.sql.slice(0, 500)], new Error(problem));
  const [there, successor] = [tableName(route), tableName(router.route(to.schema, to.name))];
  const { isTargetOurs, hadRows } = tables.originOf(schema, name);
  if (!tables.isWanted(to.schema, to.name)) {
    if (!hadRows) return;
    throw refusal(
      `${quoteTable(schema, name)} leaves the task, but ${there} had rows before the copy; rename or drop that table in the target, and use \`resume-task\``,
    );
  }
  if (successor === there)
    throw refusal(
      `the copy has written the table to ${there} under both names, so deleted rows may remain; stop the task, empty the target's tables, and start it with --remove-meta`,
    );
  if (!isTargetOurs)
    throw refusal(
      `the table was renamed during the copy, and ${there}, which the task did not create, would be dropped; move the rows, columns and indexes that you want to keep to ${successor}, drop ${there}, and use \`resume-task\``,
    );
}
