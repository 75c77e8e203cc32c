/** A statement that runs in the task's own source is logged there again. */
import type { StatementOutline } from "@skein/mysql";
import { isSystemSchema } from "../../../filter/core/table-filter.ts";
import { concernedNames } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { LoggedDdl } from "../logged-ddl.ts";

/** Throws 26157 if the statement would change a table or schema that the task reads. */
export function refuseWriteToSource(
  { refuseOwnSource, tables, filter }: DdlHandlerOptions,
  outline: StatementOutline,
  logged: LoggedDdl,
): void {
  if (refuseOwnSource === null) return;
  const { event } = logged;
  const names = concernedNames(outline, event.schema);
  const followed = names.filter(({ schema, name }) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end));
  for (const { schema, name } of followed.length === 0 ? [] : logged.unfiltered(followed)) refuseOwnSource(schema, name);
  const schema = outline.names[0]?.schema ?? event.schema;
  if (names.length === 0 && !isSystemSchema(schema) && filter.schemaAllowed(schema) && logged.isLetPass()) refuseOwnSource(schema, "");
}
