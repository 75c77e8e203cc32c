/** Lists a server's replicas. */
import { parseTextRow } from "../core/result-packets.ts";
import type { Connection } from "./connection.ts";
import { MysqlServerError } from "./errors.ts";

/** The host name that our streams register with, to distinguish them from real replicas. */
export const replicaHost = "dm-worker";

export interface ListedReplica {
  readonly serverId: number;
  /** The registered host name. MariaDB falls back to the client's address. */
  readonly host: string;
}

const statements = { mariadb: ["SHOW SLAVE HOSTS"], mysql: ["SHOW REPLICAS", "SHOW SLAVE HOSTS"] } as const;

/** Replicas whose connections are open, or were until a moment ago. Null when the account may not see them. */
export async function listReplicas(connection: Connection, signal?: AbortSignal): Promise<readonly ListedReplica[] | null> {
  for (const statement of statements[connection.flavor]) {
    try {
      const replicas: ListedReplica[] = [];
      for await (const { bytes, count, starts, ends } of connection.streamRows(statement, signal === undefined ? {} : { signal })) {
        for (let index = 0; index < count; index++) {
          // Rows of MySQL up to 8.0 lack their last column when the replica has no UUID, so only the first two are read.
          const [id, host] = parseTextRow(bytes, starts[index] as number, ends[index] as number, 2, "utf8");
          replicas.push({ serverId: Number(id), host: host ?? "" });
        }
      }
      return replicas;
    } catch (error) {
      if (!(error instanceof MysqlServerError)) throw error;
      // Refused, or not known to this version.
    }
  }
  return null;
}
