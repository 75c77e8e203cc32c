/** The rows that an online schema change copies are not replicated. At its swap, this looks for signs that the target's would differ. */
import { type DdlStatement, type QueryEvent, quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { hasRows } from "../live/servers.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { toolDifference } from "./core/tool-difference.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { isMerged } from "./shared-tables.ts";

export interface ToolSwap {
  readonly table: PlaceName;
  readonly shadow: PlaceName;
  /** What the tool did to the shadow. */
  readonly statements: readonly DdlStatement[];
}

/** Throws 36061 for a certain difference, and warns of a possible one. */
export async function checkToolValues(
  options: DdlHandlerOptions,
  { table, shadow, statements }: ToolSwap,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, definitions, eventFilter, shadowRows, router, target, beforeExecute } = options;
  const count = shadowRows.take(shadow.schema, shadow.name);
  if (!tables.isWanted(table.schema, table.name) || tables.isCopied(table.schema, table.name, event.end)) return;
  const name = quoteTable(table.schema, table.name);
  const warn = (problem: string) => definitions.warnOfRows(`${name} ${problem}`, () => dmErrors.toolValues([name, problem]));
  if (options.online?.isDetached(shadow.schema, shadow.name) === true)
    warn("its triggers were dropped before the swap, so the source has lost any changes made in between");
  const to = router.route(table.schema, table.name);
  const there = bytesOf(quoteTable(to.schema, to.table));
  await beforeExecute();

  const changes = statements.flatMap((one) => (one.kind === "alterTable" ? one.changes : []));
  const difference = toolDifference(changes, shadow.name, await tables.targetDefinition(to.schema, to.table, signal));
  if (difference !== null && (await hasRows(target, there, signal))) {
    if (difference.isCertain)
      throw dmErrors.ddlJob(
        [event.sql.slice(0, 500)],
        new Error(`${difference.problem}; change the table in the target by hand, and use \`binlog skip\``),
      );
    warn(difference.problem);
  }

  if (count === undefined || eventFilter.decide({ schema: table.schema, table: table.name, eventType: "delete" }) !== "do") return;
  const hasMore = await hasRows(target, `(SELECT 1 FROM ${there} LIMIT 1 OFFSET ${Math.max(0, count)}) AS more`, signal);
  if (hasMore && !(await isMerged(options, table, event, signal))) warn(`the tool kept ${count} of its rows, and the target has more`);
}
