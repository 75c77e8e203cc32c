/** Stops the task at an ALTER that would leave different rows in the target. */
import {
  type AlterTable,
  type DdlStatement,
  findColumn,
  partitionNames,
  type QueryEvent,
  quoteTable,
  type StatementOutline,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { bytesOf, nameLiteral } from "../../../target/core/meta-tables.ts";
import { excerpt } from "../../core/excerpt.ts";
import { truncatesFractions } from "../core/ddl-session.ts";
import { familyDifference, replacedNulls, roundedFractions } from "../core/family-differences.ts";
import { lateTimes } from "../core/late-times.ts";
import { type PlaceName, valueOfItsOwn } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { DdlSteps } from "../ddl-steps.ts";
import { hasLongTimestamps, isLongTimestampVersion } from "../server-defaults.ts";
import type { TimeZones } from "../time-zones.ts";

/** Refuses a new column whose values each server generates for itself, unless the table is empty. */
export async function refuseOwnValues(
  { tables, router, target, beforeExecute }: DdlHandlerOptions,
  outline: StatementOutline,
  table: PlaceName | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (table === undefined || !tables.isWanted(table.schema, table.name)) return;
  const to = router.route(table.schema, table.name);
  const own = valueOfItsOwn(outline, to.schema !== table.schema);
  if (own === null) return;
  await beforeExecute();
  if (!(await hasRows(target, bytesOf(quoteTable(to.schema, to.table)), signal))) return;
  throw dmErrors.ddlJob(
    [`ALTER TABLE ${table.schema}.${table.name}`],
    new Error(
      `existing rows get values from ${own}, which differ from the source's; stop the task, empty the target's tables, and start it with --remove-meta, or copy the column's values by hand and use \`binlog skip\``,
    ),
  );
}

export function differInTimestamps({ flavor, sourceVersion, target }: DdlHandlerOptions): boolean {
  return isLongTimestampVersion(flavor, sourceVersion) !== hasLongTimestamps(target);
}

export async function refuseDifferentValues(
  options: DdlHandlerOptions & { readonly steps: DdlSteps },
  alter: AlterTable,
  place: PlaceName,
  before: TableDefinition | undefined,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { router, flavor, target, steps } = options;
  if (steps.hasPassedChecks) return;
  const to = router.route(place.schema, place.name);
  const differences = alter.changes.flatMap((change) => [
    target.isTiDB || target.flavor !== flavor ? familyDifference(change, before, target.flavor) : null,
    ...(target.flavor === flavor ? [] : replacedNulls(change, before)),
    target.isTiDB && truncatesFractions(event, flavor) ? roundedFractions(change, before) : null,
    differInTimestamps(options) ? lateTimes(change, before) : null,
  ]);
  for (const difference of differences) {
    if (difference === null) continue;
    if (!(await hasRows(target, `${bytesOf(quoteTable(to.schema, to.table))} WHERE ${difference.condition}`, signal))) continue;
    throw dmErrors.ddlJob(
      [excerpt(event.sql)],
      new Error(`${difference.problem}; change the column in the target by hand, and use \`binlog skip\``),
    );
  }
}

/** A conversion to or from TIMESTAMP gives each row the offset of its own date, which a target without the zone's rules cannot. */
export async function refuseShiftedTimes(
  { router, target, zones, steps }: Pick<DdlHandlerOptions, "router" | "target"> & { readonly zones: TimeZones; readonly steps: DdlSteps },
  statement: DdlStatement | undefined,
  before: TableDefinition | undefined,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (statement?.kind !== "alterTable" || before === undefined || steps.hasPassedChecks || (await zones.isExact(event, signal))) return;
  const to = router.route(before.schema, before.name);
  for (const change of statement.changes) {
    if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") continue;
    const name = change.kind === "changeColumn" ? change.from : change.column.name;
    const old = findColumn(before.columns, name);
    if (old === undefined || (old.type.name === "timestamp") === (change.column.type.name === "timestamp")) continue;
    const seconds = `NULLIF(UNIX_TIMESTAMP(CAST(${nameLiteral(old.name)} AS DATETIME)), 0)`;
    const { rows } = await target.query(`SELECT MIN(${seconds}), MAX(${seconds}) FROM ${bytesOf(quoteTable(to.schema, to.table))}`, signal);
    const [first, last] = rows[0] ?? [];
    if (first == null || (await zones.keepsOffset(event, [{ firstSeconds: Number(first), lastSeconds: Number(last) }], signal))) continue;
    throw dmErrors.ddlJob(
      [excerpt(event.sql)],
      new Error(
        `the target lacks the rules of the source's time zone ${event.timeZone}, so some values of ${old.name} would shift; give it that zone and resume, or change the column there by hand and use \`binlog skip\``,
      ),
    );
  }
}

/** The families hash strings differently, so partitions with the same name hold different rows. */
export function refuseKeyPartitions({ changes }: AlterTable, table: TableDefinition | undefined, event: QueryEvent): void {
  const partitioning = table?.partitioning ?? "";
  const [, sub, key] = /(?:^\s*(?:PARTITION BY )?|(SUB)PARTITION BY )(?:LINEAR )?KEY[^(]*\(([^)]*)\)/i.exec(partitioning) ?? [];
  const isHashed = (name: string) =>
    sub === undefined || !partitionNames(partitioning).some((own) => own.toLowerCase() === name.toLowerCase());
  const movesRows = changes.some(
    (change) => change.kind === "exchangePartition" || (change.kind === "truncatePartition" && change.names.some(isHashed)),
  );
  if (key === undefined || !movesRows) return;
  throw dmErrors.ddlJob(
    [excerpt(event.sql)],
    new Error(
      `PARTITION BY KEY (${key}) may place rows in other partitions in the target; make the same change to its rows by hand and use \`binlog skip\``,
    ),
  );
}

export function refuseRewrite(sql: string, problem: string | null): void {
  if (problem === null) return;
  throw dmErrors.ddlJob([sql], new Error(`${problem}; use \`binlog replace\` with a statement that has the same effect there`));
}
