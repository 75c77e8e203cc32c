/** Statements whose AUTO_INCREMENT option would not have the effect in the target that it had in the source. */
import { type DdlStatement, quoteTable } from "@skein/mysql";
import { nextNumberOf } from "../copy/source.ts";
import { raiseCounter, readTargetTable } from "../copy/structures.ts";
import { rowsIfThere } from "../live/servers.ts";
import type { PlaceName } from "./core/written-statement.ts";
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
  const asked = counterIn(statement);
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
export async function startCounter(options: DdlHandlerOptions, logged: LoggedDdl, signal: AbortSignal): Promise<void> {
  const asked = askedStart(logged);
  if (asked !== null) await raiseTo(options, asked, signal);
}

/** For a shard's CREATE or ALTER, which does not run on a merged table. `statement` has the shard's qualified name. */
export async function raiseMergedCounter(options: DdlHandlerOptions, statement: DdlStatement, signal: AbortSignal): Promise<void> {
  const asked = startIn(statement, "");
  if (asked !== null) await raiseTo(options, asked, signal);
}

/** For MySQL's CREATE TABLE IF NOT EXISTS of a table that the target has. The source's counter tells whether it had that table too. */
export async function startCounterIfNew(options: DdlHandlerOptions, logged: LoggedDdl, signal: AbortSignal): Promise<void> {
  const asked = askedStart(logged);
  if (asked === null || !logged.isLetPass()) return;
  const shown = await rowsIfThere(await options.source(), `SHOW CREATE TABLE ${quoteTable(asked.schema, asked.name)}`, signal);
  if (nextNumberOf(shown?.[0]?.[1] ?? "") < asked.start) return;
  await options.beforeExecute();
  await raiseTo(options, asked, signal);
}

interface AskedStart extends PlaceName {
  readonly start: bigint;
}

function askedStart(logged: LoggedDdl): AskedStart | null {
  const [create] = /AUTO_INCREMENT[\s=]+\d/i.test(logged.event.sql) ? (logged.tryStatements() ?? []) : [];
  return create?.kind === "createTable" ? startIn(create, logged.event.schema) : null;
}

function startIn(statement: DdlStatement, defaultSchema: string): AskedStart | null {
  if (statement.kind !== "createTable" && statement.kind !== "alterTable") return null;
  const start = BigInt(counterIn(statement)?.value ?? 1);
  return start > 1n ? { schema: statement.table.schema ?? defaultSchema, name: statement.table.name, start } : null;
}

function counterIn(statement: Extract<DdlStatement, { readonly kind: "createTable" | "alterTable" }>) {
  if (statement.kind === "createTable") return statement.options?.findLast(isCounter);
  return statement.changes.flatMap((change) => (change.kind === "options" ? change.options : [])).findLast(isCounter);
}

async function raiseTo({ router, target }: DdlHandlerOptions, { schema, name, start }: AskedStart, signal: AbortSignal): Promise<void> {
  const route = router.route(schema, name);
  const found = await readTargetTable(target, route, signal);
  if (found !== null) await raiseCounter(target, route, found, start, signal);
}
