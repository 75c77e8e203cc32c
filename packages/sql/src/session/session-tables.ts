/** The virtual tables that show sessions, jobs and accounts. */
import { decodeUtf8 } from "@skein/expression";
import { accountKey } from "../accounts/account.ts";
import { jobsTable } from "../admin/list-jobs.ts";
import type { VirtualTable } from "../context/context.ts";
import { emptyFields, integer, type Listing, listing, text, yesOrNo } from "../introspection/fields.ts";
import type { SessionState } from "./session-state.ts";

const listings = new Map<string, (state: SessionState) => Listing>([
  ["information_schema.processlist", (state) => withUpperCaseNames(listProcesses(state, true))],
  ["information_schema.user_privileges", (state) => listPrivileges(state, "global")],
  ["information_schema.schema_privileges", (state) => listPrivileges(state, "database")],
  ["information_schema.table_privileges", (state) => listPrivileges(state, "table")],
  ["mysql.user", listUsers],
  // There are no roles, but `mariadb-dump --system=users` reads these.
  ["mysql.role_edges", () => listing([], emptyFields("FROM_HOST FROM_USER TO_HOST TO_USER WITH_ADMIN_OPTION"))],
  ["mysql.default_roles", () => listing([], emptyFields("HOST USER DEFAULT_ROLE_HOST DEFAULT_ROLE_USER"))],
]);

const isJobsTable = (database: string, name: string) => `${database}.${name}`.toLowerCase() === "information_schema.ddl_jobs";

export const isSessionTable = (database: string, name: string): boolean =>
  listings.has(`${database}.${name}`.toLowerCase()) || isJobsTable(database, name);

/** Holds the rows of this moment, so a plan that reads it must not be cached. */
export function sessionTable(state: SessionState, database: string, name: string): VirtualTable | undefined {
  if (isJobsTable(database, name)) return jobsTable(state.service.catalog.state);
  const found = listings.get(`${database}.${name}`.toLowerCase())?.(state);
  return found && { columns: found.columns, rows: () => found.batches };
}

export function listProcesses({ service, access }: SessionState, isFull: boolean): Listing {
  const nowMs = service.world.clock.monotonicMs();
  const visible = [...service.sessions.values()].filter(({ login }) => login.account.user === access.account.user || access.has("PROCESS"));
  return listing(visible, {
    Id: integer(({ peer }) => peer.id),
    User: text(({ login }) => login.account.user),
    Host: text(({ peer }) => `${peer.address}:${peer.port}`),
    db: text(({ database }) => database ?? undefined),
    Command: text(({ runningText }) => (runningText === null ? "Sleep" : "Query")),
    Time: integer(({ sinceMs }) => Math.trunc((nowMs - sinceMs) / 1000)),
    State: text(({ isInTransaction, hasLockedTables }) =>
      [isInTransaction && "in transaction", hasLockedTables && "locking tables"].filter(Boolean).join(", "),
    ),
    Info: text(({ runningText }) => (runningText === null ? undefined : decodeUtf8(runningText.slice(0, isFull ? 4096 : 100)))),
  });
}

function withUpperCaseNames(all: Listing): Listing {
  return { ...all, columns: all.columns.map(({ name, type }) => ({ name: name.toUpperCase(), type })) };
}

function listUsers({ service, access }: SessionState): Listing {
  access.require("SELECT", "mysql", "user");
  return listing([...service.accounts.current().values()], {
    Host: text(({ host }) => host),
    User: text(({ user }) => user),
    plugin: text(({ plugin }) => plugin),
    authentication_string: text(({ hash }) => hash),
    ssl_type: text(({ requiresTls }) => (requiresTls ? "ANY" : "")),
    account_locked: text(({ isLocked }) => (isLocked ? "Y" : "N")),
  });
}

function listPrivileges({ service, access }: SessionState, level: "global" | "database" | "table"): Listing {
  const [hasDatabase, hasTable] = [level !== "global", level === "table"];
  const held = [...service.accounts.current().values()]
    .filter((account) => access.has("SELECT", "mysql", "user") || accountKey(account) === accountKey(access.account))
    .flatMap(({ user, host, grants }) => grants.map((grant) => ({ ...grant, grantee: `'${user}'@'${host}'` })))
    .filter(({ database, table }) => (database !== undefined) === hasDatabase && (table !== undefined) === hasTable)
    .flatMap((grant) => grant.privileges.filter((each) => each !== "GRANT OPTION").map((privilege) => ({ ...grant, privilege })));
  return listing(held, {
    GRANTEE: text(({ grantee }) => grantee),
    TABLE_CATALOG: text("def"),
    ...(hasDatabase && { TABLE_SCHEMA: text(({ database }) => database) }),
    ...(hasTable && { TABLE_NAME: text(({ table }) => table) }),
    PRIVILEGE_TYPE: text(({ privilege }) => privilege),
    IS_GRANTABLE: yesOrNo(({ privileges }) => privileges.includes("GRANT OPTION")),
  });
}
