/** Signs that a dump's rows are not in the target as they were in the source, although no statement fails. */
import {
  type ByteString,
  type ColumnDefinition,
  type ExecuteResult,
  encodingOf,
  isRowEnd,
  isRowStart,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import { insertedColumns, subjectOf } from "../dump/core/split-sql.ts";

interface FileTable {
  readonly schema: string;
  readonly table: string;
  readonly writtenName: ByteString | null;
  readonly definition: TableDefinition;
}

export interface Doubt {
  /** The same for all files of a table. */
  readonly key: string;
  readonly reason: string;
}

/** The columns of an INSERT that names none. */
export const listedColumns = ({ columns }: TableDefinition): ColumnDefinition[] => columns.filter(({ invisible }) => invisible !== true);

/** Returns a check for each INSERT of a file, which reports a doubt only once. */
export function insertDoubts(
  { schema, table, writtenName, definition }: FileTable,
  target: TableDefinition,
): (statement: ByteString) => Doubt[] {
  const own = quoteTable(schema, table);
  const knownNames = new Set([bytesOf(table), writtenName]);
  const stored = new Set(
    target.columns
      .filter((column) => column.generated === undefined && !isRowStart(column) && !isRowEnd(column))
      .map(({ name }) => name.toLowerCase()),
  );
  let needed = definition.columns.map(({ name }) => name).filter((name) => stored.has(name.toLowerCase()));
  return (statement) => {
    const doubts: Doubt[] = [];
    const subject = subjectOf(statement) ?? "";
    if (!knownNames.has(subject)) {
      knownNames.add(subject);
      doubts.push({ key: own, reason: `has rows of ${quoteIdentifier(textOf(subject))}, which were loaded as rows of ${own}` });
    }
    const names = insertedColumns(statement)?.map(textOf) ?? listedColumns(definition).map(({ name }) => name);
    const given = new Set(names.map((name) => name.toLowerCase()));
    const omitted = needed.filter((name) => !given.has(name.toLowerCase())).map(quoteIdentifier);
    if (omitted.length > 0) {
      needed = [];
      doubts.push({
        key: `${own} columns`,
        reason: `has no values for ${omitted.join(", ")} of ${own}, so its rows got the target's defaults`,
      });
    }
    return doubts;
  };
}

/** For another tool's INSERT. One that escapes with backslashes does so for seven characters only. */
export function escapeDoubts(statement: ByteString, { schema, table }: FileTable): Doubt[] {
  for (let at = statement.indexOf("\\"); at >= 0; at = statement.indexOf("\\", at + 2)) {
    if (`0nrZ\\'"`.includes(statement.charAt(at + 1))) continue;
    const own = quoteTable(schema, table);
    return [{ key: `${own} escapes`, reason: `seems to have backslashes that are not escaped, which changes the text of ${own}` }];
  }
  return [];
}

/** For a SET statement of a data file. The loader passes text on as bytes. */
export function settingDoubts(statement: ByteString, { schema, table, definition: { columns } }: FileTable): Doubt[] {
  const own = quoteTable(schema, table);
  const doubts: Doubt[] = [];
  const names = encodingOf(/\bNAMES\s+'?(\w+)/i.exec(statement)?.[1] ?? "binary");
  const other = columns.find(({ type }) => !["binary", "ascii", names].includes(encodingOf(type.charset ?? "binary")));
  if (names !== "binary" && other !== undefined)
    doubts.push({
      key: `${own} charset`,
      reason: `is in ${names}, but the text of ${quoteIdentifier(other.name)} was loaded as ${other.type.charset}`,
    });
  return doubts;
}

/** The time zone that a SET statement names; null if none. */
export const zoneOf = (statement: ByteString): string | null => /\bTIME_ZONE\s*=\s*['"]([^'"]+)/i.exec(statement)?.[1] ?? null;

/** The loader writes in UTC. A file that names no zone, as with `--skip-tz-utc`, is in that of the session that dumped it. */
export function zoneDoubts(zone: string | null, { schema, table, definition: { columns } }: FileTable): Doubt[] {
  if (/^(?:UTC|[-+]0?0:00)$/i.test(zone ?? "") || !columns.some(({ type }) => type.name === "timestamp")) return [];
  const said = zone === null ? "names no time zone, so its" : `is in the time zone ${zone}, but its`;
  return [{ key: `${quoteTable(schema, table)} zone`, reason: `${said} TIMESTAMP values were loaded as UTC` }];
}

/** What the target's answers show beyond what is `expected`. */
export function resultDoubts(
  results: readonly ExecuteResult[],
  { schema, table }: FileTable,
  expected: { readonly duplicates: boolean; readonly warnings: boolean },
): Doubt[] {
  const own = quoteTable(schema, table);
  const doubts: Doubt[] = [];
  // The answer for a single row has no counts.
  if (!expected.duplicates && results.some(({ info, affectedRows }) => affectedRows > Number(/\d+/.exec(info)?.[0] ?? 1)))
    doubts.push({ key: `${own} duplicates`, reason: `has keys that the dump has twice, and ${own} keeps only one row of each` });
  if (!expected.warnings && results.some(({ warnings }) => warnings > 0))
    doubts.push({ key: `${own} warnings`, reason: `has values that ${own} took only with a warning, and may have changed` });
  return doubts;
}
