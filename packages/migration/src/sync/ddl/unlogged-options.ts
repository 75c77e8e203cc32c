/** Table options that the binlog omits. The source's table still shows them, perhaps under another name, unless they have changed since. */
import { type DdlStatement, quoteText, statementRenames, type TableName } from "@skein/mysql";
import { fateOf } from "./core/table-fate.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

interface UnloggedOption {
  /** Expressions over `information_schema.TABLES`: the table's value, and what it is if no session setting interferes. */
  readonly own: string;
  readonly usual: string;
  /** As ALTER TABLE names it. */
  readonly names: readonly string[];
}

const collationNames = ["CHARACTER SET", "COLLATE"];

/** The session's `default_storage_engine`, or the global one if that cannot be determined. Null if the statement names an engine. */
export async function sessionEngine(
  options: DdlHandlerOptions,
  place: PlaceName,
  keywords: string,
  signal: AbortSignal,
): Promise<string | null> {
  if (/ ENGINE = /.test(keywords)) return null;
  const engine = { own: "ENGINE", usual: "@@global.default_storage_engine", names: ["ENGINE"] };
  const { own, usual } = await valueAtCreation(options, engine, place, keywords, signal);
  return own ?? usual;
}

/** The collation that a table inherited from a temporary one. Null if it is the schema's default, or unknown. */
export async function inheritedCollation(
  options: DdlHandlerOptions,
  place: PlaceName,
  keywords: string,
  signal: AbortSignal,
): Promise<string | null> {
  const usual = `(SELECT DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${quoteText(place.schema)})`;
  const collation = { own: "TABLE_COLLATION", usual, names: collationNames };
  return (await valueAtCreation(options, collation, place, keywords, signal)).own;
}

/** The collation that the statement gave its table. Null if the table is gone, and "unknown" if it has had another since, or was swapped out. */
export async function collationAtCreation(
  { source, pending }: Pick<DdlHandlerOptions, "source" | "pending">,
  place: PlaceName,
  keywords: string,
  signal: AbortSignal,
): Promise<{ readonly collation: string } | "unknown" | null> {
  const fate = await fateOfCreated(pending, place, keywords, signal);
  if (fate === null) {
    // At the swap of an online schema change, the target keeps its own table.
    const renames = (await pending.list(signal)).flatMap(statementRenames);
    const isIt = ({ schema, name }: TableName) => schema === place.schema && name === place.name;
    return renames.some(({ from }) => isIt(from)) && renames.some(({ to }) => isIt(to)) ? "unknown" : null;
  }
  const { rows } = await (await source()).query(`SELECT TABLE_COLLATION ${fromTables(fate.place)}`, signal);
  const collation = rows[0]?.[0];
  // The source may have moved on before it answered.
  const now = await fateOfCreated(pending, place, keywords, signal);
  if (now === null) return null;
  const isKept = now.place.name === fate.place.name && !now.alters.some((alter) => changesOption(alter, collationNames));
  return isKept && collation != null ? { collation } : "unknown";
}

/** Whether the table was compressed by MariaDB's `innodb_compression_default`. */
export async function isCompressedByDefault(
  options: DdlHandlerOptions,
  place: PlaceName,
  keywords: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (options.flavor !== "mariadb" || / PAGE_COMPRESSED /.test(keywords)) return false;
  const own = `LOCATE(${quoteText("`PAGE_COMPRESSED`='ON'")}, CREATE_OPTIONS) > 0`;
  const compression = { own, usual: "0", names: ["PAGE_COMPRESSED", "`PAGE_COMPRESSED`"] };
  return (await valueAtCreation(options, compression, place, keywords, signal)).own !== null;
}

/** `own` is null if the table that the statement creates got the usual value, or if that can no longer be told. */
async function valueAtCreation(
  { source, pending }: DdlHandlerOptions,
  option: UnloggedOption,
  place: PlaceName,
  keywords: string,
  signal: AbortSignal,
): Promise<{ readonly own: string | null; readonly usual: string | null }> {
  const read = async (table: PlaceName) => {
    const { rows } = await (await source()).query(`SELECT MAX(${option.own}), ${option.usual} ${fromTables(table)}`, signal);
    return rows[0] ?? [];
  };
  const [present = null, usual = null] = await read(place);
  // Reading the binlog ahead is costly, and most tables are still there with the usual value.
  if (present === usual) return { own: null, usual };
  const fate = await fateOfCreated(pending, place, keywords, signal);
  if (fate === null || fate.alters.some((alter) => changesOption(alter, option.names))) return { own: null, usual };
  const [own = null] = fate.place === place ? [present] : await read(fate.place);
  return { own: own === usual ? null : own, usual };
}

async function fateOfCreated(pending: DdlHandlerOptions["pending"], place: PlaceName, keywords: string, signal: AbortSignal) {
  // The list begins with the current statement if that replaces a table.
  return fateOf(place, (await pending.list(signal)).slice(keywords.startsWith("CREATE OR REPLACE ") ? 1 : 0));
}

function fromTables({ schema, name }: PlaceName): string {
  return `FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`;
}

function changesOption(statement: DdlStatement, names: readonly string[]): boolean {
  return (
    statement.kind === "alterTable" &&
    statement.changes.some((change) =>
      change.kind === "options"
        ? change.options.some(({ name }) => names.includes(name))
        : change.kind === "convertCharset" && names.includes("COLLATE"),
    )
  );
}
