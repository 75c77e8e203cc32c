import { collationNamed, type EvalContext, type Integer, type SessionFunctions, type SqlError } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { accountErrors } from "../accounts/errors.ts";
import type { Client } from "../context/context.ts";
import { contextErrors } from "../context/errors.ts";
import type { Access } from "../context/privileges.ts";
import type { Activity, Login, Peer } from "./activity.ts";
import { Diagnostics } from "./diagnostics.ts";
import { NamedLocks } from "./named-locks.ts";
import { PreparedStatements } from "./prepared-statements.ts";
import type { SessionTransaction } from "./session-transaction.ts";
import type { SnapshotPosition } from "./snapshot-positions.ts";
import type { SqlService } from "./sql-service.ts";
import { serverVersion, type VariableName } from "./variables/definitions.ts";
import { SessionVariables } from "./variables/session-variables.ts";
import { UserVariables } from "./variables/user-variables.ts";

/** Everything that the statements of a session read and change. */
export class SessionState implements Activity {
  readonly service: SqlService;
  readonly peer: Peer;
  readonly login: Login;
  readonly variables: SessionVariables;
  readonly prepared: PreparedStatements;
  readonly namedLocks: NamedLocks;
  readonly client: Client;
  database: string | null = null;

  /** Spans statements; one that autocommit starts and ends is not kept here. */
  transaction: SessionTransaction | null = null;
  /** From SET TRANSACTION. */
  nextTraits: ReadonlyMap<VariableName, string> | null = null;
  /** From tidb_snapshot. */
  position: SnapshotPosition | null = null;

  diagnostics: Diagnostics;
  previousDiagnostics: Diagnostics;
  lastInsertId: Integer = 0;
  rowCount = -1;
  foundRows = 0;

  runningText: ByteString | null = null;
  sinceMs: number;
  /** False once the running statement has sent rows, read a file or used a named lock. */
  canRetry = true;
  /** Replaced only after it has aborted: creating one for each statement is slow. */
  interruption = new AbortController();

  readonly warn: EvalContext["warn"] = (warning, level = "Warning") => this.diagnostics.add(warning, level);

  readonly functions: SessionFunctions = {
    database: () => this.database,
    user: () => `${this.login.account.user}@${this.peer.address}`,
    currentUser: () => `${this.login.account.user}@${this.login.account.host}`,
    version: () => serverVersion,
    connectionId: () => this.peer.id,
    lastInsertId: () => this.lastInsertId,
    setLastInsertId: (id) => {
      this.lastInsertId = id;
    },
    rowCount: () => this.rowCount,
    foundRows: () => this.foundRows,
    clockMicros: () => Math.round(this.service.world.clock.nowMs() * 1000),
    random: () => this.service.world.random.float(),
  };

  constructor(service: SqlService, peer: Peer, login: Login) {
    this.service = service;
    this.peer = peer;
    this.login = login;
    this.variables = variablesAtLogin(service, login);
    this.prepared = new PreparedStatements(service);
    this.namedLocks = new NamedLocks(service.engine.cluster, service.world.clock, peer.disconnect);
    this.diagnostics = new Diagnostics(this.variables);
    this.previousDiagnostics = this.diagnostics;
    this.sinceMs = service.world.clock.monotonicMs();
    this.client = {
      countsFoundRows: login.countsFoundRows,
      userVariables: new UserVariables(),
      warningCount: () => this.diagnostics.count,
      callLockFunction: (name, args) => {
        this.canRetry = false;
        return this.namedLocks.call(name, args, this.interruption.signal);
      },
      readFile: (name) => {
        this.canRetry = false;
        return peer.readFile(name);
      },
    };
    if (login.database !== null) this.use(login.database);
  }

  get access(): Access {
    return this.service.accounts.access(this.login.account);
  }

  get isInTransaction(): boolean {
    return this.transaction !== null;
  }

  get hasLockedTables(): boolean {
    return this.service.catalog.tableLocks.isHeldBy(this.peer.id);
  }

  use(name: string): void {
    if (!this.access.canSee(name)) throw accountErrors.databaseDenied(this.login.account, name);
    const found = name.toLowerCase() === "information_schema" ? "information_schema" : this.service.catalog.schema.database(name)?.name;
    if (found === undefined) throw contextErrors.unknownDatabase(name);
    this.database = found;
    this.variables.unset("character_set_database");
  }

  interrupt(reason: SqlError): void {
    if (this.runningText !== null) this.interruption.abort(reason);
  }
}

function variablesAtLogin({ globals }: SqlService, { collation, isInteractive }: Login): SessionVariables {
  const variables = new SessionVariables(globals);
  const { charset } = collationNamed(collation);
  variables.set("character_set_client", charset);
  variables.set("character_set_connection", charset);
  variables.set("character_set_results", charset);
  variables.set("collation_connection", collation);
  if (isInteractive) variables.set("wait_timeout", variables.get("interactive_timeout"));
  return variables;
}
