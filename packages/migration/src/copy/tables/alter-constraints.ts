import { type AlterChange, printStatement } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import { runOwnAlter } from "./own-alters.ts";

/** Changes the constraints of a table in the target. Its rows are not checked against new foreign keys. */
export async function alterConstraints(target: Target, route: Route, changes: readonly AlterChange[], signal: AbortSignal): Promise<void> {
  if (changes.length === 0) return;
  const table = { schema: route.schema, name: route.table };
  const sql = printStatement({ kind: "alterTable", table, changes }, { dialect: target.flavor });
  await runOwnAlter(target, table, bytesOf(sql), { signal, schema: route.schema, assignments: ["foreign_key_checks = 0"] });
}
