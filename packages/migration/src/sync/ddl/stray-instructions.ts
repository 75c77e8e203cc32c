/** An operator's statements pass the block-allow list like logged ones: one with a wrong name would be skipped, and a rename would drop. */
import {
  type Position,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  statementSchema,
  statementTables,
  withDefaultSchema,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { excerpt } from "../core/excerpt.ts";
import { parseAsServer } from "./core/logged-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** Throws 36061 if a statement that an operator has given for this position names something that the task does not migrate. */
export function refuseStrayInstructions(options: DdlHandlerOptions, start: Position, event: QueryEvent): void {
  const { operators, filter, online } = options;
  for (const written of operators.at(start).flatMap(({ sqls }) => parseAsServer(sqls.join(";\n"), options))) {
    const statement = withDefaultSchema(written, event.schema);
    const database = statementSchema(statement);
    const tables = statementTables(statement).map(({ schema = event.schema, name }) => ({ schema, name }));
    const strays = tables
      .filter(({ schema, name }) => !filter.tableAllowed(schema, name) && online?.isToolTable(schema, name) !== true)
      .map(({ schema, name }) => quoteTable(schema, name));
    if (database !== undefined && !filter.schemaAllowed(database)) strays.push(quoteIdentifier(database));
    if (strays.length === 0) continue;
    const names = strays.join(", ");
    const advice = "give it again with the source's names, which the routes then translate, or run it in the target and use `binlog skip`";
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`your statement names ${names}, which the task does not migrate; ${advice}`));
  }
}
