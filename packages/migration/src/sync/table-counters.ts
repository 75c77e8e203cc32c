/** Statements whose AUTO_INCREMENT option would not have the effect in the target that it had in the source. */
import type { DdlStatement } from "@skein/mysql";
import { nextNumberOf } from "../copy/source.ts";
import { raiseCounter, readTargetTable } from "../copy/structures.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import type { LoggedDdl } from "./logged-ddl.ts";

const isCounter = ({ name, value }: { readonly name: string; readonly value: string }) => name === "AUTO_INCREMENT" && /^\d+$/.test(value);

/**
 * For a tool's statement, with the qualified name of the real table. gh-ost sets the shadow's counter when it begins, and the target runs
 * that at the swap. It would take the counter back below the ids of rows that came and went in between.
 */
export async function keepingCounter(options: DdlHandlerOptions, statement: DdlStatement, signal: AbortSignal): Promise<DdlStatement> {
  const { router, tables, target, beforeExecute } = options;
  if (statement.kind !== "alterTable") return statement;
  const { schema = "", name } = statement.table;
  const asked = statement.changes.flatMap((change) => (change.kind === "options" ? change.options : [])).findLast(isCounter);
  if (asked === undefined || !tables.isWanted(schema, name)) return statement;
  await beforeExecute();
  const present = nextNumberOf((await readTargetTable(target, router.route(schema, name), signal))?.create ?? "");
  if (present <= BigInt(asked.value)) return statement;
  const raised = { ...asked, value: String(present) };
  const changes = statement.changes.map((change) =>
    change.kind === "options" ? { ...change, options: change.options.map((each) => (each === asked ? raised : each)) } : change,
  );
  return { ...statement, changes };
}

/** Call after a CREATE TABLE has run, which does nothing to a table that the target already has. */
export async function startCounter({ router, target }: DdlHandlerOptions, logged: LoggedDdl, signal: AbortSignal): Promise<void> {
  const [create] = /AUTO_INCREMENT[\s=]+\d/i.test(logged.event.sql) ? (logged.tryStatements() ?? []) : [];
  if (create?.kind !== "createTable") return;
  const start = BigInt(create.options?.findLast(isCounter)?.value ?? 1);
  const route = router.route(create.table.schema ?? logged.event.schema, create.table.name);
  const found = start > 1n ? await readTargetTable(target, route, signal) : null;
  if (found !== null) await raiseCounter(target, route, found, start, signal);
}
