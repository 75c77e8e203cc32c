/** Removes or renames the indexes that a statement replaced in the source without naming them. */
import type { QueryEvent, TrackedChange } from "@skein/mysql";
import { alterConstraints } from "../../copy/tables/alter-constraints.ts";
import { refusalIn } from "../../target/target-errors.ts";
import { replaceableIndexes, replacementOf } from "./core/replaced-indexes.ts";
import { fateOf } from "./core/table-fate.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** Returns what that changes in the tracked tables. */
export async function followReplacedIndexes(
  options: DdlHandlerOptions,
  changes: readonly TrackedChange[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<TrackedChange[]> {
  const { tables, tracker, pending, router, target, log } = options;
  const followed: TrackedChange[] = [];
  for (const { before, table } of changes.filter((change) => change.kind === "tableAltered")) {
    const indexes = replaceableIndexes(before, table);
    const { schema, name } = table;
    // The statement may have gone on to rename the table.
    if (indexes.length === 0 || tracker.table(schema, name) === undefined) continue;
    const present = await tables.present(schema, name, signal);
    // Spares most tables the search of the binlog.
    if (present === null || indexes.every((index) => replacementOf(index, table, present, []) === null)) continue;
    const fate = fateOf({ schema, name }, await pending.after(event.end, signal));
    if (fate?.place.schema !== schema || fate.place.name !== name) continue;
    const replacements = indexes.flatMap((index) => replacementOf(index, table, present, fate.alters) ?? []);
    if (replacements.length === 0) continue;
    await alterConstraints(target, router.route(schema, name), replacements, signal).catch((error: unknown) => {
      if (refusalIn(error) === null) throw error;
      // An index that stays is reported as a difference.
      log.info("the target keeps an index that the source has replaced", { table: name, error });
    });
    followed.push(...tracker.apply({ kind: "alterTable", table: { schema, name }, changes: replacements }));
    tables.forget([]);
  }
  return followed;
}
