/** A source that was once the target of a migration has checkpoints of its own, which must not mix with those in this target. */
import { quoteTable } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";
import type { CheckProblem } from "./report.ts";

export function foreignCheckpoints(
  { name, metaSchema }: { readonly name: string; readonly metaSchema: string },
  tables: readonly { readonly schema: string; readonly table: string; readonly route: Pick<Route, "schema" | "table"> }[],
): CheckProblem[] {
  const found = tables.flatMap((each) => {
    const task =
      each.route.schema === metaSchema ? /^(.+)_(?:syncer_checkpoint|loader_checkpoint|copy_table)$/.exec(each.route.table) : null;
    return task === null ? [] : { ...each, isOwn: task[1] === name };
  });
  const worst = found.find(({ isOwn }) => isOwn) ?? found[0];
  if (worst === undefined) return [];
  return [
    {
      severity: worst.isOwn ? "fail" : "warn",
      short_error: `${quoteTable(worst.schema, worst.table)} holds checkpoints of an earlier migration, which would be mixed with those in the target; leave ${worst.schema} out in the block-allow list, or choose another meta-schema`,
    },
  ];
}
