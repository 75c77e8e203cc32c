/** A source that does not flush both its redo log and its binlog at each commit can lose, in a crash, transactions from only one of them. */
import type { World } from "@skein/base";
import { compareBinlogFiles, firstOffset, MysqlServerError, openBinlogStream, openConnection } from "@skein/mysql";
import { variable } from "../check/source-facts.ts";
import { formatOf, type SourceLog } from "../relay/source-log.ts";
import type { Landmark } from "../target/checkpoint-store.ts";

/** Each takes a connection. */
const filesMax = 200;

/** The first file since the landmark that ends with such a crash, or null. */
export async function fileOfLossyCrash(world: World, log: SourceLog, known: Landmark, signal: AbortSignal): Promise<string | null> {
  const files = log.files.filter(({ file }) => compareBinlogFiles(file, known.file) >= 0).slice(-filesMax);
  if (files.length < 2) return null;
  await using source = await openConnection(world, log.endpoint, { mode: "text", signal });
  const flushesRedo = !["0", "2"].includes(await variable(source, "innodb_flush_log_at_trx_commit", signal));
  if (flushesRedo && (await variable(source, "sync_binlog", signal)) === "1") return null;
  for (const [at, { file, sizeBytes }] of files.entries()) {
    const next = files[at + 1];
    if (next === undefined || (await formatOf(world, log, next.file, signal))?.isAtStartup !== true) continue;
    const offset = file === known.file && known.sizeBytes <= sizeBytes ? known.sizeBytes : firstOffset;
    if (!(await endsWithShutdown(world, log, file, offset, signal))) return file;
  }
  return null;
}

async function endsWithShutdown(world: World, log: SourceLog, file: string, offset: number, signal: AbortSignal): Promise<boolean> {
  const start = { file, offset, gtidSet: null };
  try {
    for await (const events of openBinlogStream(world, log.endpoint, { serverId: 0, start, untilEnd: true, retryCountMax: 0, signal }))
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
