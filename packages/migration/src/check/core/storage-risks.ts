/** Engines and storage options that a table does not have in the target. */
import type { CodedError } from "@skein/base";
import { type DdlDialect, ddlErrors, quoteTable, type TableDefinition, targetCreateTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { stringOrName } from "../../target/core/shown-table.ts";

export function storageRisks(tables: readonly TableDefinition[], dialect: DdlDialect): CodedError[] {
  return storageWarnings(tables.map((table) => ({ name: quoteTable(table.schema, table.name), notes: notesOf(table, dialect) })));
}

/** What no target is given of a table, even in its family. Only the server's text of the table shows it. */
export function unmigratedStorage(create: string): string[] {
  if (!/DIRECTORY|mariadb-5\.3/.test(create)) return [];
  const code = create.replaceAll(stringOrName, "");
  return [
    ...(/\b(?:DATA|INDEX) DIRECTORY ?=/.test(code) ? ["its files go to the target's data folder, not to one of their own"] : []),
    ...(code.includes("/* mariadb-5.3 */") ? ["times in the format of MariaDB 5.3 get the current one, with the same values"] : []),
  ];
}

/** One warning per change, however many tables have it. */
export function storageWarnings(tables: readonly { readonly name: string; readonly notes: readonly string[] }[]): CodedError[] {
  const changes = tables.flatMap(({ name, notes }) => notes.map((note) => ({ note, name })));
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
