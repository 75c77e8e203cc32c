/** GRANT and REVOKE, as changes to a copy of all accounts. */
import { notSupported } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { type Access, globalPrivileges, type Privilege } from "../context/privileges.ts";
import {
  type Account,
  type Accounts,
  accountKey,
  allPrivilegesAt,
  type Grant,
  type Level,
  privilegesAt,
  resolveAccount,
} from "./account.ts";
import { accountErrors } from "./errors.ts";

type GrantStatement = Extract<Ast.AccountStatement, { kind: "grant" | "revoke" }>;

const nameLengthMax = 64;

export function changeGrants(accounts: Map<string, Account>, statement: GrantStatement, context: PlanningContext): void {
  const level = levelOf(statement.level, context);
  const privileges = statement.privileges.flatMap((name) => privilegesNamed(name, level));
  for (const privilege of ["GRANT OPTION" as const, ...privileges]) requireAt(level, privilege, accounts, context.access);
  const isGrant = statement.kind === "grant";
  if (isGrant) checkLevel(level, privileges, context);
  for (const reference of statement.accounts) {
    const name = resolveAccount(reference, context.access.account);
    const account = accounts.get(accountKey(name));
    if (account === undefined) throw isGrant ? accountErrors.grantToNobody(name) : accountErrors.noSuchGrant(name);
    const before = grantAt(account, level);
    if (!isGrant && before === undefined && level.database !== undefined) throw accountErrors.noSuchGrant(name);
    const after = privilegesAt(level).filter((each) => (privileges.includes(each) ? isGrant : before?.privileges.includes(each)));
    const grants = account.grants.filter((grant) => grant !== before);
    if (after.length > 0) grants.push({ ...level, privileges: after });
    accounts.set(accountKey(name), { ...account, grants });
  }
}

export function revokeAll(accounts: Map<string, Account>, references: readonly Ast.AccountReference[], access: Access): void {
  access.require("CREATE USER");
  for (const reference of references) {
    const name = resolveAccount(reference, access.account);
    const account = accounts.get(accountKey(name));
    if (account === undefined) throw accountErrors.noSuchGrant(name);
    accounts.set(accountKey(name), { ...account, grants: [] });
  }
}

export function grantAt(account: Account | undefined, level: Level): Grant | undefined {
  return account?.grants.find((grant) => grant.database === level.database && grant.table === level.table);
}

/** A pattern can match more than the grantor's own pattern does, so granting on one takes that same pattern or a global privilege. */
function requireAt(level: Level, privilege: Privilege, accounts: Accounts, access: Access): void {
  const { database, table } = level;
  if (database === undefined || table !== undefined || !/[%_\\]/.test(database)) access.require(privilege, database, table);
  else if (!access.has(privilege) && !grantAt(accounts.get(accountKey(access.account)), level)?.privileges.includes(privilege))
    throw accountErrors.databaseDenied(access.account, database);
}

function checkLevel({ database = "", table }: Level, privileges: readonly Privilege[], { schema, virtualTable }: PlanningContext): void {
  if (Math.max(database.length, table?.length ?? 0) > nameLengthMax) throw accountErrors.tooLong("name", nameLengthMax);
  if (table === undefined || privileges.includes("CREATE")) return;
  if ((schema.table(database, table) ?? virtualTable(database, table)) === undefined) throw contextErrors.noSuchTable(database, table);
}

function levelOf(level: Ast.GrantLevel, context: PlanningContext): Level {
  if (level.kind === "global") return {};
  if (level.kind === "schema") return { database: databaseOf(level, context).toLowerCase() };
  return { database: databaseOf(level.table, context).toLowerCase(), table: level.table.name.toLowerCase() };
}

function privilegesNamed(name: string, level: Level): Privilege[] {
  if (name === "ALL") return allPrivilegesAt(level);
  if (name === "USAGE") return [];
  const privilege = globalPrivileges.find((each) => each === name);
  if (privilege === undefined) throw notSupported(`the privilege ${name}`);
  if (privilegesAt(level).includes(privilege)) return [privilege];
  throw level.table === undefined ? accountErrors.notForDatabases(name) : accountErrors.notForTables(name);
}
