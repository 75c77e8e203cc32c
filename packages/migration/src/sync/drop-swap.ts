/**
 * With `--alter-foreign-keys-method=drop_swap`, pt-online-schema-change drops the real table and then renames the shadow. The target has
 * no shadow, so it must keep the table for the ALTER that the rename brings.
 */
import { outlineStatement, type QueryEvent, type StatementOutline, sqlModeNames } from "@skein/mysql";
import { renamesOf } from "./core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

type Options = Pick<DdlHandlerOptions, "clock" | "flavor" | "history" | "online" | "sourceVersion">;

/** The tool renames at once, but a task that keeps up may look before that is logged. */
const lookCountMax = 20;
const lookPauseMs = 500;
/** A run that was given up leaves its shadow behind, and no rename ever follows. */
const swapSecondsMax = 600;

export async function isDroppedForSwap(
  options: Options,
  outline: StatementOutline,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<boolean> {
  const [table, ...others] = outline.what === "drop table" ? concernedNames(outline, event.schema) : [];
  if (table === undefined || others.length > 0 || event.foreignKeyChecks === true) return false;
  if (options.online?.hasShadow(table.schema, table.name) !== true) return false;
  for (let looks = 1; ; looks++) {
    const isSwapped = await isSwappedNext(options, table, event, signal);
    if (isSwapped !== null || looks === lookCountMax) return isSwapped === true;
    await options.clock.sleep(lookPauseMs, signal);
  }
}

/** Whether the next statement that names the table puts a shadow in its place; null if there is none yet. */
async function isSwappedNext(options: Options, table: PlaceName, drop: QueryEvent, signal: AbortSignal): Promise<boolean | null> {
  const { flavor, sourceVersion: version, history, online } = options;
  const isTable = ({ schema, name }: PlaceName) => schema === table.schema && name === table.name;
  for await (const event of history.since(drop.end, signal)) {
    if (event.timestamp > drop.timestamp + drop.executionSeconds + swapSecondsMax) return false;
    if (event.kind !== "query" || event.role !== "statement") continue;
    const outline = outlineStatement(event.sql, { flavor, version, sqlMode: sqlModeNames(event.sqlMode ?? 0n, flavor).join() });
    if (outline === null || !concernedNames(outline, event.schema).some(isTable)) continue;
    return renamesOf(outline, event.schema).some(({ from, to }) => isTable(to) && online?.isToolTable(from.schema, from.name) === true);
  }
  return null;
}
