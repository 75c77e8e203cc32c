import {
  type Collation,
  collationNamed,
  collationOfCharset,
  collations,
  decodeUtf8,
  defaultCollationName,
  fromCharset,
} from "@skein/expression";
import { charsetOfCollation } from "@skein/mysql";
import { type Account, newAccount } from "../accounts/account.ts";
import { accountErrors } from "../accounts/errors.ts";
import { accountFor, isLocalhost } from "../accounts/patterns.ts";
import type { Login } from "../session/activity.ts";
import type { SqlService } from "../session/sql-service.ts";
import type { Authenticator, Exchange } from "./authenticator.ts";
import { protocolErrors } from "./errors.ts";
import { capability, type LoginRequest } from "./packets.ts";

/** Stands in for unknown users, so that they get the same exchange as a wrong password. */
const nobody: Account = { ...newAccount({ user: "", host: "" }), hash: `*${"0".repeat(40)}` };

/** Decides whether a client gets in, and as which account. */
export async function logIn(
  service: SqlService,
  authenticator: Authenticator,
  request: LoginRequest,
  exchange: Exchange,
  address: string,
): Promise<Login> {
  const collation = collationWithId(request.collationId);
  const user = decodeUtf8(fromCharset(request.user, collation.charset));
  const database = decodeUtf8(fromCharset(request.database, collation.charset));
  if (service.globals.isOn("require_secure_transport") && !exchange.isSecure) throw accountErrors.tlsRequired();

  const account = accountFor(service.accounts.current(), user, address);
  const { isValid, hasPassword } = await authenticator.check(account ?? nobody, request, exchange);
  if (account === undefined || !isValid) throw accountErrors.loginDenied({ user, host: address }, hasPassword);
  if (account.isLocalUntilPassword && account.hash === "" && !isLocalhost(address))
    throw accountErrors.onlyFromLocalhost({ user, host: address });
  if (account.isLocked) throw accountErrors.locked(account);
  if (account.requiresTls && !exchange.hasTls) throw accountErrors.tlsRequired();

  const reserved = service.accounts.access(account).has("SUPER") ? 1 : 0;
  if (service.sessions.size >= service.globals.number("max_connections") + reserved) throw protocolErrors.tooManyConnections();
  return {
    account,
    database: database === "" ? null : database,
    collation: collation.name,
    countsFoundRows: (request.capabilities & capability.foundRows) !== 0,
    isInteractive: (request.capabilities & capability.interactive) !== 0,
  };
}

/** An unsupported charset is refused: reading it as UTF-8 would misread both text and escapes. */
function collationWithId(id: number): Collation {
  const charset = charsetOfCollation(id);
  if (charset === null) return collationNamed(defaultCollationName);
  return collations.find((collation) => collation.id === id) ?? collationOfCharset(charset);
}
