/**
 * The source's address may lead to another server in the middle of a copy, and that one may be behind. The rows must have every change
 * up to the copy's start and, if replication follows, up to their table's low watermark, since it skips those.
 */

import type { World } from "@skein/base";
import {
  type Connection,
  formatPosition,
  type GtidSet,
  gtidSetSubtract,
  gtidSetUnion,
  logOwner,
  type Position,
  parseGtidSet,
} from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { confirmTrail, galeraNode, readGaleraMark } from "../galera.ts";
import { landmarkOf, readSourceLog } from "../relay/source-log.ts";
import { beyondBinlogState } from "../sync/core/binlog-state.ts";
import type { Landmark } from "../target/checkpoint-store.ts";
import type { CopyRun } from "./copy-run.ts";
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
): Promise<Landmark | undefined> {
  // Its account may not be allowed to read the binlog.
  if (mode === "full") return { owner: await logOwner(connection, signal), file: low.file, sizeBytes: low.offset, createdSeconds: 0 };
  const endpoint = endpointOf(from);
  const landmark = await landmarkOf(world, await readSourceLog(world, endpoint, signal), signal);
  return landmark && { ...landmark, galera: enableGtid ? await readGaleraMark(world, endpoint, connection, signal) : undefined };
}

/** @param landmark of the server on which the copy began; unknown if an earlier version began it */
export function createAdmission(run: CopyRun, begin: Position, landmark: Landmark | undefined): Admission {
  const servers = new WeakMap<Connection, string>();
  let isAlone = true;
  return async (connection, signal) => {
    if (landmark === undefined) return;
    const { owner, galera } = landmark;
    const node = galera === undefined || servers.has(connection) ? null : await galeraNode(connection, signal);
    if (node !== null && node.cluster === galera?.cluster && node.name !== galera.name) {
      await confirmTrail(run.world, endpointOf(run.config.from), galera, node, signal);
      isAlone = false;
    }
    const server = servers.get(connection) ?? (await logOwner(connection, signal));
    servers.set(connection, server);
    // Once another server may have given a watermark, the first one can be behind too.
    isAlone &&= server === owner;
    if (isAlone) return;
    const isReplicated = run.config.mode !== "full";
    // Its nodes have the same rows, but may number their transactions differently.
    if (!isReplicated && (await galeraNode(connection, signal))?.isWorking === true) return;
    if (begin.gtidSet === null || (isReplicated ? !run.config.enableGtid : begin.gtidSet.isEmpty)) {
      if (server === owner) return;
      throw dmErrors.otherSource([formatPosition(begin), owner, server]);
    }
    const lows = isReplicated ? run.tables.flatMap(({ row }) => (row.state === "copying" ? (row.low?.gtidSet ?? []) : [])) : [];
    const needed = lows.reduce((all, set) => gtidSetUnion(all, set), begin.gtidSet);
    for (let waits = 0; ; waits++) {
      const lacking = await lackedGtids(connection, needed, signal);
      if (lacking === "") return;
      if (waits === waitCountMax) throw dmErrors.sourceBehind([server, lacking]);
      await run.world.clock.sleep(waitMs, signal);
    }
  };
}

async function lackedGtids(connection: Connection, needed: GtidSet, signal: AbortSignal): Promise<string> {
  const { flavor } = connection;
  // A MariaDB replica need not log what it applies.
  const sets = flavor === "mysql" ? "@@GLOBAL.gtid_executed" : "@@GLOBAL.gtid_slave_pos, @@GLOBAL.gtid_binlog_state";
  const [applied, state] = (await connection.query(`SELECT ${sets}`, signal)).rows[0] ?? [];
  const lacking = gtidSetSubtract(needed, parseGtidSet(applied ?? "", flavor)).toString();
  return flavor === "mysql" ? lacking : beyondBinlogState(lacking, state ?? "").join();
}
