import { type Ast, quoteIdentifier, quoteText } from "@skein/mysql";
import type { Access } from "../context/privileges.ts";
import { type RowsResult, textResult } from "../context/result.ts";
import { type Account, type Accounts, accountKey, allPrivilegesAt, type Grant, resolveAccount } from "./account.ts";
import { accountErrors } from "./errors.ts";
import { grantAt } from "./grants.ts";

const quoteAccount = ({ user, host }: Ast.Account) => `${quoteIdentifier(user)}@${quoteIdentifier(host)}`;

export function showGrants(accounts: Accounts, reference: Ast.AccountReference, access: Access): RowsResult {
  const account = visibleAccount(accounts, reference, access);
  const grants = [grantAt(account, {}) ?? { privileges: [] }, ...account.grants.filter((grant) => grant.database !== undefined)];
  return textResult(
    [`Grants for ${account.user}@${account.host}`],
    grants.map((grant) => [grantText(grant, account)]),
  );
}

export function showCreateUser(accounts: Accounts, reference: Ast.AccountReference, access: Access): RowsResult {
  const account = visibleAccount(accounts, reference, access);
  const hash = access.has("SELECT", "mysql", "user") ? account.hash : "<secret>";
  const clauses = [
    `CREATE USER ${quoteAccount(account)} IDENTIFIED WITH '${account.plugin}' AS ${quoteText(hash)}`,
    account.requiresTls ? "REQUIRE SSL" : "REQUIRE NONE",
    account.isLocked ? "ACCOUNT LOCK" : "ACCOUNT UNLOCK",
  ];
  return textResult([`CREATE USER for ${account.user}@${account.host}`], [[clauses.join(" ")]]);
}

function visibleAccount(accounts: Accounts, reference: Ast.AccountReference, access: Access): Account {
  const name = resolveAccount(reference, access.account);
  if (accountKey(name) !== accountKey(access.account)) access.require("SELECT", "mysql", "user");
  const account = accounts.get(accountKey(name));
  if (account === undefined) throw accountErrors.noSuchGrant(name);
  return account;
}

function grantText(grant: Grant, account: Account): string {
  const all = allPrivilegesAt(grant);
  const held = all.filter((privilege) => grant.privileges.includes(privilege));
  const privileges = held.length === all.length ? "ALL PRIVILEGES" : held.join(", ") || "USAGE";
  const level = [grant.database, grant.table].map((name) => (name === undefined ? "*" : quoteIdentifier(name))).join(".");
  const option = grant.privileges.includes("GRANT OPTION") ? " WITH GRANT OPTION" : "";
  return `GRANT ${privileges} ON ${level} TO ${quoteAccount(account)}${option}`;
}
