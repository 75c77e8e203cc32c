import { type DdlStatement, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { isRemote, remoteRowsError } from "../../../target/remote-tables.ts";
import type { Target } from "../../../target/target.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { LoggedDdl } from "../logged-ddl.ts";
import { supportedEngine } from "../server-defaults.ts";
import { sessionEngine } from "../unlogged-options.ts";

/** Throws 36202 before the table exists in the target, where even a TRUNCATE would reach the remote rows. */
export async function refuseRemoteEngine(options: DdlHandlerOptions, logged: LoggedDdl, place: PlaceName, signal: AbortSignal) {
  const { sql } = logged.event;
  // With the session's default engine, only the address shows.
  if (!/\b(?:ENGINE|CONNECTION|COMMENT|REMOTE_\w+)\b/i.test(sql)) return;
  const given = new Map((logged.tryStatements() ?? []).flatMap(optionsOf).map((option) => [option.name, option.value]));
  const isCreate = logged.outline?.what === "create table";
  const engine = given.get("ENGINE") ?? (isCreate ? await sessionEngine(options, place, logged.outline.keywords, signal) : null) ?? "";
  if (isRemote(engine, [...given.keys()]) && logged.isLetPass() && (await supportedEngine(options.target, engine, signal)) !== null)
    throw dmErrors.remoteRows([quoteTable(place.schema, place.name), engine]);
}

/** For CREATE TABLE … LIKE of a table that is not migrated, whose engine and address the new one inherits. */
export async function refuseRemotePattern(target: Target, pattern: TableDefinition | undefined, made: PlaceName, signal: AbortSignal) {
  const error = pattern === undefined ? null : await remoteRowsError(target, { ...pattern, ...made }, null, signal);
  if (error !== null) throw error;
}

function optionsOf(statement: DdlStatement) {
  if (statement.kind === "alterTable") return statement.changes.flatMap((change) => (change.kind === "options" ? change.options : []));
  return statement.kind === "createTable" ? statement.options : [];
}
