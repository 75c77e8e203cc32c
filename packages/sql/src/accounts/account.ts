import type { Ast } from "@skein/mysql";
import { databasePrivileges, globalPrivileges, type Privilege, tablePrivileges } from "../context/privileges.ts";
import type { AuthPlugin } from "./passwords.ts";

/** Stored as JSON. */
export interface Account extends Ast.Account {
  readonly plugin: AuthPlugin;
  readonly hash: string;
  readonly requiresTls: boolean;
  readonly isLocked: boolean;
  /** While it has no password, it logs in only from localhost. */
  readonly isLocalUntilPassword?: boolean;
  readonly grants: readonly Grant[];
}

/** Names are in lower case. Without a table, the database is a LIKE pattern; without either, the level is global. */
export interface Level {
  readonly database?: string;
  readonly table?: string;
}

export interface Grant extends Level {
  readonly privileges: readonly Privilege[];
}

/** By `accountKey`. */
export type Accounts = ReadonlyMap<string, Account>;

export const accountKey = ({ user, host }: Ast.Account): string => JSON.stringify([user, host]);

export function newAccount({ user, host }: Ast.Account): Account {
  return { user, host, plugin: "mysql_native_password", hash: "", requiresTls: false, isLocked: false, grants: [] };
}

export function privilegesAt({ database, table }: Level): readonly Privilege[] {
  if (table !== undefined) return tablePrivileges;
  return database === undefined ? globalPrivileges : databasePrivileges;
}

/** What ALL PRIVILEGES stands for. */
export const allPrivilegesAt = (level: Level): Privilege[] => privilegesAt(level).filter((privilege) => privilege !== "GRANT OPTION");

export const resolveAccount = (reference: Ast.AccountReference, current: Ast.Account): Ast.Account =>
  reference === "currentUser" ? current : reference;
