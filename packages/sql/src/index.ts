/** The SQL server: MySQL's protocol and dialect on a transactional storage engine. */

export { type Account, newAccount } from "./accounts/account.ts";
export { hashPassword } from "./accounts/passwords.ts";
export { evictFenced } from "./catalog/leases.ts";
export { globalPrivileges, type Privilege } from "./context/privileges.ts";
export { type Cluster, type Ownership, type ServerInfo } from "./engine/cluster.ts";
export type { EngineTable, Extension } from "./engine/engine.ts";
export { type Engine } from "./engine/engine.ts";
export { engineErrors } from "./engine/errors.ts";
export { type Overlay, overlaid, unlessHidden } from "./engine/overlay.ts";
export { limitPairs, scanPairs } from "./engine/scan-pairs.ts";
export {
  type CommitOptions,
  type DuplicateError,
  defaultLockWaitMs,
  type LockOptions,
  type PairOptions,
  type Reader,
  type Savepoint,
  type ScanRequest,
  type StatementOptions,
  type Storage,
  type Transaction,
  type TransactionOptions,
} from "./engine/storage.ts";
export { Subscriptions } from "./engine/subscriptions.ts";
export { transact } from "./engine/transact.ts";
export { WriteBuffer } from "./engine/write-buffer.ts";
export { columnsOf, type Fields, integer as integerField, listing, text as textField } from "./introspection/fields.ts";
export { listenForClients } from "./protocol/listener.ts";
export { runTidbServer } from "./server/main.ts";
export { makeSpillFolder } from "./server/spill-folder.ts";
export { openSqlService, type SqlService } from "./session/sql-service.ts";
export { serverVersion } from "./session/variables/definitions.ts";
