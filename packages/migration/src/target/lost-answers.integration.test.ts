/** Statements whose answer is lost: nothing is left out, and nothing is done twice. */
import { nodeWorld, Secret, type World } from "@skein/base";
import type { Connection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { openTarget, type TargetConfig } from "./target.ts";

const world = nodeWorld();
const never = new AbortController().signal;

interface Loss {
  readonly statement: string;
  /** Whether the server has yet to get the statement, is still running it, or has already answered. */
  readonly when: "held back" | "under way" | "answered";
  /** Set for one that is held back: lets it through, and waits until its session has ended. */
  deliver?: () => Promise<void>;
  /** Connections that are refused afterwards. */
  refusals: number;
}

/** A network that drops the connection when a chosen statement is sent. */
function lossyWorld(): World & { next: Loss | null } {
  let past: Loss | null = null;
  const own: World & { next: Loss | null } = {
    ...world,
    next: null,
    network: {
      ...world.network,
      connect: async (options) => {
        if (past !== null && past.refusals-- > 0) throw Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
        const socket = await world.network.connect(options);
        const write = socket.write.bind(socket) as (chunk: Buffer, done?: () => void) => boolean;
        socket.write = ((chunk: Buffer) => {
          if (own.next === null || !chunk.includes(own.next.statement)) return write(chunk);
          past = own.next;
          own.next = null;
          if (past.when === "under way") return write(chunk, () => socket.destroy());
          socket.removeAllListeners("data");
          if (past.when === "held back") {
            const destroy = socket.destroy.bind(socket);
            socket.destroy = () => socket;
            socket.emit("error", Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" }));
            const ended = new Promise((resolve) => socket.once("data", resolve).once("end", resolve).on("error", resolve).resume());
            past.deliver = async () => {
              write(chunk);
              await ended;
              destroy();
            };
            return true;
          }
          socket.once("data", () => socket.destroy());
          return write(chunk);
        }) as typeof socket.write;
        return socket;
      },
    },
  };
  return own;
}

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)("answers of %s that are lost", (_name, start) => {
  let server: DatabaseServer;
  let config: TargetConfig;
  beforeAll(async () => {
    server = await start(world);
    const { host, port, user } = server;
    const endpoint = { host, port, user, password: new Secret(server.password) };
    config = { endpoint, task: "t", sourceId: "src-1", metaSchema: "dm_meta", connectionsMax: 4, retryWaitMaxMs: 20 };
    await server.sql("CREATE DATABASE d; CREATE TABLE d.log (n INT); CREATE TABLE d.t (a INT PRIMARY KEY, b INT)");
  });
  afterAll(() => server[Symbol.asyncDispose]());

  const open = async (own: World, change: Partial<TargetConfig> = {}) => {
    const target = await openTarget(own, { ...config, ...change }, { role: "sync", worker: "w1", signal: never });
    await target.takeOver();
    return target;
  };
  const logged = (n: number) => async (connection: Connection) =>
    (await connection.query(`SELECT 1 FROM d.log WHERE n = ${n}`)).rows.length > 0;
  const indexes = async () => (await server.sql("SHOW INDEX FROM d.t")).map((row) => row["Key_name"]).filter((name) => name !== "PRIMARY");

  test("the outcome of a COMMIT is checked until the server is back", async () => {
    const own = lossyWorld();
    await using target = await open(own);
    await target.transaction(["INSERT INTO d.log VALUES (0)"]); // a new connection's first statement is about COMMITTED reads
    own.next = { statement: "COMMIT", when: "answered", refusals: 0 };
    let asked = 0;
    const wasApplied = async (connection: Connection) => {
      // The server is away while it is asked, and for some time after.
      if (++asked === 1) own.next = { statement: "n = 1", when: "answered", refusals: 4 };
      return await logged(1)(connection);
    };
    await target.transaction(["INSERT INTO d.log VALUES (1)"], { wasApplied });
    expect(asked).toBe(2);
    expect(await server.sql("SELECT * FROM d.log WHERE n = 1")).toHaveLength(1);
  });

  test("a COMMIT that is still on its way cannot take effect after the question", async () => {
    const own = lossyWorld();
    await using target = await open(own);
    await target.transaction(["INSERT INTO d.log VALUES (0)"]); // a new connection's first statement is about COMMITTED reads
    const loss: Loss = { statement: "COMMIT", when: "held back", refusals: 0 };
    own.next = loss;
    const wasApplied = async (connection: Connection) => {
      const answer = await logged(3)(connection);
      await loss.deliver?.();
      return answer;
    };
    await target.transaction(["INSERT INTO d.log VALUES (3)"], { wasApplied });
    expect(await server.sql("SELECT * FROM d.log WHERE n = 3")).toHaveLength(1);
  });

  test("if the server stays down, the error reports an unknown outcome", async () => {
    const own = lossyWorld();
    await using target = await open(own, { retryCountMax: 3 });
    await target.transaction(["INSERT INTO d.log VALUES (0)"]); // a new connection's first statement is about COMMITTED reads
    own.next = { statement: "COMMIT", when: "answered", refusals: 0 };
    const wasApplied = async (connection: Connection) => {
      own.next = { statement: "n = 2", when: "answered", refusals: 100 };
      return await logged(2)(connection);
    };
    await expect(target.transaction(["INSERT INTO d.log VALUES (2)"], { wasApplied })).rejects.toMatchObject({
      code: 10003,
      class: "database",
      workaround: expect.stringContaining("is unknown"),
    });
  });

  test("a DDL that is still running is ended before it is run again", async () => {
    const own = lossyWorld();
    await using target = await open(own);
    await using reader = await openTarget(world, { ...config, sourceId: "src-2" }, { role: "sync", worker: "w2", signal: never });
    await reader.takeOver();
    const release = Promise.withResolvers<void>();
    const reading = Promise.withResolvers<void>();
    const holding = reader.transactionWith(async (connection) => {
      await connection.query("SELECT * FROM d.t");
      reading.resolve();
      await release.promise;
    });
    await reading.promise;
    own.next = { statement: "ADD INDEX", when: "under way", refusals: 0 };
    let left: unknown;
    const hasRun = async () => {
      left = (await server.sql("SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST WHERE INFO LIKE 'ALTER%'"))[0]?.["n"];
      release.resolve();
      return false;
    };
    expect(await target.ddl("ALTER TABLE d.t ADD INDEX (b)", { hasRun })).toBe(true);
    await holding;
    expect(left).toBe("0");
    expect(await indexes()).toEqual(["b"]);
  });

  test("a DDL that has run is not run again, and other errors than expected are reported", async () => {
    const own = lossyWorld();
    await using target = await open(own);
    await server.sql("ALTER TABLE d.t DROP INDEX b");
    own.next = { statement: "ADD INDEX", when: "answered", refusals: 2 };
    expect(await target.ddl("ALTER TABLE d.t ADD INDEX (b)", { hasRun: async () => (await indexes()).length === 1 })).toBe(true);
    expect(await indexes()).toEqual(["b"]);
    expect(await target.ddl("ALTER TABLE d.t DROP INDEX c")).toBe(false);
    await expect(target.ddl("ALTER TABLE d.t DROP INDEX c", { expects: [1061] })).rejects.toMatchObject({ code: 10006 });
    expect(await target.ddl("ALTER TABLE d.t ADD INDEX b (b)", { expects: [1061] })).toBe(false);
  });
});
