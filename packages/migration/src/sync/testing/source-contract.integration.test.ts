/**
 * The contract of a source's binlog; run on a real server and in memory. MariaDB executes the transactions that `MemorySource` has drawn,
 * and must log what that one logs.
 */
import { nodeWorld, Secret, seededRandom } from "@skein/base";
import {
  type BinlogEvent,
  type Connection,
  createRowDecoder,
  currentPosition,
  type MysqlEndpoint,
  openBinlogStream,
  openConnection,
  type Position,
  type Row,
} from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Change, type MemoryLog, type MemoryRowsEvent, MemorySource } from "./memory-source.ts";

const world = nodeWorld();
const random = seededRandom(1, "source-contract");
const source = new MemorySource(random, 300);
const inMemory = (isSplit: boolean) => source.on({ file: "bin.000001", isSplit, isCompressed: false, random });
const logs: Record<string, MemoryLog> = { memory: inMemory(false), "memory, split": inMemory(true) };
const contents: string[][] = [];
let server: DatabaseServer;
let endpoint: MysqlEndpoint;

beforeAll(async () => {
  server = await startMariadb(world);
  endpoint = { host: server.host, port: server.port, user: server.user, password: new Secret(server.password) };
  // `k` has a key of its own here, because a scan would wait for the rows of prepared transactions.
  await server.sql(
    "CREATE DATABASE s; CREATE TABLE s.t (id INT PRIMARY KEY, u INT UNIQUE, n INT);" +
      "CREATE TABLE s.k (a INT, b INT, serial INT INVISIBLE AUTO_INCREMENT PRIMARY KEY); RESET MASTER",
  );
  const ends = await replay();
  logs["MariaDB"] = { ends, transactions: await read(ends[0] as Position, "position") };
});
afterAll(() => server[Symbol.asyncDispose]());

describe.each(["memory", "memory, split", "MariaDB"])("the binlog in %s", (name) => {
  test("each transaction starts with its GTID, which counts only from its last event on", () => {
    const { transactions, ends } = logs[name] as MemoryLog;
    expect(transactions).toHaveLength(source.length);
    for (const [index, events] of transactions.entries()) {
      expect(events[0]).toMatchObject({ kind: "gtid", gtid: `0-1-${index + 1}` });
      const [before, after] = [index === 0 ? "" : `0-1-${index}`, `0-1-${index + 1}`];
      expect(events.map(({ end, endsTransaction }) => [end.gtidSet?.toString(), endsTransaction])).toEqual(
        events.map((event) => (event === events.at(-1) ? [after, true] : [before, false])),
      );
      expect(ends[index + 1]?.gtidSet?.toString()).toBe(after);
    }
  });

  test("offsets rise, and a transaction reaches from one end of the log to the next", () => {
    const { transactions, ends } = logs[name] as MemoryLog;
    for (const [index, events] of transactions.entries()) {
      const [from, to] = ends.slice(index) as [Position, Position];
      if (index > 0) expect(events[0]?.startOffset).toBe(from.offset);
      expect(events.at(-1)?.end).toMatchObject({ file: to.file, offset: to.offset });
      let { offset } = from;
      for (const { startOffset, end } of events) {
        expect(offset <= startOffset && startOffset < end.offset).toBe(true);
        ({ offset } = end);
      }
    }
  });
});

test.each(["memory", "memory, split"])("MariaDB logs the same events and rows as the source in %s", (name) => {
  const [real, fake] = [logs["MariaDB"], logs[name]].map((log) => log?.transactions.map(outline));
  expect(fake).toEqual(real);
  const all = real?.flat().join("\n");
  for (const part of ["t update", "t delete", "k delete", "ROLLBACK TO", "rollback ROLLBACK", "XA COMMIT", "XA ROLLBACK"])
    expect(all).toContain(part);
});

test("the tables hold after each transaction what the history says", () => {
  expect(source.history.slice(1).map(({ t, k }) => lines([...t, ...k]))).toEqual(contents);
});

