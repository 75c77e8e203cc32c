import type { MysqlEndpoint } from "@skein/mysql";
import type { DbConfig } from "./config/subtask-config.ts";

/** Settings that change what a query returns or when it commits. Neither a server's defaults nor the user's session may decide them. */
export const fixedSession: Readonly<Record<string, string>> = {
  sql_mode: "STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION",
  autocommit: "1",
  completion_type: "NO_CHAIN",
  sql_select_limit: "18446744073709551615",
  sql_big_selects: "1",
  sql_safe_updates: "0",
  sql_auto_is_null: "0",
  sql_quote_show_create: "1",
};

/** A configured source or target in the form that the MySQL client connects to. */
export function endpointOf({ host, port, user, password, session, tls }: DbConfig): MysqlEndpoint {
  return { host, port, user, password, session: { ...session, ...fixedSession }, ...(tls === null ? {} : { tls }) };
}
