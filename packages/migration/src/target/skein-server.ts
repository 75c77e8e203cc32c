import type { Connection } from "@skein/mysql";

/** Skein's own SQL server has TiDB's version string. */
export async function isSkeinServer(server: Pick<Connection, "isTiDB" | "query">, signal: AbortSignal): Promise<boolean> {
  return server.isTiDB && (await server.query("SELECT @@version_comment", signal)).rows[0]?.[0]?.startsWith("Skein") === true;
}
