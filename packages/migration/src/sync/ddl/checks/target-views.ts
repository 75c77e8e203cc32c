/** Views are not migrated, so one that the user has made in the target stays when the source replaces its own with a table. */
import { quoteTable } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { tableText } from "../../../target/core/shown-table.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { LoggedDdl } from "../logged-ddl.ts";

/** Throws 36207. The target's own refusal would pass for that of a table that is already there. */
export async function refuseViewInTheWay({ target, router }: DdlHandlerOptions, logged: LoggedDdl, place: PlaceName, signal: AbortSignal) {
  if (!/^create (?:table|sequence)/.test(logged.outline?.what ?? "") || !logged.isLetPass()) return;
  const { schema, table } = router.route(place.schema, place.name);
  const name = quoteTable(schema, table);
  const shown = await target.query(`SHOW CREATE TABLE ${bytesOf(name)}`, signal).catch(nullWhenClosed);
  if (shown !== null && tableText(shown) === null) throw dmErrors.viewInTheWay([name]);
}
