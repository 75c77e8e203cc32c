/**
 * ALTER IGNORE TABLE … ADD UNIQUE keeps the first of the rows that share a value, and logs nothing about the others. In a table
 * without a key, the target's first row need not be the source's.
 */

import { quoteIdentifier, quoteTable, type StatementOutline, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { comparedKey } from "../../../target/row-warning-store.ts";
import { isMissingColumn, isMissingTable } from "../../../target/target-errors.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { DdlSteps } from "../ddl-steps.ts";
import { lacksOrder } from "./row-numbers.ts";

const comparedRowsMax = 1_000_000;

/** Call before the statement, and the result after it: that throws 36061 if the source still has a row that the target dropped. */
export async function watchDroppedRows(
  {
    source,
    target,
    router,
    definitions,
    steps,
  }: Pick<DdlHandlerOptions, "source" | "target" | "router" | "definitions"> & { readonly steps: DdlSteps },
  { keywords }: StatementOutline,
  table: TableDefinition | undefined,
  signal: AbortSignal,
): Promise<(() => Promise<void>) | null> {
  if (table === undefined || !/^ALTER (?:ONLINE )?IGNORE /.test(keywords) || !lacksOrder(table)) return null;
  const values = table.columns.map(({ name }) => `COALESCE(HEX(CONCAT(${quoteIdentifier(name)})),'-')`);
  const digestsOf = (schema: string, name: string) =>
    `SELECT LEFT(MD5(CONCAT_WS(',',${values.join()})),16) FROM ${quoteTable(schema, name)} LIMIT ${comparedRowsMax}`;
  const route = router.route(table.schema, table.name);
  // An earlier run may have dropped the rows, and what the table had before is gone with it.
  if (steps.hasPassedChecks) {
    const name = quoteTable(route.schema, route.table);
    const reason = "the task was interrupted at an ALTER IGNORE, which may have kept other duplicates than in the source";
    definitions.warn(comparedKey(name), () => dmErrors.rowsInDoubt([name, reason]));
  }
  const inTarget = () => digests(target.query(bytesOf(digestsOf(route.schema, route.table)), signal));
  const before = await inTarget();
  return async () => {
    const kept = await inTarget();
    // Values that were only converted have other digests too.
    if (kept.length === before.length && before.length < comparedRowsMax) return;
    const dropped = new Set(before);
    for (const digest of kept) dropped.delete(digest);
    if (dropped.size === 0) return;
    const inSource = await digests((await source()).query(digestsOf(table.schema, table.name), signal));
    if (!inSource.some((digest) => dropped.has(digest))) return;
    throw dmErrors.ddlJob(
      [`ALTER IGNORE TABLE ${table.schema}.${table.name}`],
      new Error(
        "the target kept different duplicates from the source; correct its rows by hand and resume, or stop the task, empty the target's tables, and start it with --remove-meta",
      ),
    );
  };
}

/** Empty if the table has other columns or another name by now. */
async function digests(answer: Promise<{ readonly rows: readonly (readonly unknown[])[] }>): Promise<unknown[]> {
  try {
    return (await answer).rows.map(([digest]) => digest);
  } catch (error) {
    if (isMissingTable(error) || isMissingColumn(error)) return [];
    throw error;
  }
}
