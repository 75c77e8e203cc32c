/** Statements whose AUTO_INCREMENT option would not have the effect in the target that it had in the source. */

import { type DdlStatement, quoteTable, withDefaultSchema } from "@skein/mysql";
import { nextNumberOf } from "../../copy/core/counter-text.ts";
import { raiseCounter, readTargetTable } from "../../copy/tables/structures.ts";
import { rowsIfThere } from "../../live/servers.ts";
import { pastDeadlocks } from "../../target/show-create.ts";
import { isMerged } from "./checks/shared-tables.ts";
import { counterIn, withCounter } from "./core/counter-option.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import type { LoggedDdl } from "./logged-ddl.ts";

/**
 * Keeps an ALTER, which has a qualified name, from taking the counter back below ids that its author did not know of: those of other shards,
 * or of rows that came and went while gh-ost worked, since it sets the shadow's counter when it begins.
 */
export async function keepingCounter(options: DdlHandlerOptions, statement: DdlStatement, signal: AbortSignal): Promise<DdlStatement> {
  const { router, tables, target, beforeExecute } = options;
  if (statement.kind !== "alterTable") return statement;
  const { schema = "", name } = statement.table;
  const asked = counterIn(statement);
  if (asked === undefined || !tables.isWanted(schema, name)) return statement;
  await beforeExecute();
  const present = nextNumberOf((await readTargetTable(target, router.route(schema, name), signal))?.create ?? "");
  return present <= asked ? statement : withCounter(statement, present);
}

/** What to run instead of an ALTER that would lower the counter of a merged table. Null for any other. */
export async function keepingMergedCounter(
  options: DdlHandlerOptions,
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<DdlStatement | null> {
  const written = statementWithCounter(logged);
  const alter = written && withDefaultSchema(written, logged.event.schema);
  if (alter?.kind !== "alterTable" || counterIn(alter) === undefined) return null;
  const { schema = "", name } = alter.table;
  if (!(await isMerged(options, { schema, name }, logged.event, signal))) return null;
  const kept = await keepingCounter(options, alter, signal);
  return kept === alter ? null : kept;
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
  const source = await options.source();
  const shown = await pastDeadlocks(() => rowsIfThere(source, `SHOW CREATE TABLE ${quoteTable(asked.schema, asked.name)}`, signal));
  if (nextNumberOf(shown?.[0]?.[1] ?? "") < asked.start) return;
  await options.beforeExecute();
  await raiseTo(options, asked, signal);
}

interface AskedStart extends PlaceName {
  readonly start: bigint;
}

function askedStart(logged: LoggedDdl): AskedStart | null {
  const create = statementWithCounter(logged);
  return create?.kind === "createTable" ? startIn(create, logged.event.schema) : null;
}

function statementWithCounter(logged: LoggedDdl): DdlStatement | undefined {
  return / AUTO_INCREMENT (?:= )?\?/.test(logged.outline?.keywords ?? "") ? logged.tryStatements()?.[0] : undefined;
}

function startIn(statement: DdlStatement, defaultSchema: string): AskedStart | null {
  if (statement.kind !== "createTable" && statement.kind !== "alterTable") return null;
  const start = counterIn(statement) ?? 1n;
  return start > 1n ? { schema: statement.table.schema ?? defaultSchema, name: statement.table.name, start } : null;
}

async function raiseTo({ router, target }: DdlHandlerOptions, { schema, name, start }: AskedStart, signal: AbortSignal): Promise<void> {
  const route = router.route(schema, name);
  const found = await readTargetTable(target, route, signal);
  if (found !== null) await raiseCounter(target, route, found, start, signal);
}
