/**
 * Checks that a source never has two writers. Triggers in the target record every row that a task writes, with the epoch under which its
 * connection was opened, and every take-over. MariaDB's transaction registry gives the order in which they were committed.
 */
import type { SqlSession } from "@skein/servers";

export interface Commit {
  readonly source: string;
  readonly kind: "take-over" | "write";
  /** Null for a connection that the fence does not list. */
  readonly epoch: number | null;
}

/** Each task is named like its source, and writes to `bag` in a schema of that name. Returns a reader of all commits, in order. */
export async function recordCommits(target: SqlSession, sources: readonly string[]): Promise<() => Promise<Commit[]>> {
  await target.query(`CREATE DATABASE audit; CREATE TABLE audit.log (source VARCHAR(9), kind VARCHAR(9), epoch INT,
    began BIGINT UNSIGNED AS ROW START, ended BIGINT UNSIGNED AS ROW END, PERIOD FOR SYSTEM_TIME (began, ended)) WITH SYSTEM VERSIONING`);
  for (const id of sources) {
    const log = (kind: Commit["kind"], epoch: string) => `INSERT audit.log (source, kind, epoch) VALUES ('${id}', '${kind}', ${epoch})`;
    const write = log("write", `(SELECT epoch FROM dm_meta.${id}_fence_connection WHERE connection_id = CONNECTION_ID())`);
    await target.query(`CREATE TRIGGER dm_meta.${id}_taken AFTER UPDATE ON dm_meta.${id}_fence FOR EACH ROW ${log("take-over", "NEW.epoch")};
      ${log("take-over", `(SELECT epoch FROM dm_meta.${id}_fence)`)};
      CREATE TRIGGER ${id}.written AFTER INSERT ON ${id}.bag FOR EACH ROW ${write}`);
    // MariaDB leaves a transaction out of its registry if it ends with an upsert that reaches no versioned table.
    for (const table of ["syncer_checkpoint", "commit_mark"])
      for (const event of ["INSERT", "UPDATE"])
        await target.query(`CREATE TRIGGER dm_meta.${id}_${table}_${event} AFTER ${event} ON dm_meta.${id}_${table} FOR EACH ROW ${write}`);
  }
  return async () => {
    const rows = await target.query(`SELECT DISTINCT commit_id, source, kind, epoch
      FROM audit.log JOIN mysql.transaction_registry ON transaction_id = began ORDER BY commit_id`);
    return rows.map(({ source, kind, epoch }) => ({ source, kind, epoch: epoch === null ? null : Number(epoch) }) as Commit);
  };
}

/** A write must belong to the last take-over before it, and no two take-overs may share an epoch. */
export function secondWriters(commits: readonly Commit[]): string[] {
  const owners = new Map<string, number>();
  return commits.flatMap(({ source, kind, epoch }) => {
    const owner = owners.get(source) ?? 0;
    if (kind === "take-over") owners.set(source, epoch ?? 0);
    const isRight = kind === "write" ? epoch === owner : (epoch ?? 0) > owner;
    return isRight ? [] : [`${source}: a ${kind} of epoch ${epoch} was committed during epoch ${owner}`];
  });
}
