/** Engines and storage options that a target of another kind does not have. */
import type { CodedError } from "@skein/base";
import { type DdlDialect, ddlErrors, quoteTable, type TableDefinition, targetCreateTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

/** One warning per change, however many tables have it. */
export function storageRisks(tables: readonly TableDefinition[], dialect: DdlDialect): CodedError[] {
  const changes = tables.flatMap((table) => notesOf(table, dialect).map((note) => ({ note, name: quoteTable(table.schema, table.name) })));
  return [...Map.groupBy(changes, ({ note }) => note)].map(([note, [first, ...others]]) =>
    dmErrors.storageDiffers([`${first?.name}${others.length === 0 ? "" : ` and ${others.length} more`}`, note]),
  );
}

/** Whatever else a translation changes has a warning of its own. */
function notesOf(table: TableDefinition, dialect: DdlDialect): string[] {
  const notes: string[] = [];
  const note = (text: string, isStorage = false) => {
    if (isStorage) notes.push(text);
  };
  try {
    targetCreateTable(table, { dialect, note });
    return notes;
  } catch (error) {
    // The precheck fails for that table.
    if (ddlErrors.noEqual.is(error)) return [];
    throw error;
  }
}
