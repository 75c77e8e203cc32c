/** Engines and storage options that a target of another kind does not have. */
import type { CodedError } from "@skein/base";
import { type DdlDialect, ddlErrors, quoteTable, type TableDefinition, targetCreateTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

/** Whatever else a translation changes has a warning of its own. */
const aboutStorage = /^(?:storage engine|table option|attribute|index option|vector index) /;

/** One warning per change, however many tables have it. */
export function storageRisks(tables: readonly TableDefinition[], dialect: DdlDialect): CodedError[] {
  const changes = tables.flatMap((table) => notesOf(table, dialect).map((note) => ({ note, name: quoteTable(table.schema, table.name) })));
  return [...Map.groupBy(changes, ({ note }) => note)].map(([note, [first, ...others]]) =>
    dmErrors.storageDiffers([`${first?.name}${others.length === 0 ? "" : ` and ${others.length} more`}`, note]),
  );
}

function notesOf(table: TableDefinition, dialect: DdlDialect): string[] {
  try {
    return targetCreateTable(table, { dialect }).notes.filter((note) => aboutStorage.test(note));
  } catch (error) {
    // The precheck fails for that table.
    if (ddlErrors.noEqual.is(error)) return [];
    throw error;
  }
}
