/** Compares a relay log with the binlog that the source has now. */

import type { World } from "@skein/base";
import {
  type BinlogFileFacts,
  type Connection,
  compareBinlogFiles,
  firstOffset,
  gtidSetAt,
  gtidSetContains,
  listBinlogs,
  logOwner,
  logStatus,
  type MysqlEndpoint,
  openConnection,
  type Position,
  parseGtidSet,
  withoutFolder,
} from "@skein/mysql";
import type { SourceConfig } from "../config/source-config.ts";
import { dmErrors } from "../errors.ts";
import { beyondBinlogState } from "../sync/log/core/binlog-state.ts";
import type { Landmark } from "../target/checkpoint-store.ts";
import { readToEnd } from "./read-to-end.ts";
import type { Segment } from "./segment.ts";

export interface SourceLog {
  readonly endpoint: MysqlEndpoint;
  readonly flavor: "mysql" | "mariadb";
  readonly owner: string;
  /** The server's part of a segment's name. */
  readonly server: string;
  readonly files: readonly BinlogFileFacts[];
  readonly unlogged: string;
}

export async function readSourceLog(world: World, endpoint: MysqlEndpoint, signal: AbortSignal): Promise<SourceLog> {
  await using connection = await openConnection(world, endpoint, { mode: "text", signal });
  const { flavor } = connection;
  const owner = await logOwner(connection, signal);
  const domain = flavor === "mariadb" ? `${(await connection.query("SELECT @@GLOBAL.gtid_domain_id", signal)).rows[0]?.[0]}-` : "";
  const unlogged = await unloggedGtids(connection, owner, signal);
  return { endpoint, flavor, owner, server: domain + owner, unlogged, files: await listBinlogs(connection, signal) };
}

/** Other servers' transactions that this one has, but not in its binlog. They are all that is left of a spell as a replica. */
async function unloggedGtids(connection: Connection, owner: string, signal: AbortSignal): Promise<string> {
  const read = async (name: string) => (await connection.query(`SELECT @@GLOBAL.${name}`, signal)).rows[0]?.[0] ?? "";
  if (connection.flavor === "mariadb") return beyondBinlogState(await read("gtid_slave_pos"), await read("gtid_binlog_state")).join();
  const purged = (await read("gtid_purged")).split(/,\s*/);
  return purged.filter((gtids) => !gtids.startsWith(owner)).join();
}

/** For display. The GTIDs may be a little newer than the offset, because an exact set can make a busy MariaDB read a whole file. */
export async function endOfLog(connection: Connection, signal: AbortSignal): Promise<Position> {
  const row = await logStatus(connection, signal);
  const gtids = row?.Executed_Gtid_Set ?? (await connection.query("SELECT @@GLOBAL.gtid_binlog_pos", signal)).rows[0]?.[0];
  return { file: row?.File ?? "", offset: Number(row?.Position ?? 0), gtidSet: parseGtidSet(gtids ?? "", connection.flavor) };
}

/** False after a failover or a reset of the binlog, and when either side has lost the place where the segment ended. */
export async function continues(world: World, log: SourceLog, segment: Segment, end: Position, signal: AbortSignal): Promise<boolean> {
  const sizeBytes = log.files.find(({ file }) => file === end.file)?.sizeBytes ?? 0;
  if (log.owner !== segment.owner || sizeBytes < end.offset) return false;
  if (end.offset === firstOffset) return true;
  if (((await world.disk.stat(segment.pathOf(end.file)))?.sizeBytes ?? 0) < end.offset) return false;
  // A reset reuses file names. The time of a file's first event tells them apart.
  await using copy = await world.disk.open(segment.pathOf(end.file), { readOnly: true });
  return Buffer.from(await copy.read(firstOffset, 4)).readUInt32LE() === (await createdSecondsOf(world, log, end.file, signal));
}

/** Undefined if the source has no binlog. */
export async function landmarkOf(world: World, log: SourceLog, signal: AbortSignal): Promise<Landmark | undefined> {
  const last = log.files.at(-1);
  return (
    last && { owner: log.owner, unlogged: log.unlogged, ...last, createdSeconds: await createdSecondsOf(world, log, last.file, signal) }
  );
}

/** The time of a file's first event; 0 if the source sends none. */
export async function createdSecondsOf(world: World, log: SourceLog, file: string, signal: AbortSignal): Promise<number> {
  return (await formatOf(world, log, file, signal))?.timestamp ?? 0;
}

/** A file's first event. */
export async function formatOf(world: World, log: SourceLog, file: string, signal: AbortSignal) {
  const start = { file, offset: firstOffset, gtidSet: null };
  for await (const events of readToEnd(world, log.endpoint, { start, signal })) {
    const format = events.find((event) => event.kind === "format");
    if (format !== undefined) return format;
  }
  return null;
}

/** The file named by the source's settings; null if they name none. */
export async function configuredStart(world: World, log: SourceLog, source: SourceConfig, signal: AbortSignal): Promise<string | null> {
  const name = withoutFolder(source.relayBinlogName);
  const gtids = source.relayBinlogGtid;
  if (source.enableGtid && gtids !== "") {
    const { endpoint, flavor } = log;
    for (const { file } of log.files.toReversed()) {
      const before = await gtidSetAt(world, endpoint, { file, offset: firstOffset, gtidSet: null }, { serverId: 0, flavor, signal });
      if (gtidSetContains(parseGtidSet(gtids, flavor), before)) return file;
    }
    throw dmErrors.relayStartGone([gtids]);
  }
  if (name === "") return null;
  if (!log.files.some(({ file }) => compareBinlogFiles(file, name) === 0)) throw dmErrors.relayStartGone([name]);
  return name;
}
