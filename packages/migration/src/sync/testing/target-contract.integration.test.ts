import { nodeWorld, Secret, type World } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe } from "vitest";
import { openTarget } from "../../target/target.ts";
import { MemoryServer, MemoryTarget } from "./memory-target.ts";
import { targetContract } from "./target-contract.ts";

const lines = (rows: readonly Readonly<Record<string, string | null>>[]) =>
  rows
    .map((row) => Object.values(row).map((value) => value ?? "NULL"))
    .map((values) => values.join())
    .sort();

const references = [
  ["s.c", "s.t", "CASCADE"],
  ["s.g", "s.c", "SET NULL"],
] as const;

describe("the target in memory", () => {
  targetContract(async () => {
    const server = new MemoryServer();
    server.create("s.t", [["id"], ["u"]]);
    server.create("s.k", []);
    for (const [child, parent, rule] of references) {
      server.create(child, [["id"]]);
      server.foreignKeys.push({ child, column: "parent", parent, onDelete: rule, onUpdate: rule });
    }
    let lostCount = 0;
    const gate = async () => ({ isUnknown: lostCount > 0 && lostCount-- > 0 });
    return {
      open: async () => new MemoryTarget({ server, gate, broken: "none" }),
      rows: async (table) => lines(server.tables.get(`s.${table}`)?.rows ?? []),
      loseAnswer: () => void lostCount++,
      [Symbol.asyncDispose]: async () => {},
    };
  });
});

describe("the target on MariaDB", () => {
  const real = nodeWorld();
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await startMariadb(real);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  targetContract(async () => {
    await server.sql("CREATE DATABASE s; CREATE TABLE s.t (id INT PRIMARY KEY, u INT UNIQUE, n INT); CREATE TABLE s.k (a INT, b INT)");
    for (const [child, parent, rule] of references) {
      const key = `FOREIGN KEY (parent) REFERENCES ${parent} (id) ON DELETE ${rule} ON UPDATE ${rule}`;
      await server.sql(`CREATE TABLE ${child} (id INT PRIMARY KEY, parent INT, ${key})`);
    }
    let lostCount = 0;
    const connect: World["network"]["connect"] = async (options) => {
      const socket = await real.network.connect(options);
      const write = socket.write.bind(socket) as (part: Uint8Array, ...rest: unknown[]) => boolean;
      socket.write = (part: Uint8Array, ...rest: unknown[]) => {
        if (lostCount > 0 && Buffer.from(part).includes("\x03COMMIT")) {
          lostCount--;
          // The answer shows that the server has committed; the connection ends in its place.
          socket.push = () => !socket.destroy().destroyed;
        }
        return write(part, ...rest);
      };
      return socket;
    };
    const world: World = { ...real, network: { ...real.network, connect } };
    const endpoint = { host: server.host, port: server.port, user: server.user, password: new Secret(server.password) };
    const config = { endpoint, task: "task", sourceId: "src-1", metaSchema: "dm_meta", connectionsMax: 2 };
    return {
      open: () => openTarget(world, config, { role: "sync", worker: "worker", signal: new AbortController().signal }),
      rows: async (table) => lines(await server.sql(`SELECT * FROM s.${table}`)),
      loseAnswer: () => void lostCount++,
      [Symbol.asyncDispose]: async () => void (await server.sql("DROP DATABASE s; DROP DATABASE dm_meta")),
    };
  });
});
