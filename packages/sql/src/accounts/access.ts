import type { Ast } from "@skein/mysql";
import { type Access, databasePrivileges, type Privilege } from "../context/privileges.ts";
import { type Accounts, accountKey, type Grant } from "./account.ts";
import { accountErrors } from "./errors.ts";
import { isLike } from "./patterns.ts";

const isInformationSchema = (database: string | undefined) => database?.toLowerCase() === "information_schema";

/** An account that has been dropped may do nothing. */
export function accessOf(accounts: Accounts, account: Ast.Account): Access {
  const grants = accounts.get(accountKey(account))?.grants ?? [];
  const has: Access["has"] = (privilege, database, table) => {
    if (isInformationSchema(database)) return privilege === "SELECT";
    return grants.some((grant) => grant.privileges.includes(privilege) && covers(grant, database, table));
  };
  return {
    account: { user: account.user, host: account.host },
    has,
    require: (privilege, database, table) => {
      if (has(privilege, database, table)) return;
      if (database === undefined) throw accountErrors.privilegeNeeded(privilege);
      if (table === undefined || isInformationSchema(database)) throw accountErrors.databaseDenied(account, database);
      throw accountErrors.tableDenied(privilege, account, table);
    },
    canSee: (database, table) =>
      isInformationSchema(database) ||
      (table === undefined && has("SHOW DATABASES")) ||
      grants.some((grant) => grant.privileges.some(concernsData) && covers(grant, database, table ?? grant.table)),
    of: (definer) => {
      if (!accounts.has(accountKey(definer))) throw accountErrors.noDefiner(definer);
      return accessOf(accounts, definer);
    },
  };
}

const concernsData = (privilege: Privilege) => databasePrivileges.some((each) => each === privilege);

function covers(grant: Grant, database: string | undefined, table: string | undefined): boolean {
  if (grant.database === undefined) return true;
  if (database === undefined) return false;
  if (grant.table === undefined) return isLike(database.toLowerCase(), grant.database);
  return grant.database === database.toLowerCase() && grant.table === table?.toLowerCase();
}
