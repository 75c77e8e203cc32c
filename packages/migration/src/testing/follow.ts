/** The servers' own replication, for tests. */
import type { DatabaseServer } from "@skein/servers";
import { expect } from "vitest";

/** By position, from the present on. Returns once the database `d` has arrived. */
export async function follow(replica: DatabaseServer, primary: DatabaseServer): Promise<void> {
  const isMysql = primary.family === "mysql";
  const [end] = await primary.sql(isMysql ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
  const { port, user, password } = primary;
  const place = `X_HOST = '127.0.0.1', X_PORT = ${port}, X_USER = '${user}', X_PASSWORD = '${password}', X_LOG_FILE = '${end?.["File"]}', X_LOG_POS = ${end?.["Position"]}`;
  await replica.sql(
    isMysql
      ? `CHANGE REPLICATION SOURCE TO ${place.replaceAll(/\bX_/g, "SOURCE_")}, GET_SOURCE_PUBLIC_KEY = 1; START REPLICA`
      : `CHANGE MASTER TO ${place.replaceAll(/\bX_/g, "MASTER_")}, MASTER_USE_GTID = no; START REPLICA`,
  );
  await primary.sql("CREATE DATABASE d");
  await expect.poll(() => replica.sql("SHOW DATABASES LIKE 'd'"), { timeout: 30_000 }).toHaveLength(1);
}
