/** Other tasks' checkpoints, which must not mix with this task's. */
import { quoteTable } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";
import { type CheckProblem, fail } from "./report.ts";

interface TaskNames {
  readonly name: string;
  readonly metaSchema: string;
}

/** `others` are the target's other tasks, and `fold` is how it compares names. */
export function sharedCheckpoints(own: TaskNames, others: readonly TaskNames[], fold: (name: string) => string): CheckProblem[] {
  const twins = others.filter(({ name, metaSchema }) => fold(name) === fold(own.name) && fold(metaSchema) === fold(own.metaSchema));
  return [...new Set(twins.map(({ name }) => name))].flatMap((name) =>
    fail(`task ${name} has the same checkpoints, since the target ignores the case of names; rename this task`),
  );
}

/** A source that was once the target of a migration has checkpoints of its own. */
export function foreignCheckpoints(
  { name, metaSchema }: TaskNames,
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
