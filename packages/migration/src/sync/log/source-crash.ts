/**
 * A source that does not flush both its redo log and its binlog at each commit can lose, in a crash, transactions from only one of them.
 * A table without transactions keeps half a statement that was never logged.
 */
import type { World } from "@skein/base";
import { compareBinlogFiles, firstOffset, MysqlServerError, openConnection } from "@skein/mysql";
import { variable } from "../../check/source-facts.ts";
import { lacksTransactions } from "../../copy/core/row-rules.ts";
import { listTables } from "../../copy/source/source.ts";
import { readToEnd } from "../../relay/read-to-end.ts";
import { formatOf, type SourceLog } from "../../relay/source-log.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";

/** Each takes a connection. */
const filesMax = 200;

type TableTest = (schema: string, table: string) => boolean;

/** The first file since the landmark that ends with such a crash, or null. */
export async function fileOfLossyCrash(
  world: World,
  log: SourceLog,
  known: Landmark,
  isMigrated: TableTest,
  signal: AbortSignal,
): Promise<string | null> {
  const files = log.files.filter(({ file }) => compareBinlogFiles(file, known.file) >= 0).slice(-filesMax);
  let mayLose: boolean | undefined;
  for (const [at, { file, sizeBytes }] of files.entries()) {
    const next = files[at + 1];
    if (next === undefined || (await formatOf(world, log, next.file, signal))?.isAtStartup !== true) continue;
    mayLose ??= await mayLoseChanges(world, log, isMigrated, signal);
    if (!mayLose) return null;
    const offset = file === known.file && known.sizeBytes <= sizeBytes ? known.sizeBytes : firstOffset;
    if (!(await endsWithShutdown(world, log, file, offset, signal))) return file;
  }
  return null;
}

async function mayLoseChanges(world: World, log: SourceLog, isMigrated: TableTest, signal: AbortSignal): Promise<boolean> {
  await using source = await openConnection(world, log.endpoint, { mode: "text", signal });
  if (["0", "2"].includes(await variable(source, "innodb_flush_log_at_trx_commit", signal))) return true;
  if ((await variable(source, "sync_binlog", signal)) !== "1") return true;
  const tables = await listTables(source, signal);
  return tables.some(({ schema, table, engine }) => lacksTransactions({ engine }) && isMigrated(schema, table));
}

async function endsWithShutdown(world: World, log: SourceLog, file: string, offset: number, signal: AbortSignal): Promise<boolean> {
  const start = { file, offset, gtidSet: null };
  try {
    for await (const events of readToEnd(world, log.endpoint, { start, signal }))
      for (const event of events) {
        if (event.end.file !== file) return false;
        if (event.kind === "stop") return true;
      }
  } catch (error) {
    // The server refuses to send an event that the crash has torn.
    if (!((error as Error).cause instanceof MysqlServerError)) throw error;
  }
  return false;
}
