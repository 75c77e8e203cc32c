/**
 * A table is *kept* if every former scope migrated it to the place where the present one does, so that the target has its history.
 * Every other table of the present scope is *added*. The two sets never overlap, which lets two streams write side by side.
 */
import { emptyTableFilter } from "../../config/subtask-config.ts";
import { memoizePair } from "../../filter/core/table-filter.ts";
import { type Scope, selectionOf, type TableSelection } from "../../filter/core/table-selection.ts";

export interface Split {
  readonly kept: TableSelection;
  readonly added: TableSelection;
}

export function scopeText({ blockAllowList, routes, caseSensitive, sourceId }: Scope): string {
  return JSON.stringify({ blockAllowList, routes, caseSensitive, sourceId });
}

/** The order of the lists, which a text keeps, depends on whether a task was read from its file or from the store. */
export function isSameScope(one: Scope, other: Scope): boolean {
  const textOf = (scope: Scope) => scopeText({ ...scope, blockAllowList: { ...emptyTableFilter, ...scope.blockAllowList } });
  return textOf(one) === textOf(other);
}

/** An update saves the outgoing scope before it takes effect. Until it does, that scope is still the present one. */
export function superseded<T extends Scope>(saved: readonly T[], present: Scope): T[] {
  return saved.slice(0, saved.findLastIndex((scope) => !isSameScope(scope, present)) + 1);
}

/** True only if no table, whatever its name, can be added. */
export function onlyNarrows(former: Scope, present: Scope): boolean {
  const isWithin = (part: readonly unknown[], whole: readonly unknown[]) => {
    const known = new Set(whole.map((each) => JSON.stringify(each)));
    return part.every((each) => known.has(JSON.stringify(each)));
  };
  const [before, after] = [former.blockAllowList, present.blockAllowList];
  // A list of what to ignore counts only without a list of what to take.
  const narrows = (taken: "doDbs" | "doTables", ignored: "ignoreDbs" | "ignoreTables") =>
    before[taken].length > 0
      ? after[taken].length > 0 && isWithin(after[taken], before[taken])
      : isWithin(before[ignored], after[taken].length > 0 ? [] : after[ignored]);
  const hasSameRoutes = isSameScope({ ...former, blockAllowList: after }, present);
  return hasSameRoutes && narrows("doDbs", "ignoreDbs") && narrows("doTables", "ignoreTables");
}

export function splitTables(former: readonly Scope[], present: Scope): Split {
  const { filter, router } = selectionOf(present);
  const earlier = former.map(selectionOf);
  const hadSchema = (schema: string) =>
    earlier.every((each) => each.filter.schemaAllowed(schema) && each.router.routeSchema(schema) === router.routeSchema(schema));
  const hadTable = memoizePair((schema, table) => {
    const place = JSON.stringify(router.route(schema, table));
    return earlier.every((each) => each.filter.tableAllowed(schema, table) && JSON.stringify(each.router.route(schema, table)) === place);
  });
  const part = (isKept: boolean): TableSelection => ({
    router,
    filter: {
      schemaAllowed: (schema) => filter.schemaAllowed(schema) && hadSchema(schema) === isKept,
      tableAllowed: (schema, table) => filter.tableAllowed(schema, table) && hadTable(schema, table) === isKept,
    },
  });
  return { kept: part(true), added: part(false) };
}
