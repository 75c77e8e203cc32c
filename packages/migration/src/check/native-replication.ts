/**
 * The servers' own replication between a task's source and target. A task's writes carry the target's server id, so a source that
 * replicates from the target applies them again. A target that replicates from the source gets each change twice.
 */
import type { CodedError } from "@skein/base";
import { type Connection, parseMariadbGtidSet } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { refusalIn } from "../target/target-errors.ts";
import { mysqlChannels } from "./replicated-changes.ts";

type Server = Pick<Connection, "query" | "flavor" | "isTiDB">;

/** A busy replica is rarely at its primary's very last transaction. */
const behindTransactionsMax = 1000n;

/** Only within a family, since current versions cannot replicate from the other. */
export async function nativeReplicationRisks(sourceId: string, source: Server, target: Server, signal: AbortSignal): Promise<CodedError[]> {
  if (source.flavor !== target.flavor || source.isTiDB || target.isTiDB) return [];
  return [
    ...((await follows(source, target, signal)) ? [dmErrors.sourceFollowsTarget([sourceId])] : []),
    ...((await follows(target, source, signal)) ? [dmErrors.targetFollowsSource([sourceId])] : []),
  ];
}

/** False if the account may not ask. */
async function follows(replica: Server, primary: Server, signal: AbortSignal): Promise<boolean> {
  try {
    return await (replica.flavor === "mysql" ? mysqlFollows : mariadbFollows)(replica, primary, signal);
  } catch (error) {
    if (refusalIn(error) === null) throw error;
    return false;
  }
}

async function mysqlFollows(replica: Server, primary: Server, signal: AbortSignal): Promise<boolean> {
  const running = (await mysqlChannels(replica, signal)).filter(({ isApplying }) => isApplying);
  if (running.length === 0) return false;
  const { rows } = await primary.query("SELECT @@GLOBAL.server_uuid", signal);
  return running.some(({ primaryUuid }) => primaryUuid === rows[0]?.[0]);
}

/** Its replica status needs a further privilege, and server ids repeat. But a replica records GTIDs even if it reads by position. */
async function mariadbFollows(replica: Server, primary: Server, signal: AbortSignal): Promise<boolean> {
  const count = async (server: Server, name: string) =>
    Number((await server.query(`SHOW GLOBAL STATUS LIKE '${name}'`, signal)).rows[0]?.[1]);
  if (!((await count(replica, "Slaves_running")) > 0 && (await count(primary, "Slaves_connected")) > 0)) return false;
  const [applied] = (await replica.query("SELECT @@GLOBAL.gtid_slave_pos", signal)).rows[0] ?? [];
  const [id, logged] = (await primary.query("SELECT @@GLOBAL.server_id, @@GLOBAL.gtid_binlog_state", signal)).rows[0] ?? [];
  return gtidsIn(applied).some(({ domain, server, sequence }) =>
    gtidsIn(logged).some((last) => {
      const behind = last.sequence - sequence;
      return server === Number(id) && last.server === server && last.domain === domain && behind >= 0n && behind <= behindTransactionsMax;
    }),
  );
}

/** A binlog's state has several for one domain, which a GTID set cannot hold. */
function gtidsIn(text: string | null | undefined) {
  return (text ?? "").split(",").flatMap((each) => parseMariadbGtidSet(each).gtids);
}
