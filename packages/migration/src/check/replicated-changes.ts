/** A replica or a Galera node leaves other servers' changes out of its binlog unless `log_slave_updates` is on. */
import type { CodedError } from "@skein/base";
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import { hasRowsWithoutTransactions } from "../copy/core/row-rules.ts";
import { dmErrors } from "../errors.ts";
import { galeraNode } from "../galera.ts";
import { refusalIn } from "../target/target-errors.ts";
import type { CheckProblem } from "./core/report.ts";
import { type Source, variable } from "./source-facts.ts";

export async function replicatedChangeProblems(source: Connection, signal: AbortSignal): Promise<CheckProblem[]> {
  const role = await unloggedReplicaRole(source, signal);
  const problem = "log_slave_updates is OFF, so its binlog lacks the changes that it receives; set it to ON";
  if (role === "receiving") return [{ severity: "fail", short_error: `the source replicates from another server, and ${problem}` }];
  return role === "resting" ? [{ severity: "warn", short_error: `the source has been a replica, and ${problem} if it still is one` }] : [];
}

/** It repeats a primary's statement that failed halfway, keeps the same rows, and logs none of them. */
export async function failedStatementRisks({ subtask, connection, tables }: Source, signal: AbortSignal): Promise<CodedError[]> {
  const first = tables.find(({ definition }) => definition !== null && hasRowsWithoutTransactions(definition));
  if (first === undefined || connection.flavor !== "mariadb" || (await visibleRole(connection, signal)) !== "receiving") return [];
  return [dmErrors.unloggedFailures([subtask.sourceId, quoteTable(first.schema, first.table)])];
}

type Role = "receiving" | "resting" | "primary";

/** "primary" also for a replica that logs what it receives. */
export async function unloggedReplicaRole(source: Connection, signal: AbortSignal): Promise<Role> {
  return (await logsReceived(source, signal)) ? "primary" : await replicaRole(source, signal);
}

export async function logsReceived(source: Connection, signal: AbortSignal): Promise<boolean> {
  const settings = [await variable(source, "log_slave_updates", signal), await variable(source, "log_replica_updates", signal)];
  return !settings.includes("OFF");
}

export function replicaRole(server: Connection, signal: AbortSignal): Promise<Role> {
  return server.flavor === "mariadb" ? mariadbRole(server, signal) : mysqlRole(server, signal);
}

/** SHOW SLAVE STATUS would need a further privilege. */
async function mariadbRole(source: Connection, signal: AbortSignal): Promise<Role> {
  const { rows } = await source.query("SHOW GLOBAL STATUS LIKE 'Slaves_running'", signal);
  if (Number(rows[0]?.[1]) > 0 || (await galeraNode(source, signal)) !== null) return "receiving";
  return (await variable(source, "gtid_slave_pos", signal)) === "" ? "primary" : "resting";
}

async function mysqlRole(source: Connection, signal: AbortSignal): Promise<Role> {
  const channels = await mysqlChannels(source, signal);
  if (channels.length === 0) return "primary";
  return channels.some(({ isApplying }) => isApplying) ? "receiving" : "resting";
}

/** One for each primary that the server is set up to replicate from. */
export async function mysqlChannels(server: Pick<Connection, "query">, signal: AbortSignal) {
  const { columns, rows } = await mysqlReplicaStatus(server, signal);
  const [running = -1, uuid = -1] = ["_SQL_Running", "_UUID"].map((end) => columns.findIndex(({ name }) => name.endsWith(end)));
  return rows.map((row) => ({ isApplying: row[running] === "Yes", primaryUuid: row[uuid] }));
}

/** "primary" also if the account may not ask. */
export async function visibleRole(connection: Connection, signal: AbortSignal): ReturnType<typeof replicaRole> {
  try {
    return await replicaRole(connection, signal);
  } catch (error) {
    if (error instanceof MysqlServerError) return "primary";
    throw error;
  }
}

/** Whether a replica may still log changes that its primary has committed already. True if it is known to be one, but not how far it is. */
export async function mayLag(server: Connection, signal: AbortSignal): Promise<boolean> {
  // In MariaDB the question needs a privilege that only a replica's account is asked to have.
  if (server.flavor === "mariadb" && (await visibleRole(server, signal)) !== "receiving") return false;
  try {
    const status = server.flavor === "mariadb" ? server.query("SHOW ALL SLAVES STATUS", signal) : mysqlReplicaStatus(server, signal);
    const { columns, rows } = await status;
    const [running = -1, behind = -1] = [/_SQL_Running$/, /^Seconds_Behind_/].map((pattern) =>
      columns.findIndex(({ name }) => pattern.test(name)),
    );
    return rows.some((row) => row[running] === "Yes" && row[behind] !== "0");
  } catch (error) {
    if (error instanceof MysqlServerError) return server.flavor === "mariadb";
    throw error;
  }
}

function mysqlReplicaStatus(server: Pick<Connection, "query">, signal: AbortSignal) {
  return server.query("SHOW REPLICA STATUS", signal).catch((error: unknown) => {
    // Its name before 8.0.22.
    if (refusalIn(error)?.errno === 1064) return server.query("SHOW SLAVE STATUS", signal);
    throw error;
  });
}
