/** INSERTs of a dump that the target accepts, although they do not fit their table's definition. */
import {
  type ByteString,
  type ColumnDefinition,
  isRowEnd,
  isRowStart,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import { insertedColumns, subjectOf } from "./split-sql.ts";

interface FileTable {
  readonly schema: string;
  readonly table: string;
  readonly writtenName: ByteString | null;
  readonly definition: TableDefinition;
}

interface Doubt {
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
