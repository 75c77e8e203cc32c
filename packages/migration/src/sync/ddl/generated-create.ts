/**
 * For CREATE TABLE … SELECT, and for LIKE with a temporary table, the server logs a statement that it generates itself. Running
 * that statement under the logged session does not always produce the same table.
 */
import { type QueryEvent, quoteTable, quoteText, sqlModeNames } from "@skein/mysql";
import { clausesDroppingDefaults } from "../../copy/core/create-text.ts";
import { dropDefaults } from "../../copy/tables/structures.ts";
import { dmErrors } from "../../errors.ts";
import { excerpt } from "../core/excerpt.ts";
import { outlineEvent, tryCreateTable } from "./core/logged-statement.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { inheritedCollation } from "./unlogged-options.ts";

const generatedLayout = /^CREATE (?:OR REPLACE )?TABLE .*[`"] \(\n {2}[`"]/;
const doubtfulDefault = /^ {2}(`(?:[^`]|``)+`) [^'\n]* DEFAULT '(?:[^'\\?]|''|\\.)*\?/gm;
const noBackslashEscapes = 1n << 20n;
const utf8mb4GeneralCi = 45;

export async function correctGeneratedCreate(options: DdlHandlerOptions, event: QueryEvent, signal: AbortSignal): Promise<QueryEvent> {
  if (isCreateSelect(event)) {
    if (sqlModeNames(event.sqlMode ?? 0n, options.flavor).some((mode) => mode === "ANSI" || mode === "NO_FIELD_OPTIONS"))
      options.log.warn("in this SQL mode the source may omit AUTO_INCREMENT and ON UPDATE from the binlog; compare the definitions", {
        sql: excerpt(event.sql),
      });
    warnOfLostEmoji(options, event);
    // The text is always UTF-8 with backslash escapes, whatever the session uses.
    const sqlMode = event.sqlMode === null ? null : event.sqlMode & ~noBackslashEscapes;
    return { ...event, sqlMode, sql: Buffer.from(event.sqlBytes).toString("utf8"), clientCollation: utf8mb4GeneralCi };
  }
  if (!generatedLayout.test(event.sql)) return event;
  const outline = outlineEvent(event, options);
  if (outline === null || outline.optionsStart === null || outline.saysCharset) return event;
  const [place] = concernedNames(outline, event.schema);
  if (place === undefined || !options.tables.isWanted(place.schema, place.name)) return event;
  const collation = await inheritedCollation(options, place, outline.keywords, signal);
  if (collation === null) return event;
  const sql = `${event.sql.slice(0, outline.optionsStart)} COLLATE ${quoteText(collation)}${event.sql.slice(outline.optionsStart)}`;
  return { ...event, sql, sqlBytes: Buffer.from(sql), clientCollation: utf8mb4GeneralCi };
}

/** MariaDB logs the emoji of a default as it prints them, and no comparison of definitions can tell. */
function warnOfLostEmoji(options: DdlHandlerOptions, event: QueryEvent): void {
  const columns = options.flavor === "mariadb" ? [...event.sql.matchAll(doubtfulDefault)] : [];
  const outline = columns.length === 0 ? null : outlineEvent(event, options);
  const [place] = outline === null ? [] : concernedNames(outline, event.schema);
  if (place === undefined || !options.tables.isWanted(place.schema, place.name)) return;
  for (const [, column] of columns) {
    const name = `${quoteTable(place.schema, place.name)}.${column}`;
    options.definitions.warn(`emoji ${name}`, () => dmErrors.unprintableMember([name]));
  }
}

/** Call after the statement has created the table. A column from an outer join or an aggregate may have no default at all. */
export async function dropImpliedDefaults(
  { target, router, flavor }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  event: QueryEvent,
  assignments: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const definition = flavor === "mariadb" && isCreateSelect(event) ? tryCreateTable(event.sql, { flavor, schema }) : null;
  if (definition === null) return;
  await dropDefaults(target, router.route(schema, name), clausesDroppingDefaults(event.sql, definition, flavor), assignments, signal);
}

/** No other CREATE TABLE is logged inside a transaction. */
export function isCreateSelect({ sql, endsTransaction }: QueryEvent): boolean {
  return !endsTransaction && generatedLayout.test(sql);
}
