/** A simulated MariaDB that streams its binlog to replicas, by position or by GTID, for one life of the server. */
import type { World } from "@skein/base";
import { firstOffset } from "../binlog/core/position.ts";
import { MysqlServerError } from "../client/errors.ts";
import type { ListedReplica } from "../client/replicas.ts";
import type { SimulatedBinlog } from "./simulated-binlog.ts";
import { eofPacket, errorPacket, okPacket, type SessionRules, type SimulatedSession, serveSimulated } from "./simulated-server.ts";

export interface SimulatedPrimary {
  /** Streams end with the packet that also ends a complete log, wherever they are. The node is to be crashed afterwards. */
  shutDown(): void;
  /** Resets every connection. */
  disconnect(): void;
}

export interface PrimaryOptions {
  readonly host: string;
  readonly binlog: SimulatedBinlog;
  /** Replicas that are always connected. A stream that takes the id of one, or of the server, fails the run. */
  readonly strangers: readonly ListedReplica[];
}

const comBinlogDump = 0x12;
const comRegisterSlave = 0x15;
/** How often a stream looks for new events. */
const lookMsMax = 60;
const sameId = new MysqlServerError(4052, "HY000", "A slave with the same server_uuid/server_id is already connected");

export async function startSimulatedPrimary(world: World, { host, binlog, strangers }: PrimaryOptions): Promise<SimulatedPrimary> {
  const sessions = new Set<SimulatedSession>();
  const replicas = new Map<SimulatedSession, ListedReplica>();
  let isStopping = false;

  const rulesFor = (session: SimulatedSession): SessionRules => {
    let heartbeatMs = Number.POSITIVE_INFINITY;
    let afterTransaction: number | null = null;
    sessions.add(session);
    if (isStopping) session.reset();

    const prepare = (_sql: string, period = "", state?: string) => {
      heartbeatMs = Number(period) / 1_000_000;
      afterTransaction = state === undefined ? null : Number(state.split("-")[2] ?? 0);
      return 0;
    };
    const register = (payload: Buffer) => {
      replicas.set(session, { serverId: payload.readUInt32LE(1), host: payload.toString("latin1", 6, 6 + payload.readUInt8(5)) });
      session.send([okPacket(0)]);
    };
    const dump = async (payload: Buffer) => {
      const id = payload.readUInt32LE(7);
      if (id === binlog.serverId || strangers.some(({ serverId }) => serverId === id))
        throw new Error(`a stream took the foreign id ${id}`);
      for (const [other, { serverId }] of replicas) if (other !== session && serverId === id) other.close(errorPacket(sameId));
      const last = afterTransaction;
      const start = last === null ? { file: payload.toString("latin1", 11), offset: payload.readUInt32LE(1) } : fileAfter(binlog, last);
      await stream(world, session, binlog, { ...start, afterTransaction: last ?? 0, heartbeatMs });
    };
    return {
      statements: [
        [/^SET .*@master_heartbeat_period = (\d+)(?:.*@slave_connect_state = '(.*?)')?/, prepare],
        [/^SELECT @@global.binlog_checksum$/, () => ({ rows: [["NONE"]] })],
        [/^SELECT @@(?:GLOBAL.)?server_id/, () => ({ columns: ["id"], rows: [[binlog.serverId]] })],
        [/^SHOW SLAVE HOSTS$/, () => ({ rows: [...strangers, ...replicas.values()].map((each) => [each.serverId, each.host]) })],
      ],
      commands: { [comRegisterSlave]: register, [comBinlogDump]: dump },
      onEnd: () => {
        sessions.delete(session);
        replicas.delete(session);
      },
    };
  };

  binlog.openFile();
  await serveSimulated(world, { host, flavor: "mariadb" }, rulesFor);
  return {
    shutDown: () => {
      isStopping = true;
      for (const session of sessions) session.close(replicas.has(session) ? eofPacket : undefined);
      binlog.stop();
    },
    disconnect: () => {
      for (const session of sessions) session.reset();
    },
  };
}

/** The beginning of the file that has the next transaction, or will have it. */
function fileAfter({ events, file }: SimulatedBinlog, last: number): { readonly file: string; readonly offset: number } {
  return { file: events.find(({ transaction }) => transaction === last + 1)?.file ?? file, offset: firstOffset };
}

interface StreamRequest {
  readonly file: string;
  readonly offset: number;
  readonly afterTransaction: number;
  readonly heartbeatMs: number;
}

/** Sends a few events at a time, so that a connection can end in the middle of a transaction. */
async function stream({ clock, random }: World, session: SimulatedSession, binlog: SimulatedBinlog, request: StreamRequest): Promise<void> {
  let sentMs = 0;
  const send = (events: readonly Uint8Array[]) => {
    session.send(events.map((event) => Buffer.concat([Uint8Array.of(0), event])));
    sentMs = clock.monotonicMs();
  };
  let { file } = request;
  let next = binlog.events.findLastIndex((event) => event.file < file || (event.file === file && event.offset < request.offset)) + 1;
  send(binlog.opening(file, request.offset));
  while (session.isOpen) {
    const due: Uint8Array[] = [];
    for (const count = random.between(1, 20); due.length < count; next++) {
      const event = binlog.events[next];
      if (event === undefined) break;
      if (event.file !== file) due.push(...binlog.opening(event.file, firstOffset));
      file = event.file;
      if (event.transaction === null || event.transaction > request.afterTransaction) due.push(event.bytes);
    }
    if (due.length > 0) send(due);
    else if (clock.monotonicMs() - sentMs >= request.heartbeatMs) send([binlog.heartbeat()]);
    await clock.sleep(random.between(1, lookMsMax));
  }
}
