/** Table options that the binlog omits. The source's table still shows them, unless it has changed since. */
import { type DdlStatement, quoteText, statementTables } from "@skein/mysql";
import { isReplaced } from "./core/past-encodings.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** The session's `default_storage_engine`, or the global one if that cannot be determined. Null if the statement names an engine. */
export async function sessionEngine(
  { source, pending }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  sql: string,
  signal: AbortSignal,
): Promise<string | null> {
  if (/\bENGINE\s*=/i.test(sql)) return null;
  const { rows } = await (await source()).query(
    `SELECT MAX(ENGINE), @@global.default_storage_engine FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`,
    signal,
  );
  const [engine = null, usual = null] = rows[0] ?? [];
  if (engine === null || engine === usual) return usual;
  return isChanged({ schema, name }, sql, await pending.list(signal), ["ENGINE"]) ? usual : engine;
}

/** The collation that a table inherited from a temporary one. Null if it is the schema's default, or unknown. */
export async function inheritedCollation(
  { source, pending }: DdlHandlerOptions,
  place: PlaceName,
  sql: string,
  signal: AbortSignal,
): Promise<string | null> {
  const schema = quoteText(place.schema);
  const { rows } = await (await source()).query(
    `SELECT TABLE_COLLATION, (SELECT DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${schema}) ` +
      `FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${schema} AND TABLE_NAME = ${quoteText(place.name)}`,
    signal,
  );
  const [collation = null, usual] = rows[0] ?? [];
  if (collation === null || collation === usual) return null;
  return isChanged(place, sql, await pending.list(signal), ["CHARACTER SET", "COLLATE"]) ? null : collation;
}

/** Whether the table was compressed by MariaDB's `innodb_compression_default`. */
export async function isCompressedByDefault(
  { source, pending, flavor }: DdlHandlerOptions,
  place: PlaceName,
  sql: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (flavor !== "mariadb" || /PAGE_COMPRESSED/i.test(sql)) return false;
  const { rows } = await (await source()).query(
    `SELECT CREATE_OPTIONS FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(place.schema)} AND TABLE_NAME = ${quoteText(place.name)}`,
    signal,
  );
  const isCompressed = rows[0]?.[0]?.includes("`PAGE_COMPRESSED`='ON'") === true;
  return isCompressed && !isChanged(place, sql, await pending.list(signal), ["PAGE_COMPRESSED", "`PAGE_COMPRESSED`"]);
}

/** Whether later statements replace the table that `sql` creates, or change one of these options. */
function isChanged({ schema, name }: PlaceName, sql: string, later: readonly DdlStatement[], options: readonly string[]): boolean {
  const own = later.filter((statement) => statementTables(statement).some((table) => table.schema === schema && table.name === name));
  // The list includes the current statement.
  const replacements = own.filter(({ kind }) => kind.startsWith("create")).length - (/\bOR\s+REPLACE\b/i.test(sql) ? 1 : 0);
  const changes = own.flatMap((statement) => (statement.kind === "alterTable" ? statement.changes : []));
  return (
    replacements > 0 ||
    isReplaced(schema, name, later) ||
    later.some((statement) => statement.kind === "dropDatabase" && statement.name === schema) ||
    changes.some((change) => change.kind === "options" && change.options.some((option) => options.includes(option.name))) ||
    (options.includes("COLLATE") && changes.some(({ kind }) => kind === "convertCharset"))
  );
}
