import type { Ast } from "@skein/mysql";

export const tablePrivileges = [
  "SELECT",
  "INSERT",
  "UPDATE",
  "DELETE",
  "CREATE",
  "DROP",
  "REFERENCES",
  "INDEX",
  "ALTER",
  "CREATE VIEW",
  "SHOW VIEW",
  "TRIGGER",
  "GRANT OPTION",
] as const;

export const databasePrivileges = [
  ...tablePrivileges,
  "LOCK TABLES",
  "CREATE TEMPORARY TABLES",
  "EXECUTE",
  "CREATE ROUTINE",
  "ALTER ROUTINE",
  "EVENT",
] as const;

export const globalPrivileges = [
  ...databasePrivileges,
  "RELOAD",
  "SHUTDOWN",
  "PROCESS",
  "FILE",
  "SHOW DATABASES",
  "SUPER",
  "REPLICATION SLAVE",
  "REPLICATION CLIENT",
  "CREATE USER",
] as const;

export type Privilege = (typeof globalPrivileges)[number];

/** What one account may do. Without a database the privilege must be global. Everyone may read information_schema. */
export interface Access {
  readonly account: Ast.Account;
  has(privilege: Privilege, database?: string, table?: string): boolean;
  /** Throws the "access denied" error that fits the level. */
  require(privilege: Privilege, database?: string, table?: string): void;
  /** Whether the account has any privilege on or within the object, and so may know that it exists. */
  canSee(database: string, table?: string): boolean;
  /** The rights of a view's definer. Throws if the account does not exist. */
  of(account: Ast.Account): Access;
}
