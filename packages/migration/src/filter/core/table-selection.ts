/** Which tables a unit migrates, and where to. */
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { withoutBackTables } from "./back-tables.ts";
import { createRouter, type Route, type Router } from "./router.ts";
import { createTableFilter, type TableFilter } from "./table-filter.ts";

/** The settings that decide it. */
export type Scope = Pick<SubtaskConfig, "blockAllowList" | "routes" | "caseSensitive" | "sourceId" | "name" | "metaSchema">;

export interface TableSelection {
  readonly filter: TableFilter;
  readonly router: Router;
}

export function selectionOf(scope: Scope): TableSelection {
  return { filter: withoutBackTables(createTableFilter(scope.blockAllowList, scope), scope), router: createRouter(scope.routes, scope) };
}

/** Those of a source's tables that the subtask migrates, each with its route. */
export function routedTables<T extends { readonly schema: string; readonly table: string }>(source: {
  readonly subtask: Scope;
  readonly tables: readonly T[];
}): (T & { readonly route: Route })[] {
  const { filter, router } = selectionOf(source.subtask);
  return source.tables
    .filter(({ schema, table }) => filter.tableAllowed(schema, table))
    .map((each) => ({ ...each, route: router.route(each.schema, each.table) }));
}
