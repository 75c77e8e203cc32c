/** Event filters go by a table's name, so rows that they kept from the target may turn up under a name whose rows are wanted. */
import {
  type DdlStatement,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  type StatementOutline,
  schemaOfName,
  statementRenames,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { retiredBy } from "../shard/core/change.ts";
import { renamesOf } from "./core/rename-evidence.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** Warns if the statement renames or exchanges a table with ignored changes into one where they are not ignored. */
export function warnOfFilteredRows(
  { eventFilter, tables, definitions }: DdlHandlerOptions,
  outline: StatementOutline,
  event: QueryEvent,
): void {
  const [subject, exchanged] = ["subject", "exchanged"].map((role) => {
    const found = outline.names.find((each) => each.role === role);
    return found && { schema: schemaOfName(found, outline, event.schema), name: found.name };
  });
  const moves =
    subject && exchanged
      ? [
          { from: subject, to: exchanged },
          { from: exchanged, to: subject },
        ]
      : renamesOf(outline, event.schema);
  const ignores = ({ schema, name }: PlaceName, eventType: string) => eventFilter.decide({ schema, table: name, eventType }) === "ignore";
  for (const { from, to } of moves) {
    if (!tables.isWanted(from.schema, from.name) || !tables.isWanted(to.schema, to.name) || tables.isCopied(to.schema, to.name, event.end))
      continue;
    if (!["insert", "update", "delete"].some((eventType) => ignores(from, eventType) && !ignores(to, eventType))) continue;
    const names = [quoteTable(to.schema, to.name), quoteTable(from.schema, from.name)] as const;
    definitions.warnOfRows(names.join(), () => dmErrors.filteredRows([...names]));
  }
}

/** For a statement that a filter ignores. If it gives a name to another table or column, the target keeps the old one under that name. */
export async function warnOfReusedNames(
  { tables, router, definitions }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const warn = (schema: string, table: string, what: string) => {
    const name = quoteTable(schema, table);
    const reason = `a filter ignored the statement that replaced ${what}`;
    definitions.warnOfRows(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  };
  for (const { to } of statementRenames(statement)) {
    const route = router.route(to.schema ?? event.schema, to.name);
    if ((await tables.targetDefinition(route.schema, route.table, signal)) !== null) warn(to.schema ?? event.schema, to.name, "the table");
  }
  if (statement.kind !== "alterTable") return;
  const retired = new Set(statement.changes.flatMap(retiredBy));
  const reused = statement.changes
    .flatMap((change) => (change.kind === "renameColumn" ? change.to : "column" in change ? change.column.name : []))
    .find((name) => retired.has(name.toLowerCase()));
  if (reused !== undefined) warn(statement.table.schema ?? event.schema, statement.table.name, `the column ${quoteIdentifier(reused)}`);
}