test.each(["gtid", "position"] as const)(
  "a stream by %s goes on with the transaction after its start, as simulations assume",
  async (by) => {
    const { transactions, ends } = logs["MariaDB"] as MemoryLog;
    const afterPrepare = transactions.findIndex((events) => events.at(-1)?.kind === "xaPrepare") + 1;
    for (const count of [afterPrepare, source.length - 1, source.length])
      expect((await read(ends[count] as Position, by)).map(outline)).toEqual(transactions.slice(count).map(outline));
  },
);

const lines = (rows: readonly Row[]) => rows.map((row) => row.join()).sort();

/** A line for each row, since it is up to a server how many of them an event holds. */
function outline(events: readonly BinlogEvent[]): string[] {
  return events.flatMap((event) => {
    if (event.kind === "query") return `${event.role} ${event.sql}`;
    if (event.kind === "gtid") return `gtid ${event.gtid}`;
    if (event.kind === "xaPrepare") return `prepare ${event.xid} ${event.onePhase}`;
    if (event.kind !== "rows") return event.kind;
    const { schema, table } = event.table;
    const rows = "rows" in event ? (event as MemoryRowsEvent).rows : createRowDecoder(event.table, null).decode(event);
    return rows.map((row) => `${schema}.${table} ${event.action} ${JSON.stringify(row.slice(0, table === "k" ? 2 : 3))}`);
  });
}

/** By transaction, without the events that the reader of the log passes over. */
async function read(start: Position, by: "gtid" | "position"): Promise<BinlogEvent[][]> {
  const passedOver = ["rotate", "format", "previousGtids", "tableMap", "heartbeat", "other"];
  const transactions: BinlogEvent[][] = [];
  for await (const events of openBinlogStream(world, endpoint, { serverId: 0, start, by, untilEnd: true }))
    for (const event of events) {
      if (event.kind === "gtid") transactions.push([]);
      if (!passedOver.includes(event.kind)) transactions.at(-1)?.push(event);
    }
  return transactions;
}

/** Returns the log's end before the first transaction and after each. */
async function replay(): Promise<Position[]> {
  await using owned = new AsyncDisposableStack();
  const connect = async () => {
    const connection = owned.use(await openConnection(world, endpoint, { mode: "text" }));
    await connection.executeAll(["USE s", "SET server_id = 1", "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"]);
    return connection;
  };
  const main = await connect();
  const prepared = new Map<string, Connection>();
  const ends = [await currentPosition(main)];
  for (const [index, { steps, end }] of source.transactions.entries()) {
    const run = async (session: Connection, before: readonly string[], after: readonly string[]) => {
      await session.executeAll(before);
      for (const step of steps) await ("sql" in step ? session.execute(step.sql) : change(session, step));
      await session.executeAll(after);
    };
    if (typeof end === "string") {
      // Rows that are rolled back are logged only if the transaction did something that cannot be undone.
      await run(main, ["BEGIN", `CREATE TEMPORARY TABLE lasting_${index} (a INT) ENGINE = MEMORY`], [end]);
    } else if ("prepare" in end) {
      const session = await connect();
      prepared.set(end.prepare, session);
      await run(session, [`XA START ${end.prepare}`], [`XA END ${end.prepare}`, `XA PREPARE ${end.prepare}`]);
    } else await prepared.get(end.sql.split(" ")[2] as string)?.execute(end.sql);
    ends.push(await currentPosition(main));
    contents.push(lines([...(await main.query("SELECT * FROM t")).rows, ...(await main.query("SELECT * FROM k")).rows]));
  }
  return ends;
}

async function change(session: Connection, { table, action, rows }: Change): Promise<void> {
  const texts = rows.map((row) => row.map((value) => String(value ?? "NULL")));
  if (action === "insert") await session.execute(`INSERT INTO ${table} VALUES ${texts.map((row) => `(${row.join()})`).join()}`);
  else if (action === "update") {
    const [[id], [to, u, n]] = texts as [string[], string[]];
    await session.execute(`UPDATE t SET id = ${to}, u = ${u}, n = ${n} WHERE id = ${id}`);
  } else if (table === "t") await session.execute(`DELETE FROM t WHERE id = ${texts[0]?.[0]}`);
  else
    for (const [a, b] of texts) {
      const found = await session.query(`SELECT MIN(serial) FROM k WHERE a = ${a} AND b = ${b}`);
      await session.execute(`DELETE FROM k WHERE serial = ${found.rows[0]?.[0]}`);
    }
}
