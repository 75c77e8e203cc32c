import { type DdlStatement, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { isRemote, remoteRowsError } from "../target/remote-tables.ts";
import type { Target } from "../target/target.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { LoggedDdl } from "./logged-ddl.ts";
import { supportedEngine } from "./server-defaults.ts";

/** Throws 36202 before the table exists in the target, where even a TRUNCATE would reach the remote rows. */
export async function refuseRemoteEngine(target: Target, logged: LoggedDdl, { schema, name }: PlaceName, signal: AbortSignal) {
  if (!/\bENGINE\b/i.test(logged.event.sql)) return;
  const options = new Map((logged.tryStatements() ?? []).flatMap(optionsOf).map((option) => [option.name, option.value]));
  const engine = options.get("ENGINE") ?? "";
  if (isRemote(engine, [...options.keys()]) && logged.isLetPass() && (await supportedEngine(target, engine, signal)) !== null)
    throw dmErrors.remoteRows([quoteTable(schema, name), engine]);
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
