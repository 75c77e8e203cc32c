/**
 * The source's address may lead to another server in the middle of a copy, and that one may be behind. The rows must have every change
 * up to the copy's start and, if replication follows, up to their table's low watermark, since it skips those.
 */

import type { World } from "@skein/base";
import {
  type BinlogFileFacts,
  type Connection,
  formatPosition,
  type GtidSet,
  gtidSetSubtract,
  gtidSetUnion,
  listBinlogs,
  logOwner,
  type Position,
  parseGtidSet,
} from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import { confirmTrail, galeraNode, plainMark, readGaleraMark, wasUpAt } from "../../galera.ts";
import { landmarkOf, readSourceLog } from "../../relay/source-log.ts";
import { isLaterFile } from "../../sync/log/core/binlog-names.ts";
import { beyondBinlogState } from "../../sync/log/core/binlog-state.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";
import { replacedKey, storeWarning } from "../../target/row-warning-store.ts";
import type { CopyRun } from "../copy-run.ts";
import type { Admission } from "./source-link.ts";

/** A replica that keeps up has caught up by then. */
const waitCountMax = 10;
const waitMs = 100;

/** Tells later which server and which binlog the watermarks belong to. */
export async function readLandmark(
  world: World,
  { from, mode, enableGtid }: SubtaskConfig,
  connection: Connection,
  low: Position,
  signal: AbortSignal,
): Promise<Landmark> {
  const endpoint = endpointOf(from);
  // MySQL's clusters give a transaction one GTID, and each node an id of its own.
  const node = connection.flavor === "mariadb" ? await galeraNode(connection, signal) : null;
  const galera = node === null ? undefined : plainMark(node);
  try {
    const landmark = await landmarkOf(world, await readSourceLog(world, endpoint, signal), signal);
    if (landmark !== undefined)
      return {
        ...landmark,
        galera: node !== null && enableGtid ? await readGaleraMark(world, endpoint, connection, node, signal) : galera,
      };
  } catch (error) {
    signal.throwIfAborted();
    if (mode !== "full" || !isServerFault(error)) throw error;
  }
  // Such a task needs neither a binlog nor an account that may read it.
  return { owner: await logOwner(connection, signal), file: low.file, sizeBytes: low.offset, createdSeconds: 0, galera };
}

/** @param landmark of the server on which the copy began; unknown if it began as the load of another tool's dump */
export function createAdmission(run: CopyRun, begin: Position, landmark: Landmark | undefined): Admission {
  const servers = new WeakMap<Connection, string>();
  let isAlone = true;
  let hasWarned = false;
  return async (connection, signal) => {
    if (landmark === undefined) return;
    const { owner } = landmark;
    let server = servers.get(connection);
    if (server === undefined) {
      server = await identify(run, landmark, connection, signal);
      if (server === owner && isAlone && run.config.mode !== "full") await refuseOlderLog(run, begin, connection, signal);
      servers.set(connection, server);
    }
    // Once another server may have given a watermark, the first one can be behind too.
    isAlone &&= server === owner;
    if (isAlone) return;
    await refuseBehind(run, { begin, owner, server }, connection, signal);
    if (server === owner || hasWarned) return;
    // The address may lead back before replication looks.
    await storeWarning(run, replacedKey, dmErrors.sourceReplaced([owner, server]), signal);
    hasWarned = true;
  };
}

/** The server's id, or the name of another node of the Galera cluster, since that may have the same id. */
async function identify({ world, config }: CopyRun, landmark: Landmark, connection: Connection, signal: AbortSignal): Promise<string> {
  const { galera, createdSeconds } = landmark;
  const owner = await logOwner(connection, signal);
  const node = galera === undefined ? null : await galeraNode(connection, signal);
  if (node === null || node.cluster !== galera?.cluster || node.name === galera.name) return owner;
  if (config.mode === "full") return node.name;
  if (!config.enableGtid) return (await wasUpAt(connection, createdSeconds, signal)) ? node.name : owner;
  await confirmTrail(world, endpointOf(config.from), galera, node, signal);
  return node.name;
}

/** A clone or a restored backup has the source's id, so only its binlog tells that it is behind. */
async function refuseOlderLog(run: CopyRun, begin: Position, connection: Connection, signal: AbortSignal): Promise<void> {
  const marks = [begin, ...lowsOf(run)];
  const files = await listBinlogs(connection, signal);
  const missing = marks.find((mark) => !hasLogged(files, mark));
  if (missing === undefined) return;
  // The watermark may be in another server's files, or in those before a reset that kept the GTIDs.
  const { gtidSet } = begin;
  if (run.config.enableGtid && gtidSet !== null && (await lackedGtids(connection, unionOf(gtidSet, marks), signal)) === "") return;
  throw dmErrors.logReset([formatPosition(missing)]);
}

/** A file that was purged counts as logged. */
function hasLogged(files: readonly BinlogFileFacts[], { file, offset }: Position): boolean {
  const same = files.find((each) => each.file === file);
  return same === undefined ? isLaterFile(file, files[0]?.file ?? "") : same.sizeBytes >= offset;
}

/** Of the tables that are being read. */
const lowsOf = ({ tables }: CopyRun): Position[] => tables.flatMap(({ row }) => (row.state === "copying" ? (row.low ?? []) : []));

const unionOf = (first: GtidSet, marks: readonly Position[]): GtidSet =>
  marks.reduce((all, { gtidSet }) => (gtidSet === null ? all : gtidSetUnion(all, gtidSet)), first);

async function refuseBehind(
  run: CopyRun,
  { begin, owner, server }: { readonly begin: Position; readonly owner: string; readonly server: string },
  connection: Connection,
  signal: AbortSignal,
): Promise<void> {
  const isReplicated = run.config.mode !== "full";
  // Its nodes have the same rows, but may number their transactions differently.
  if (!isReplicated && (await galeraNode(connection, signal))?.isWorking === true) return;
  if (begin.gtidSet === null || (isReplicated ? !run.config.enableGtid : begin.gtidSet.isEmpty)) {
    if (server === owner) return;
    throw dmErrors.otherSource([formatPosition(begin), owner, server]);
  }
  const needed = unionOf(begin.gtidSet, isReplicated ? lowsOf(run) : []);
  for (let waits = 0; ; waits++) {
    const lacking = await lackedGtids(connection, needed, signal);
    if (lacking === "") return;
    if (waits === waitCountMax) throw dmErrors.sourceBehind([server, lacking]);
    await run.world.clock.sleep(waitMs, signal);
  }
}

async function lackedGtids(connection: Connection, needed: GtidSet, signal: AbortSignal): Promise<string> {
  const { flavor } = connection;
  // A MariaDB replica need not log what it applies.
  const sets = flavor === "mysql" ? "@@GLOBAL.gtid_executed" : "@@GLOBAL.gtid_slave_pos, @@GLOBAL.gtid_binlog_state";
  const [applied, state] = (await connection.query(`SELECT ${sets}`, signal)).rows[0] ?? [];
  const lacking = gtidSetSubtract(needed, parseGtidSet(applied ?? "", flavor)).toString();
  return flavor === "mysql" ? lacking : beyondBinlogState(lacking, state ?? "").join();
}
