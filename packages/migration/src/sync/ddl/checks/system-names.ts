/** A database that is named like a system database may get its first table after the prechecks. */
import { type QueryEvent, quoteIdentifier, type StatementOutline } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { concernedNames } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

export function warnOfSystemNames(options: DdlHandlerOptions, outline: StatementOutline, event: QueryEvent): void {
  if (outline.what.startsWith("drop")) return;
  for (const { schema, name } of concernedNames(outline, event.schema)) {
    if (!options.isLeftOutAsSystemTable(options.lowerCaseTableNames === 0 ? schema : schema.toLowerCase(), name)) continue;
    const warning = dmErrors.likeSystemSchema([quoteIdentifier(schema)]);
    options.definitions.warn(warning.detail, () => warning);
  }
}
