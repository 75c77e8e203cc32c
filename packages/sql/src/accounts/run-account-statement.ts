import type { Ast } from "@skein/mysql";
import type { SessionContext } from "../context/context.ts";
import type { AccountStore } from "./account-store.ts";
import { changeGrants, revokeAll } from "./grants.ts";
import { alterUsers, createUsers, dropUsers, renameUsers } from "./users.ts";

export function runAccountStatement(
  statement: Ast.AccountStatement,
  context: SessionContext,
  store: AccountStore,
  defaultPlugin: string,
): Promise<void> {
  return store.update(async (accounts) => {
    if (statement.kind === "createUser") await createUsers(accounts, statement, context, defaultPlugin);
    else if (statement.kind === "alterUser") await alterUsers(accounts, statement, context);
    else if (statement.kind === "renameUser") renameUsers(accounts, statement, context);
    else if (statement.kind === "dropUser") dropUsers(accounts, statement, context);
    else if (statement.kind === "revokeAll") revokeAll(accounts, statement.accounts, context.access);
    else changeGrants(accounts, statement, context);
  });
}
