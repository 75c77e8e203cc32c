import type { MysqlEndpoint } from "@skein/mysql";
import type { DbConfig } from "./config/subtask-config.ts";

/** A configured source or target in the form that the MySQL client connects to. */
export function endpointOf({ host, port, user, password, session, tls }: DbConfig): MysqlEndpoint {
  return { host, port, user, password, session, ...(tls === null ? {} : { tls }) };
}
