/** The SHOW statements about sessions and accounts. Those about the schema are passed on. */
import type { Ast } from "@skein/mysql";
import { showCreateUser, showGrants } from "../accounts/show-accounts.ts";
import type { SessionContext } from "../context/context.ts";
import { globalPrivileges } from "../context/privileges.ts";
import type { RowsResult } from "../context/result.ts";
import { emptyFields, integer, type Listing, listing, text } from "../introspection/fields.ts";
import { filterListing } from "../introspection/filter-listing.ts";
import { runShow } from "../introspection/run-show.ts";
import { sessionErrors } from "./errors.ts";
import { sessionValue } from "./read-variable.ts";
import type { SessionState } from "./session-state.ts";
import { listProcesses } from "./session-tables.ts";
import { definitions, variableNamed, variableNames } from "./variables/definitions.ts";

export async function show(state: SessionState, statement: Ast.Show, context: SessionContext): Promise<RowsResult> {
  const { accounts, snapshots, engine, catalog } = state.service;
  switch (statement.what) {
    case "variables":
      return filterListing(listVariables(state, statement.scope), statement, context);
    case "status":
      return filterListing(listStatus(state), statement, context);
    case "processlist":
      return listProcesses(state, statement.full);
    case "warnings":
    case "errors":
      return listConditions(state, statement.what, statement.limit);
    case "grants":
      return showGrants(accounts.current(), statement.account, context.access);
    case "createUser":
      return showCreateUser(accounts.current(), statement.account, context.access);
    case "privileges":
      return listing(globalPrivileges, { Privilege: text(String), Context: text(""), Comment: text("") });
    case "masterStatus":
      if (!context.access.has("SUPER")) context.access.require("REPLICATION CLIENT");
      return listing([await snapshots.issue(engine.storage, catalog)], {
        File: text("tidb-binlog"),
        Position: integer(BigInt),
        Binlog_Do_DB: text(""),
        Binlog_Ignore_DB: text(""),
        Executed_Gtid_Set: text(""),
      });
    case "replicaStatus":
      return listing([], emptyFields("Replica_IO_State Source_Host Source_User Source_Port"));
    case "charsets":
    case "collations":
    case "columns":
    case "createDatabase":
    case "createTable":
    case "createView":
    case "databases":
    case "engines":
    case "events":
    case "functionStatus":
    case "indexes":
    case "plugins":
    case "procedureStatus":
    case "tableStatus":
    case "tables":
    case "triggers":
      return runShow(statement, context);
  }
}

function listVariables(state: SessionState, scope: "global" | "session"): Listing {
  const names = variableNames.filter((name) => scope === "session" || definitions[variableNamed(name)].scope !== "session");
  return listing(names, {
    Variable_name: text(String),
    Value: text((name) =>
      scope === "session" ? sessionValue(state, variableNamed(name)) : state.service.globals.get(variableNamed(name)),
    ),
  });
}

function listStatus({ service: { statistics, sessions }, peer }: SessionState): Listing {
  const values = {
    Aborted_connects: statistics.failedConnections,
    Connections: statistics.connections,
    Plan_cache_hits: statistics.planCacheHits,
    Plan_cache_misses: statistics.planCacheMisses,
    Prepared_stmt_count: statistics.preparedStatements,
    Questions: statistics.statements,
    Slow_queries: statistics.slowStatements,
    Ssl_cipher: peer.cipher?.name ?? "",
    Ssl_version: peer.cipher?.version ?? "",
    Statement_retries: statistics.retries,
    Threads_connected: sessions.size,
    Threads_running: [...sessions.values()].filter(({ runningText }) => runningText !== null).length,
    Uptime: statistics.uptimeSeconds,
  };
  return listing(Object.entries(values), { Variable_name: text(([name]) => name), Value: text(([, value]) => String(value)) });
}

function listConditions({ diagnostics }: SessionState, what: "warnings" | "errors", limit: Ast.Limit | undefined): Listing {
  if (limit?.count.kind === "parameter" || limit?.offset?.kind === "parameter") throw sessionErrors.notPreparable();
  const all = diagnostics.conditions.filter(({ level }) => what === "warnings" || level === "Error");
  const start = Number(limit?.offset?.value ?? 0);
  return listing(all.slice(start, start + Number(limit?.count.value ?? all.length)), {
    Level: text(({ level }) => level),
    Code: integer(({ errno }) => errno),
    Message: text(({ message }) => message),
  });
}
