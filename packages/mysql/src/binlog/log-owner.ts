import type { Connection } from "../client/connection.ts";

/** Identifies the server that wrote a log. Files and offsets are meaningless on any other. */
export async function logOwner(connection: Connection, signal?: AbortSignal): Promise<string> {
  const { rows } = await connection.query(`SELECT @@GLOBAL.${connection.flavor === "mysql" ? "server_uuid" : "server_id"}`, signal);
  return rows[0]?.[0] ?? "";
}
