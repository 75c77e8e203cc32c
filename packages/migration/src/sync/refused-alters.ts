/** Stops the task at an ALTER that would leave different rows in a target of another family. */
import { type AlterTable, type QueryEvent, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { familyDifference } from "./core/family-differences.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

export async function refuseDifferentValues(
  options: DdlHandlerOptions,
  alter: AlterTable,
  place: PlaceName,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { router, tracker, target } = options;
  const before = tracker.table(place.schema, place.name);
  const to = router.route(place.schema, place.name);
  for (const change of alter.changes) {
    const difference = familyDifference(change, before, target.flavor);
    if (difference === null) continue;
    const { rows } = await target.query(
      `SELECT 1 FROM ${bytesOf(quoteTable(to.schema, to.table))} WHERE ${difference.condition} LIMIT 1`,
      signal,
    );
    if (rows.length === 0) continue;
    throw dmErrors.ddlJob(
      [event.sql.slice(0, 500)],
      new Error(`${difference.problem}; change the column in the target by hand, and use \`binlog skip\``),
    );
  }
}

/** The families hash strings differently, so partitions with the same name hold different rows. */
export function refuseKeyPartitions({ changes }: AlterTable, table: TableDefinition | undefined, event: QueryEvent): void {
  const [, key] = /^\s*(?:PARTITION BY )?(?:LINEAR )?KEY[^(]*\(([^)]*)\)/i.exec(table?.partitioning ?? "") ?? [];
  const movesRows = changes.some(
    (change) => change.kind === "exchangePartition" || (change.kind === "truncatePartition" && change.names.length > 0),
  );
  if (key === undefined || !movesRows) return;
  throw dmErrors.ddlJob(
    [event.sql.slice(0, 500)],
    new Error(
      `PARTITION BY KEY (${key}) may place rows in other partitions in the target; make the same change to its rows by hand and use \`binlog skip\``,
    ),
  );
}
