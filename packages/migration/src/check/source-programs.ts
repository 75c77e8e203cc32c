/** The source's triggers and functions. They run inside other statements, and the binlog does not tell all that they do. */
import type { CodedError } from "@skein/base";
import { type Connection, quoteTable, quoteText, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { isCascading } from "../sync/rows/core/foreign-key-roles.ts";

export interface SourceProgram {
  readonly schema: string;
  /** Quoted, with its schema. */
  readonly name: string;
  readonly body: string;
  /** Such as `BEFORE UPDATE`; empty for a function. */
  readonly timing: string;
}

/** Those that the account may see. */
export async function readPrograms(source: Connection, signal: AbortSignal): Promise<SourceProgram[]> {
  const triggers = await source.query(
    "SELECT TRIGGER_SCHEMA, TRIGGER_NAME, ACTION_STATEMENT, ACTION_TIMING, EVENT_MANIPULATION FROM information_schema.TRIGGERS",
    signal,
  );
  const functions = await source.query(
    "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_DEFINITION FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'FUNCTION'",
    signal,
  );
  return [...triggers.rows, ...functions.rows].map((row) => {
    const [schema = "", name = "", body = "", ...timing] = row.map((cell) => cell ?? "");
    return { schema, name: quoteTable(schema, name), body, timing: timing.join(" ") };
  });
}

/** Whether a stored function with one of these names, in any schema, is not declared to leave tables unchanged. */
export async function hasWritingFunction(source: Connection, names: readonly string[], signal: AbortSignal): Promise<boolean> {
  const sql =
    "SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'FUNCTION' AND SQL_DATA_ACCESS NOT IN ('NO SQL', 'READS SQL DATA') " +
    `AND ROUTINE_NAME IN (${names.map((name) => quoteText(name)).join()}) LIMIT 1`;
  return (await source.query(sql, signal)).rows.length > 0;
}

/** For a source that does not log cascades. */
export async function switchedCheckRisks(
  source: Connection,
  tables: readonly TableDefinition[],
  signal: AbortSignal,
): Promise<CodedError[]> {
  const cascading = tables.filter(({ foreignKeys }) => foreignKeys.some(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate])));
  const schemas = new Set(cascading.map(({ schema }) => schema));
  return (schemas.size === 0 ? [] : await readPrograms(source, signal))
    .filter(({ schema, body }) => schemas.has(schema) && /\bforeign_key_checks\s*:?=/i.test(body))
    .map(({ name }) => dmErrors.switchedChecks([name]));
}
