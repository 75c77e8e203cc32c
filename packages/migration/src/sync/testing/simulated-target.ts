/**
 * A `MemoryServer` behind the protocol, for the real `Target`. A session sees what is committed and its own writes. Row locks are
 * coarse: writes wait for the COMMIT of a session whose client is gone, and for nothing else. So only one worker may write at a time.
 */
import type { World } from "@skein/base";
import { MysqlServerError } from "@skein/mysql";
import { type SessionRules, type SimulatedSession, serveSimulated } from "@skein/mysql/testing";
import type { MemoryServer } from "./memory-target.ts";

/** Called before a COMMIT takes effect, and again before it is answered. The session waits for it. */
export type CommitStage = (session: SimulatedSession) => Promise<void>;

/** One life of the server: what is not committed goes with it. */
export async function serveTarget(world: World, server: MemoryServer, atCommit: CommitStage): Promise<void> {
  const sessions = new Map<number, SimulatedSession>();
  const commits = new Map<SimulatedSession, Promise<void>>();
  let kills = 0;

  const create = (_sql: string, quoted = "", key = "") => {
    const name = quoted.replaceAll("`", "");
    if (!server.tables.has(name)) server.create(name, [key.replaceAll("`", "").split(/, ?/)]);
    return 0;
  };
  /** A COMMIT that has begun goes on, and its session is listed until then. */
  const kill = (_sql: string, id = "") => {
    kills++;
    const session = sessions.get(Number(id));
    if (session === undefined) throw new MysqlServerError(1094, "HY000", `Unknown thread id: ${id}`);
    session.reset();
    return 0;
  };

  const rulesFor = (session: SimulatedSession): SessionRules => {
    sessions.set(session.id, session);
    /** Null outside of a transaction. */
    let writes: string[] | null = null;
    const withOwnWrites = <T>(work: () => T): T => {
      const committed = server.state();
      try {
        server.run(writes ?? []);
        return work();
      } finally {
        server.restore(committed);
      }
    };
    const write = async (sql: string) => {
      for (const [other, committed] of commits) if (!other.isOpen) await committed;
      if (writes === null) return server.execute(sql);
      const count = withOwnWrites(() => server.execute(sql));
      writes.push(sql);
      return count;
    };
    const insertIgnore = (_sql: string, rest = "") => write(`INSERT ${rest} ON DUPLICATE KEY UPDATE id = id`);
    const restart = (next: string[] | null) => {
      writes = next;
      return 0;
    };
    const commit = async () => {
      const committed = atCommit(session).then(() => server.run(writes ?? []));
      commits.set(session, committed);
      await committed;
      commits.delete(session);
      await atCommit(session);
      return restart(null);
    };
    return {
      statements: [
        [/^BEGIN$/, () => restart([])],
        [/^ROLLBACK$/, () => restart(null)],
        [/^COMMIT$/, commit],
        [/^KILL (\d+)$/, kill],
        [/^SHOW PROCESSLIST$/, () => ({ rows: [...sessions.keys()].map((id) => [id, "root"]) })],
        [/^SHOW GLOBAL STATUS LIKE 'Com_kill'$/, () => ({ rows: [["Com_kill", kills]] })],
        [/^SHOW GLOBAL VARIABLES WHERE /, () => ({ rows: [] })],
        [/^SELECT CONNECTION_ID\(\)/, () => ({ rows: [[session.id, "root"]] })],
        [/^SELECT 1 FROM information_schema.SCHEMATA/, () => ({ rows: [[1]] })],
        [/^CREATE TABLE IF NOT EXISTS (\S+) .*?(?:PRIMARY|UNIQUE) KEY [^(]*\((.*?)\)/s, create],
        [/_meta_format`$/, () => ({ rows: [] })],
        [/^SELECT .* FROM `dm_meta`/s, (sql) => ({ rows: withOwnWrites(() => server.read(sql)).rows })],
        [/^SELECT /, (sql) => ({ rows: withOwnWrites(() => server.select(sql)).rows })],
        [/^INSERT IGNORE (.*)/s, insertIgnore],
        // The fence's is the only one without a limit, and finds its row by the key.
        [/^UPDATE `dm_meta`/, (sql) => write(`${sql} LIMIT 1`)],
        [/^(?:INSERT|REPLACE|UPDATE|DELETE) /, (sql) => write(sql.replace("CONNECTION_ID()", String(session.id)))],
      ],
      onEnd: () => void sessions.delete(session.id),
    };
  };
  await serveSimulated(world, { host: "target", flavor: "mariadb" }, rulesFor);
}
