/** The rows that an online schema change copies are not replicated. At its swap, this looks for signs that the target's would differ. */
import { isCodedError } from "@skein/base";
import { createSchemaTracker, type DdlStatement, type QueryEvent, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { hasRows } from "../../live/servers.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { surplusKey } from "../../target/row-warning-store.ts";
import { excerpt } from "../core/excerpt.ts";
import { isMerged } from "../ddl/checks/shared-tables.ts";
import { sessionFacts } from "../ddl/core/ddl-session.ts";
import { asAlter } from "../ddl/core/explicit-alter.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import type { DdlSteps } from "../ddl/ddl-steps.ts";
import { mayLoseRows, type ToolChange, type ToolDifference, toolDifferences, unloggedDrift } from "./core/tool-difference.ts";
import { withKnownKeyNames } from "./core/tool-key-names.ts";

export type ToolValuesOptions = DdlHandlerOptions & { readonly steps: Pick<DdlSteps, "isRepeat"> };

export interface ToolSwap {
  readonly table: PlaceName;
  readonly shadow: PlaceName;
  /** What the tool did to the shadow. */
  readonly statements: readonly DdlStatement[];
}

const unknownChange: ToolDifference = { problem: "its ALTER does not fit the definition that is known" };

/** Throws 36061 for a certain difference, and warns of a possible one. */
export async function checkToolValues(options: ToolValuesOptions, swap: ToolSwap, event: QueryEvent, signal: AbortSignal): Promise<void> {
  const { tables, definitions, eventFilter, shadowRows, router, target, online, steps, beforeExecute } = options;
  const { table, shadow } = swap;
  const count = shadowRows.take(shadow.schema, shadow.name);
  if (!tables.isWanted(table.schema, table.name) || tables.isCopied(table.schema, table.name, event.end)) return;
  const name = quoteTable(table.schema, table.name);
  const warn = (problem: string) => definitions.warn(`${name} ${problem}`, () => dmErrors.toolValues([name, problem]));
  const record = online?.recordOf(shadow.schema, shadow.name);
  if (record?.isDetached) warn("its triggers were dropped before the swap, so the source has lost any changes made in between");
  if (record?.isBypassed) warn("it was truncated or altered during the run, which the swap has undone in the source");
  const to = router.route(table.schema, table.name);
  const there = bytesOf(quoteTable(to.schema, to.table));
  await beforeExecute();

  const present = await tables.presentTargetDefinition(to.schema, to.table, signal);
  if (present === null) {
    // A filter has kept the table out of the target, and judges the tool's ALTER like any other.
    if (eventFilter.decide({ schema: table.schema, table: table.name, eventType: "create table" }) === "ignore") return;
    const problem = `the rows of the tool's table ${shadow.name} are not replicated, and the target has no ${table.name} to alter in its place`;
    const advice = "give that name to the table that the tool copied, or to a copy of it, in the target; then resume";
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; ${advice}`));
  }
  // Either may already have the change: the tracked one if it was read from the source, the target's by another shard.
  const known = [await tables.track(table.schema, table.name, signal), present];
  const changes = known.flatMap((before) => (before === null ? [] : (changeOf(options, before, swap, event) ?? [])));
  const isThere = (column: string) => present.columns.some((one) => one.name.toLowerCase() === column.toLowerCase());
  // An earlier run may have altered the table, and another shard may have dropped a column.
  const affected = ({ rows }: ToolDifference) =>
    rows === undefined || (rows.isErased && steps.isRepeat) || !rows.columns.every(isThere) ? there : `${there} WHERE ${rows.condition}`;
  const differences = changes.length === 0 ? [unknownChange] : changes.flatMap(toolDifferences);
  for (const difference of new Map(differences.map((one) => [one.problem, one])).values()) {
    if (!(await hasRows(target, affected(difference), signal))) continue;
    if (difference.isCertain)
      throw dmErrors.ddlJob(
        [excerpt(event.sql)],
        new Error(`${difference.problem}; change the table in the target by hand, and use \`binlog skip\``),
      );
    warn(difference.problem);
    break;
  }

  const [drift] = changes.flatMap((change) => unloggedDrift(change) ?? []);
  if (drift !== undefined && (await hasRows(target, there, signal)))
    definitions.warn(surplusKey(quoteTable(to.schema, to.table)), () => dmErrors.toolValues([name, drift]));
  const hasMoreThan = (rows: number) => hasRows(target, `(SELECT 1 FROM ${there} LIMIT 1 OFFSET ${Math.max(0, rows)}) AS more`, signal);
  if (count !== undefined && eventFilter.decide({ schema: table.schema, table: table.name, eventType: "delete" }) === "do") {
    if (!(await hasMoreThan(count))) return;
    if (!(await isMerged(options, table, event, signal))) return warn(`the tool kept ${count} of its rows, and the target has more`);
  }
  if (changes.some(mayLoseRows) && (await hasMoreThan(0)))
    warn("the tool drops rows that break a new key or constraint, and its rows could not be counted");
}

/** Null if the statements do not fit the definition. */
function changeOf(
  { tracker, flavor, sourceVersion, collationNames }: DdlHandlerOptions,
  before: TableDefinition,
  { shadow, statements }: ToolSwap,
  event: QueryEvent,
): ToolChange | null {
  const trial = createSchemaTracker({ flavor, version: sourceVersion });
  const schema = tracker.schema(before.schema);
  if (schema !== undefined) trial.setSchema(schema);
  trial.setTable(before);
  try {
    for (const written of statements) {
      const one = written.kind === "alterTable" ? withKnownKeyNames(written, before) : written;
      trial.apply("table" in one ? { ...one, table: before } : one, sessionFacts(event, collationNames));
    }
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
  const after = trial.table(before.schema, before.name);
  if (after === undefined) return null;
  const alters = statements.flatMap((one) => (one.kind === "createIndex" ? asAlter(one) : one.kind === "alterTable" ? one : []));
  return { before, after, changes: alters.flatMap(({ changes }) => changes), isGhost: shadow.name.endsWith("_gho") };
}
