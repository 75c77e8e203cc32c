/** Views are not migrated, so one that the user has made in the target stays when the source replaces its own with a table. */
import { showTargetTable } from "../../../copy/tables/structures.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { LoggedDdl } from "../logged-ddl.ts";

/** Throws 36207. The target's own refusal would pass for that of a table that is already there. */
export async function refuseViewInTheWay({ target, router }: DdlHandlerOptions, logged: LoggedDdl, place: PlaceName, signal: AbortSignal) {
  if (!/^create (?:table|sequence)/.test(logged.outline?.what ?? "") || !logged.isLetPass()) return;
  await showTargetTable(target, router.route(place.schema, place.name), signal).catch(nullWhenClosed);
}
