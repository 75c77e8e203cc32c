/** Asks the servers which statement of a stalled unit is waiting, and for whom. */
import { quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Blocker } from "../unit.ts";
import { addedIdPrefix } from "./saved-scopes.ts";
import { metaName, type Probe } from "./servers.ts";

const name = "`(?:[^`]|``)+`";
const qualifiedName = new RegExp(`${name}\\.${name}`);

/** A read of the copy that waits for a lock. Its sessions are not registered, so they are recognised by account and host. */
export async function findSourceWait(source: Probe, signal: AbortSignal): Promise<Blocker | null> {
  const origin = "USER, SUBSTRING_INDEX(HOST, ':', 1)";
  const rows = await source.ask(
    `SELECT TIME, STATE, INFO FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for%' AND TIME >= 1 AND INFO REGEXP '^(SELECT|SHOW|FLUSH|LOCK) '
      AND (${origin}) = (SELECT ${origin} FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID()) ORDER BY TIME DESC LIMIT 1`,
    signal,
  );
  const [seconds, state, statement = ""] = (rows instanceof Error ? undefined : rows[0]) ?? [];
  if (state === undefined) return null;
  return {
    what: `${qualifiedName.exec(statement)?.[0] ?? "a table"} is locked in the source (${state}); the task has waited ${seconds} s`,
    nextStep: "End the LOCK TABLES or schema change that uses it; SHOW PROCESSLIST in the source lists the sessions.",
  };
}

/** The copy begins no table while one is prepared, since its rows are in the binlog but not visible. */
export async function findPreparedWait(source: Probe, signal: AbortSignal): Promise<Blocker | null> {
  const rows = await source.ask("XA RECOVER", signal);
  if (rows instanceof Error || rows.length === 0) return null;
  return {
    what: `prepared XA transactions in the source: ${rows.length}; the copy waits up to 10 minutes for them`,
    nextStep: "Commit them or roll them back; XA RECOVER in the source lists them.",
  };
}

/** Null if nothing waits, or the target does not say. Statements are not quoted, because they contain rows. */
export async function findTargetWait(target: Probe, config: SubtaskConfig, signal: AbortSignal): Promise<Blocker | null> {
  const first = async (sql: string) => {
    const rows = await target.ask(sql, signal);
    return rows instanceof Error ? undefined : rows[0];
  };
  const own = `SELECT connection_id FROM ${metaName(config, "fence_connection")} WHERE id = ${quoteText(config.sourceId)} OR id LIKE '${addedIdPrefix(config)}%'`;
  const [id, seconds, state = "", statement = ""] =
    (await first(
      `SELECT ID, TIME, STATE, LEFT(INFO, 400) FROM information_schema.PROCESSLIST WHERE ID IN (${own}) AND INFO IS NOT NULL AND TIME >= 1 ORDER BY TIME DESC`,
    )) ?? [];
  if (id === undefined) return null;
  const [holder, locked] =
    (await first(`SELECT blocking_pid, locked_table FROM sys.innodb_lock_waits WHERE waiting_pid = ${Number(id)}`)) ?? [];
  if (holder !== undefined)
    return {
      what: `session ${holder} of the target holds a row lock in ${locked}; the task has waited ${seconds} s`,
      nextStep: `End that session's transaction, or run KILL ${holder} in the target.`,
    };
  const table = qualifiedName.exec(statement)?.[0];
  // MySQL names the holder only if performance_schema is on.
  const waiting = `SELECT 1 FROM information_schema.INNODB_TRX WHERE trx_mysql_thread_id = ${Number(id)} AND trx_state = 'LOCK WAIT'`;
  if ((await first(waiting)) !== undefined)
    return {
      what: `a transaction of the target holds a row lock${table === undefined ? "" : ` in ${table}`}; the task has waited ${seconds} s`,
      nextStep: "End that transaction; information_schema.INNODB_TRX in the target lists the open ones.",
    };
  return {
    what: `a statement${table === undefined ? "" : ` on ${table}`} has run for ${seconds} s in session ${id} of the target${state === "" ? "" : ` (${state})`}`,
    nextStep: /lock/i.test(state)
      ? "End the transaction or LOCK TABLES that uses this table; SHOW PROCESSLIST in the target lists the sessions."
      : "Wait. Index builds and schema changes of large tables take time.",
  };
}
