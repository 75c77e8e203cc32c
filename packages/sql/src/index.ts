/** The SQL server: MySQL's protocol and dialect on a transactional storage engine. */

export { type Account, newAccount } from "./accounts/account.ts";
export { hashPassword } from "./accounts/passwords.ts";
export { evictFenced } from "./catalog/leases.ts";
export { globalPrivileges, type Privilege } from "./context/privileges.ts";
export { listenForClients } from "./protocol/listener.ts";
export { runTidbServer } from "./server/main.ts";
export { makeSpillFolder } from "./server/spill-folder.ts";
export { openSqlService, type SqlService } from "./session/sql-service.ts";
export { serverVersion } from "./session/variables/definitions.ts";
