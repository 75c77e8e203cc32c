/** Recognises the nodes of a Galera cluster, and whether the GTIDs of one mean the same on another. */
import type { World } from "@skein/base";
import {
  type Connection,
  firstOffset,
  gtidSetContains,
  listBinlogs,
  type MysqlEndpoint,
  mariadbGtidsByReading,
  openConnection,
  parseGtidSet,
} from "@skein/mysql";
import { dmErrors } from "./errors.ts";
import { readToEnd } from "./relay/read-to-end.ts";
import { emptyTrail, type GaleraTrail, TrailReader } from "./sync/log/core/galera-trail.ts";
import { refusalIn } from "./target/target-errors.ts";

export interface GaleraNode {
  readonly cluster: string;
  /** Host and port, since nodes may share a server id. */
  readonly name: string;
  /** The domain of the cluster's transactions; null without `wsrep_gtid_mode`. */
  readonly domain: string | null;
  /** False while it is cut off from the majority. */
  readonly isWorking: boolean;
}

/** What a task keeps of the node that it reads. */
export interface GaleraMark {
  readonly cluster: string;
  readonly name: string;
  readonly trail: GaleraTrail;
}

const cannotReadBinlog = 1236;

/** Null for any other server. */
export async function galeraNode(server: Pick<Connection, "query">, signal: AbortSignal): Promise<GaleraNode | null> {
  const show = async (what: string, names: readonly string[]) => {
    const { rows } = await server.query(`SHOW GLOBAL ${what} WHERE Variable_name IN ('${names.join("', '")}')`, signal);
    return names.map((wanted) => rows.find(([name]) => name === wanted)?.[1] ?? "");
  };
  const variables = ["wsrep_on", "hostname", "port", "wsrep_gtid_mode", "wsrep_gtid_domain_id"];
  const [isOn, host, port, gtidMode, domain = ""] = await show("VARIABLES", variables);
  if (isOn !== "ON") return null;
  const [cluster = "", status] = await show("STATUS", ["wsrep_cluster_state_uuid", "wsrep_cluster_status"]);
  return { cluster, name: `${host}:${port}`, domain: gtidMode === "ON" ? domain : null, isWorking: status === "Primary" };
}

/** For a task without GTIDs, which needs no trail. */
export const plainMark = ({ cluster, name, domain }: GaleraNode): GaleraMark => ({ cluster, name, trail: emptyTrail(domain, "") });

/** Tells another node from the former one under a new host name, which takes a restart. `seconds` are by the source's clock. */
export async function wasUpAt(server: Connection, seconds: number, signal: AbortSignal): Promise<boolean> {
  const sql = "SELECT UNIX_TIMESTAMP() - VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'Uptime'";
  return Number((await server.query(sql, signal)).rows[0]?.[0]) <= seconds;
}

/** Reads the binlog of `node`, which is the source, from the last file that has a transaction. */
export async function readGaleraMark(
  world: World,
  endpoint: MysqlEndpoint,
  source: Connection,
  node: GaleraNode,
  signal: AbortSignal,
): Promise<GaleraMark> {
  let trail = emptyTrail(node.domain, "");
  for (const { file } of (await listBinlogs(source, signal)).toReversed()) {
    const gtidSet = await mariadbGtidsByReading(source, { file, offset: firstOffset }, signal);
    const reader = new TrailReader(emptyTrail(node.domain, gtidSet.toString()));
    for await (const events of readToEnd(world, endpoint, { start: { file, offset: firstOffset, gtidSet }, by: "position", signal }))
      for (const event of events) reader.read(event);
    trail = reader.trail;
    if (trail.transactionCount > 0) break;
  }
  return { ...plainMark(node), trail };
}

/**
 * Throws 36203 if the source, which is `node` of the mark's cluster, has other transactions under the GTIDs of the trail. False if its
 * binlog cannot tell. That then begins at the trail's end, or later, in which case the node refuses the task by itself.
 */
export async function confirmTrail(
  world: World,
  endpoint: MysqlEndpoint,
  { name, trail }: GaleraMark,
  node: GaleraNode,
  signal: AbortSignal,
): Promise<boolean> {
  if (trail.transactionCount === 0) return false;
  await using source = await openConnection(world, endpoint, { mode: "text", signal });
  // It may still be applying what the former node has committed.
  await source.query("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT 1", signal);
  const [first] = await listBinlogs(source, signal);
  const purged = await mariadbGtidsByReading(source, { file: first?.file ?? "", offset: firstOffset }, signal);
  if (!gtidSetContains(parseGtidSet(trail.before, "mariadb"), purged)) return false;
  if (!(await hasTrail(world, endpoint, trail, signal))) throw dmErrors.renumberedGtids([node.name, trail.through, name]);
  return true;
}

async function hasTrail(world: World, endpoint: MysqlEndpoint, trail: GaleraTrail, signal: AbortSignal): Promise<boolean> {
  const reader = new TrailReader(emptyTrail(trail.domain, trail.before));
  const start = { file: "", offset: firstOffset, gtidSet: parseGtidSet(trail.before, "mariadb") };
  let left = trail.transactionCount;
  try {
    for await (const events of readToEnd(world, endpoint, { start, by: "gtid", signal }))
      for (const event of events) if (reader.read(event) && --left === 0) return reader.trail.checksum === trail.checksum;
  } catch (error) {
    if (refusalIn(error)?.errno !== cannotReadBinlog) throw error;
  }
  return false;
}
