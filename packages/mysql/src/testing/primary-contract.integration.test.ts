/** What a replica may expect of a primary; run on a real MariaDB and on the simulated one, through the real client. */
import { type Listener, Secret, type World } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { describe, expect, test } from "vitest";
import {
  type BinlogEvent,
  type BinlogStreamOptions,
  listReplicas,
  type MysqlEndpoint,
  openBinlogStream,
  openConnection,
  parseGtidSet,
} from "../index.ts";
import { adminLogin, world } from "./servers.ts";
import { SimulatedBinlog } from "./simulated-binlog.ts";
import { startSimulatedPrimary } from "./simulated-primary.ts";

interface Primary extends AsyncDisposable {
  readonly endpoint: MysqlEndpoint;
  commit(values: readonly number[]): Promise<void>;
  rotate(): Promise<void>;
  shutDown(): Promise<void>;
}

const serverId = 1;

async function real(): Promise<Primary> {
  const server = await startMariadb(world, { serverId, settings: { "log-bin": "bin" } });
  await server.sql("CREATE DATABASE s; CREATE TABLE s.t (n INT NOT NULL); RESET MASTER");
  return {
    endpoint: adminLogin(server),
    commit: async (values) => void (await server.sql(`BEGIN; ${values.map((n) => `INSERT s.t VALUES (${n});`).join("")} COMMIT`)),
    rotate: async () => void (await server.sql("FLUSH BINARY LOGS")),
    shutDown: () => server.stop(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

async function simulated(): Promise<Primary> {
  const host = "127.0.0.1";
  const listening = Promise.withResolvers<Listener>();
  const listen: World["network"]["listen"] = (options, onConnection) => {
    listening.resolve(world.network.listen({ ...options, port: 0 }, onConnection));
    return listening.promise;
  };
  const binlog = new SimulatedBinlog(serverId);
  const primary = await startSimulatedPrimary({ ...world, network: { ...world.network, listen } }, { host, binlog, strangers: [] });
  const listener = await listening.promise;
  return {
    endpoint: { host, port: listener.port, user: "root", password: new Secret("") },
    commit: async (values) => void binlog.commit(values),
    rotate: async () => binlog.rotate(),
    shutDown: async () => primary.shutDown(),
    [Symbol.asyncDispose]: () => listener.close(),
  };
}

function textOf(event: BinlogEvent): string | null {
  if (event.kind === "gtid") return `begin ${event.gtid}`;
  if (event.kind === "rows") return `insert ${event.rowBytes.readInt32LE(1)}`;
  return event.kind === "xid" ? `commit in ${event.end.file}` : null;
}

/** A replica that never reconnects. */
function follow({ endpoint }: Primary, options: Partial<BinlogStreamOptions> = {}) {
  const stopping = new AbortController();
  const events: BinlogEvent[] = [];
  const start = { file: "bin.000001", offset: 4, gtidSet: null };
  const read = async () => {
    const asked = { serverId: 7, start, retryCountMax: 0, heartbeatMs: 1000, signal: stopping.signal, ...options };
    for await (const batch of openBinlogStream(world, endpoint, asked)) events.push(...batch);
  };
  const ended = read().then(() => "the log is complete", String);
  return {
    events,
    ended,
    gets: (texts: readonly string[]) =>
      expect.poll(() => events.flatMap((event) => textOf(event) ?? []), { timeout: 20_000 }).toEqual(texts),
    async [Symbol.asyncDispose]() {
      stopping.abort();
      await ended;
    },
  };
}

const first = ["begin 0-1-1", "insert 1", "insert 2", "commit in bin.000001"];
const second = ["begin 0-1-2", "insert 3", "commit in bin.000002"];

describe.each([
  ["MariaDB", real],
  ["the simulated primary", simulated],
])("%s", (_name, start) => {
  test("streams across files, from a position or a GTID, and says where it is when idle", async () => {
    await using primary = await start();
    await primary.commit([1, 2]);
    await using all = follow(primary);
    await primary.rotate();
    await primary.commit([3]);
    await all.gets([...first, ...second]);
    const { end } = all.events.find(({ kind }) => kind === "xid") as BinlogEvent;
    await using byPosition = follow(primary, { serverId: 8, start: { ...end, gtidSet: null } });
    await using byGtid = follow(primary, { serverId: 9, start: { file: "", offset: 4, gtidSet: parseGtidSet("0-1-1", "mariadb") } });
    for (const replica of [byPosition, byGtid]) await replica.gets(second);
    await expect.poll(() => all.events.at(-1), { timeout: 20_000 }).toMatchObject({ kind: "heartbeat", end: { file: "bin.000002" } });
  });

  test("lists its replicas, ends one whose id another takes, and ends the rest cleanly when it shuts down", async () => {
    await using primary = await start();
    await primary.commit([1, 2]);
    await using earlier = follow(primary);
    await earlier.gets(first);
    {
      await using connection = await openConnection(world, primary.endpoint, { mode: "text" });
      expect(await listReplicas(connection)).toEqual([{ serverId: 7, host: "dm-worker" }]);
    }
    await using later = follow(primary);
    await later.gets(first);
    expect(await earlier.ended).toContain("ERROR 4052");
    await primary.shutDown();
    expect(await later.ended).toContain("the source ended the stream");
  });
});
