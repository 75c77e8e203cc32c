/** The schema in which tasks keep their checkpoints. */
import type { World } from "@skein/base";
import { type Connection, type MysqlEndpoint, openConnection } from "@skein/mysql";
import { createMetaSchema, dropMetaTables, textLiteral } from "./core/meta-tables.ts";
import { codedTargetError } from "./target-errors.ts";

type Server = Pick<Connection, "query">;

export async function hasSchema(server: Server, schema: string, signal?: AbortSignal): Promise<boolean> {
  const sql = `SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${textLiteral(schema)}`;
  return (await server.query(sql, signal)).rows.length > 0;
}

/** The statement that creates it, if it is needed. In MySQL even IF NOT EXISTS can wait for the transaction of a worker that has frozen. */
export async function missingMetaSchema(server: Server, metaSchema: string, signal: AbortSignal): Promise<string[]> {
  return (await hasSchema(server, metaSchema, signal)) ? [] : [createMetaSchema(metaSchema)];
}

/** Drops all that a task keeps in the target. */
export async function removeMeta(
  world: World,
  endpoint: MysqlEndpoint,
  task: { readonly name: string; readonly metaSchema: string },
  signal?: AbortSignal,
): Promise<void> {
  try {
    await using connection = await openConnection(world, endpoint, { mode: "bytes", ...(signal === undefined ? {} : { signal }) });
    if (!(await hasSchema(connection, task.metaSchema, signal))) return;
    for (const sql of dropMetaTables(task)) await connection.execute(sql, signal);
  } catch (error) {
    throw codedTargetError(error, "DROP TABLE of the checkpoints");
  }
}
