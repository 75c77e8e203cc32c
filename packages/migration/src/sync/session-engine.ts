/** The binlog does not record a session's `default_storage_engine`. The table that it created shows it, unless that has changed since. */
import { quoteText, statementTables } from "@skein/mysql";
import { isReplaced } from "./core/past-encodings.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { supportedEngine } from "./server-defaults.ts";

/** Null: the source's global default, or unknown. */
export async function sessionEngine(
  { source, target, pending }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  sql: string,
  signal: AbortSignal,
): Promise<string | null> {
  if (/\bENGINE\s*=/i.test(sql)) return null;
  const { rows } = await (await source()).query(
    `SELECT ENGINE, @@global.default_storage_engine FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`,
    signal,
  );
  const [engine = null, usual] = rows[0] ?? [];
  if (engine === null || engine === usual) return null;
  const later = await pending.list(signal);
  const own = later.filter((statement) => statementTables(statement).some((table) => table.schema === schema && table.name === name));
  // The list includes the current statement.
  const replacements = own.filter(({ kind }) => kind.startsWith("create")).length - (/\bOR\s+REPLACE\b/i.test(sql) ? 1 : 0);
  const changes = own.flatMap((statement) => (statement.kind === "alterTable" ? statement.changes : []));
  const isChanged =
    replacements > 0 ||
    isReplaced(schema, name, later) ||
    later.some((statement) => statement.kind === "dropDatabase" && statement.name === schema) ||
    changes.some((change) => change.kind === "options" && change.options.some((option) => option.name === "ENGINE"));
  return isChanged ? null : await supportedEngine(target, engine, signal);
}
