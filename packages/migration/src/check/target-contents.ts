/** What the target's existing tables bring with them that would make their rows differ from the source's. */
import type { CodedError } from "@skein/base";
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { readNameFolding } from "../sync/server-defaults.ts";

type Server = Pick<Connection, "query">;

/**
 * Triggers on the tables that a task writes, and names among those that mean one table in the target.
 * `tables`: quoted names. `decode`: for a connection that returns bytes.
 */
export async function writtenTableRisks(
  target: Server,
  tables: ReadonlySet<string>,
  signal: AbortSignal,
  decode = (text: string) => text,
): Promise<{ readonly sameTables: CodedError[]; readonly triggers: CodedError[] }> {
  const fold = await readNameFolding(target, signal);
  const spellings = Map.groupBy(tables, fold);
  const sameTables = [...spellings.values()].flatMap((names) => (names.length > 1 ? dmErrors.sameTargetTable([names.toSorted()]) : []));
  const sql = "SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME FROM information_schema.TRIGGERS";
  const triggers = (await rowsOrNone(target, sql, signal)).flatMap((row) => {
    const [schema = "", table = "", trigger = ""] = row.map((cell) => decode(cell ?? ""));
    const name = quoteTable(schema, table);
    return spellings.has(fold(name)) ? dmErrors.targetTrigger([trigger, name]) : [];
  });
  return { sameTables, triggers };
}

export async function leftoverRisks(target: Connection, tables: ReadonlySet<string>, signal: AbortSignal): Promise<CodedError[]> {
  // A locked table must not hold up the prechecks.
  await rowsOrNone(target, "SET SESSION lock_wait_timeout = 1", signal);
  const risks: CodedError[] = [];
  for (const name of tables)
    if ((await rowsOrNone(target, `SELECT 1 FROM ${name} LIMIT 1`, signal)).length > 0) risks.push(dmErrors.targetNotEmpty([name]));
  return risks;
}

/** Missing privileges are another check's subject. */
async function rowsOrNone(target: Server, sql: string, signal: AbortSignal) {
  try {
    return (await target.query(sql, signal)).rows;
  } catch (error) {
    if (error instanceof MysqlServerError) return [];
    throw error;
  }
}
