/** Which tables a unit migrates, and where to. */
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { createRouter, type Router } from "./router.ts";
import { createTableFilter, type TableFilter } from "./table-filter.ts";

/** The settings that decide it. */
export type Scope = Pick<SubtaskConfig, "blockAllowList" | "routes" | "caseSensitive" | "sourceId">;

export interface TableSelection {
  readonly filter: TableFilter;
  readonly router: Router;
}

export function selectionOf(scope: Scope): TableSelection {
  return { filter: createTableFilter(scope.blockAllowList, scope), router: createRouter(scope.routes, scope) };
}
