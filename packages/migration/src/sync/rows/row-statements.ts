/** Changes of rows that a session has logged as statements. What they did cannot be repeated exactly. */
import { lowerName, quoteTable, type StatementOutline } from "@skein/mysql";
import { hasWritingFunction } from "../../check/source-programs.ts";
import { dmErrors } from "../../errors.ts";
import { isSystemSchema } from "../../filter/core/table-filter.ts";
import { nullWhenClosed } from "../../target/target-errors.ts";
import { excerpt } from "../core/excerpt.ts";
import { calledNames, joinedNames, type MentionedName, mentionedNames } from "../ddl/core/mentioned-names.ts";
import { treatmentOf } from "../ddl/core/statement-treatment.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import type { LoggedDdl } from "../ddl/logged-ddl.ts";

/** Throws 36014, unless only system tables are concerned or a filter's pattern ignores the statement. */
export async function refuseRowStatement(
  options: DdlHandlerOptions,
  logged: LoggedDdl,
  outline: StatementOutline,
  signal: AbortSignal,
): Promise<void> {
  const { eventFilter, definitions, lowerCaseTableNames } = options;
  const { event } = logged;
  const body = event.sql.slice(outline.variables.length === 0 ? 0 : outline.bodyStart);
  const text = lowerCaseTableNames === 1 ? lowerName(body) : body;
  const named = mentionedNames(text, event.schema, dialectOf(options, logged));
  if (isSystemSchema(event.schema) && !(await mentionsMigrated(options, named, signal))) return;
  const subject = named.find(({ isSubject }) => isSubject) ?? { schema: event.schema, name: "" };
  if (!eventFilter.ignoresText(subject.schema, subject.name, event.sql)) throw dmErrors.statementInBinlog([excerpt(event.sql)]);
  // A pattern that is meant for schema changes may match a word in a value, and one for another table may match a join with this one.
  for (const { schema, name } of [subject, ...joinedNames(text, event.schema, dialectOf(options, logged))]) {
    if (eventFilter.ignoresAllRows(schema, name) || !(await isInTarget(options, schema, name, signal))) continue;
    const table = quoteTable(schema, name);
    const reason = "a filter's `sql-pattern` has ignored a change of its rows that was logged as a statement";
    definitions.warn(`${table} statement`, () => dmErrors.rowsInDoubt([table, reason]));
  }
}

/** MariaDB lets a function write to other tables while it fills a new temporary table, and logs only the statement that calls it. */
export async function refuseWritingQuery(
  options: DdlHandlerOptions,
  logged: LoggedDdl,
  outline: StatementOutline,
  signal: AbortSignal,
): Promise<void> {
  const called = options.flavor === "mariadb" ? calledNames(logged.event.sql, dialectOf(options, logged)) : [];
  if (called.length > 0 && (await hasWritingFunction(await options.source(), called, signal)))
    await refuseRowStatement(options, logged, outline, signal);
}

/** For any statement that an operator skips. Through joins, views, triggers and functions, it may have changed any table. */
export function warnOfSkippedRows({ definitions }: DdlHandlerOptions, { outline, event }: LoggedDdl): void {
  if (outline === null || (treatmentOf(outline).kind !== "refuse" && !outline.hasQuery)) return;
  const reason = `\`binlog skip\` has left out ${excerpt(event.sql)}`;
  definitions.warn(reason, () => dmErrors.rowsInDoubt(["any table that a skipped statement changes", reason]));
}

const dialectOf = ({ flavor, sourceVersion }: DdlHandlerOptions, { sqlMode }: LoggedDdl) => ({ flavor, version: sourceVersion, sqlMode });

/** The target tells the name of a table from that of a column. */
async function mentionsMigrated(options: DdlHandlerOptions, named: readonly MentionedName[], signal: AbortSignal): Promise<boolean> {
  for (const { schema, name, isSubject } of named)
    if (isSubject ? options.tables.isWanted(schema, name) : await isInTarget(options, schema, name, signal)) return true;
  return false;
}

async function isInTarget({ tables, router }: DdlHandlerOptions, schema: string, name: string, signal: AbortSignal): Promise<boolean> {
  if (name === "" || !tables.isWanted(schema, name)) return false;
  const to = router.route(schema, name);
  return (await tables.targetDefinition(to.schema, to.table, signal).catch(nullWhenClosed)) !== null;
}
