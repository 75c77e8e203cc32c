/** The schema in which tasks keep their checkpoints. */
import { checkFormat, type World } from "@skein/base";
import { type Connection, type MysqlEndpoint, openConnection } from "@skein/mysql";
import { createMetaSchema, dropMetaTables, fitsNameLimit, metaTable, textLiteral, textOf } from "./core/meta-tables.ts";
import { codedTargetError, isMissingTable } from "./target-errors.ts";

type Server = Pick<Connection, "query">;

export async function hasSchema(server: Server, schema: string, signal?: AbortSignal): Promise<boolean> {
  const sql = `SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${textLiteral(schema)}`;
  return (await server.query(sql, signal)).rows.length > 0;
}

/** The statement that creates it, if it is needed. In MySQL even IF NOT EXISTS can wait for the transaction of a worker that has frozen. */
export async function missingMetaSchema(server: Server, metaSchema: string, signal: AbortSignal): Promise<string[]> {
  return (await hasSchema(server, metaSchema, signal)) ? [] : [createMetaSchema(metaSchema)];
}

/** Throws `newerFormat`. Returns the sources whose records are in the current format. */
export async function checkMetaFormat(server: Server, metaSchema: string, task: string, signal?: AbortSignal): Promise<string[]> {
  if (!fitsNameLimit(task, "meta_format")) return [];
  const sql = `SELECT \`id\`, \`format\` FROM ${metaTable(metaSchema, task, "meta_format")}`;
  const { rows } = await server.query(sql, signal).catch((error: unknown) => {
    if (!isMissingTable(error)) throw error;
    return { rows: [] };
  });
  return rows.filter(([, format]) => checkFormat("meta schema", `${metaSchema} of task ${task}`, format)).map(([id]) => textOf(id ?? ""));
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
    await checkMetaFormat(connection, task.metaSchema, task.name, signal);
    for (const sql of dropMetaTables(task)) await connection.execute(sql, signal);
  } catch (error) {
    throw codedTargetError(error, "DROP TABLE of the checkpoints");
  }
}
