/** A comparison withdraws warnings by a table's name. So when rows in doubt move to another table, that one needs a warning of its own. */
import { type QueryEvent, quoteTable, type StatementOutline } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { comparedKey, countedKey, surplusKey } from "../../target/row-warning-store.ts";
import { exchangesOf, renamesOf } from "../ddl/core/rename-evidence.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";

/** Call after a statement has run in the target. It withdraws nothing, since it may be repeated. */
export function warnOfMovedRows({ definitions, router, tables }: DdlHandlerOptions, outline: StatementOutline, event: QueryEvent): void {
  const idOf = ({ schema, name }: PlaceName) => {
    const to = router.route(schema, name);
    return quoteTable(to.schema, to.table);
  };
  /** By a table's place after the statement, its id before. */
  const origins = new Map<string, { readonly place: PlaceName; readonly origin: string }>();
  for (const { from, to } of exchangesOf(outline, event.schema)) origins.set(idOf(to), { place: to, origin: idOf(from) });
  for (const { from, to } of renamesOf(outline, event.schema)) {
    const origin = origins.get(idOf(from))?.origin ?? idOf(from);
    origins.delete(idOf(from));
    origins.set(idOf(to), { place: to, origin });
  }
  const moved = [...origins].flatMap(([id, { place, origin }]) => {
    const warning = [comparedKey, surplusKey, countedKey].map((key) => definitions.standing(key(origin))).find((each) => each !== null);
    if (warning === undefined || id === origin || !tables.isWanted(place.schema, place.name)) return [];
    return { id, reason: `they come from ${origin}, which had warning ${warning.code}` };
  });
  for (const { id, reason } of moved) definitions.warn(surplusKey(id), () => dmErrors.rowsInDoubt([id, reason]));
}
