/** A name or a proxy may lead to a new primary while the old one keeps the task's connections, and just falls silent. */
import type { World } from "@skein/base";
import { type Connection, logOwner, type MysqlEndpoint, openConnection, type Position } from "@skein/mysql";
import { isServerFault } from "../../errors.ts";
import { galeraNode } from "../../galera.ts";
import { endOfLog } from "../../relay/source-log.ts";
import type { SourceLink } from "../source-link.ts";
import { type Looks, type ServerLook, standingOf } from "./core/left-behind.ts";

export interface AddressWatchOptions {
  readonly world: World;
  readonly endpoint: MysqlEndpoint;
  readonly source: SourceLink;
  readonly hasApplied: (end: Position) => boolean;
}

const lookPauseMs = 5000;
const behindLooksMin = 2;
/** New connections that must reach the same other server. A load balancer spreads them. */
const agreeingConnectionsMin = 4;

/** Returns once the address has left the task's server behind, and the task has what that server had logged by then. */
export async function untilSourceMoves(options: AddressWatchOptions, signal: AbortSignal): Promise<void> {
  const { world, hasApplied } = options;
  let first: Looks | null = null;
  for (let behindLooks = 0; first === null || behindLooks < behindLooksMin || !hasApplied(first.kept.end);) {
    await world.clock.sleep(lookPauseMs, signal);
    const now = await lookAtBoth(options, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      // The stream decides whether the source is lost.
      if (!isServerFault(error)) throw error;
      world.log.debug("the source's address is checked later", { error });
      return null;
    });
    const standing = first === null || now === null ? "following" : standingOf(first, now);
    if (standing === "following") first = now;
    behindLooks = standing === "behind" ? behindLooks + 1 : 0;
  }
}

/** Null unless new connections reach one other server. */
async function lookAtBoth({ world, endpoint, source }: AddressWatchOptions, signal: AbortSignal): Promise<Looks | null> {
  const kept = await source.get(signal);
  await using fresh = await openConnection(world, endpoint, { mode: "text", signal });
  const server = await logOwner(fresh, signal);
  if (server === (await logOwner(kept, signal))) return null;
  for (let count = 1; count < agreeingConnectionsMin; count++) {
    await using another = await openConnection(world, endpoint, { mode: "text", signal });
    if ((await logOwner(another, signal)) !== server) return null;
  }
  // The nodes of a cluster get the same changes, but may number them differently.
  const node = await galeraNode(kept, signal);
  if (node?.isWorking === true && node.cluster === (await galeraNode(fresh, signal))?.cluster) return null;
  return { fresh: await lookAt(fresh, signal), kept: await lookAt(kept, signal) };
}

async function lookAt(connection: Connection, signal: AbortSignal): Promise<ServerLook> {
  const [server, end] = [await logOwner(connection, signal), await endOfLog(connection, signal)];
  const state = connection.flavor === "mariadb" ? (await connection.query("SELECT @@GLOBAL.gtid_binlog_state", signal)).rows[0]?.[0] : null;
  return { server, end, lastGtids: state?.split(",") ?? [] };
}
