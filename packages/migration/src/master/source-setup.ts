/** Checks a new source: reachability, flavor, GTID mode and a free server id. */

import { type World } from "@skein/base";
import { listReplicas, openConnection } from "@skein/mysql";
import { refuseOldSource } from "../check/core/tested-versions.ts";
import type { SourceConfig } from "../config/source-config.ts";
import { dbConfigOf } from "../config/source-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { chooseStreamId } from "../worker/core/stream-id.ts";

/**
 * The configuration with what was "" or 0 filled in. Throws 10001 when the source cannot be reached, 26100 if it is too old, and
 * 26007 without the GTID mode it asks for.
 */
export async function probeSource(
  world: World,
  source: SourceConfig,
  decrypt: (text: string) => string,
  signal: AbortSignal,
): Promise<SourceConfig> {
  const endpoint = endpointOf(dbConfigOf(source.from, decrypt));
  try {
    await using connection = await openConnection(world, endpoint, { mode: "text", signal });
    refuseOldSource(connection);
    const flavor = source.flavor === "" ? connection.flavor : source.flavor;
    if (source.enableGtid && flavor === "mysql") {
      const [row] = await connection.queryObjects("SELECT @@GLOBAL.gtid_mode AS mode", signal);
      const mode = row?.["mode"] ?? "";
      if (mode !== "ON") throw dmErrors.gtidMode([source.sourceId, mode]);
    }
    if (source.serverId !== 0) return { ...source, flavor };
    const [own] = await connection.queryObjects("SELECT @@server_id AS id", signal);
    const replicas = (await listReplicas(connection, signal)) ?? [];
    const serverId = chooseStreamId({
      own: null,
      configured: 0,
      others: new Set(),
      strangers: new Set([Number(own?.["id"]), ...replicas.map((each) => each.serverId)]),
      listed: new Set(),
      draw: world.random.float(),
    });
    if (serverId === null) throw dmErrors.notSet([`no server id is free at source ${source.sourceId}`]);
    return { ...source, flavor, serverId };
  } catch (error) {
    if ([dmErrors.sourceVersion, dmErrors.gtidMode, dmErrors.notSet].some((refusal) => refusal.is(error))) throw error;
    signal.throwIfAborted();
    throw dmErrors.databaseDriver([], error).with({ scope: "upstream" });
  }
}
