import { type CodedError, isCodedError, type Random, seededRandom } from "@skein/base";
import { parseCreateTable, quoteIdentifier, quoteTable, type TableDefinition, typeFacts } from "@skein/mysql";
import { randomWork } from "@skein/mysql/testing";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { comparedWarnings, expectSameStructures, never, start, synced, world } from "../testing/running-unit.ts";

const piecesOfWork = 120;

async function tablesOf(server: DatabaseServer): Promise<TableDefinition[]> {
  await using session = await openSql(server, { database: "s" });
  const names = await session.query("SHOW FULL TABLES WHERE Table_type = 'BASE TABLE'");
  const texts: string[] = [];
  for (const row of names) {
    const [table] = await session.query(`SHOW CREATE TABLE \`${Object.values(row)[0]}\``);
    texts.push(table?.["Create Table"] ?? "");
  }
  return texts.map((text) => parseCreateTable(text, { flavor: server.family, schema: "s" }));
}

/** Returns the statements that the source took. */
async function work(random: Random, source: DatabaseServer, pieces: number): Promise<string[]> {
  const done: string[] = [];
  for (let piece = 0; piece < pieces; piece++) {
    const sqls = randomWork(random, await tablesOf(source), source.family);
    await using session = await openSql(source, { database: "s" });
    for (const sql of sqls) {
      const isTaken = await session.query(sql).then(
        () => true,
        () => false,
      );
      if (isTaken) done.push(sql);
    }
  }
  return done;
}

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)("%s to the same family: random DDL and row changes are replicated", (_family, startServer) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startServer(world), startServer(world)]);
  });
  afterAll(async () => {
    await source[Symbol.asyncDispose]();
    await target[Symbol.asyncDispose]();
  });

  test.each(seeds({ fixed: 3, fresh: 0.2 }))("seed %i", async (seed) => {
    const random = seededRandom(seed, "ddl");
    const config = testSubtask(source, target, { name: "random" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("DROP DATABASE IF EXISTS s; CREATE DATABASE s");
      const done = await work(random, source, piecesOfWork);
      await synced(running, config).catch((error: unknown) => {
        throw new Error(`seed ${seed}: it stopped; the last statements:\n${done.slice(-30).join(";\n")}`, { cause: error });
      });
      await expectSameStructures(source, target, "s");
      expect(done.length).toBeGreaterThan(piecesOfWork / 2);
    } finally {
      await running.kill();
    }
  });
});

/** In a form that the families print alike. */
async function rowsOf(server: DatabaseServer, { name, columns }: TableDefinition): Promise<string[]> {
  const values = columns.map(({ name: column, type }, at) => {
    const quoted = quoteIdentifier(column);
    return `${typeFacts[type.name].family === "float" ? `${quoted} + 0e0` : `HEX(CONCAT(${quoted}))`} c${at}`;
  });
  return (await server.sql(`SELECT ${values.join()} FROM ${quoteTable("s", name)}`)).map((row) => JSON.stringify(row)).sort();
}

describe("between versions and families, random histories are copied and replicated, or the task says why not", () => {
  const stack = new AsyncDisposableStack();
  let servers: DatabaseServer[];
  beforeAll(async () => {
    const starting = [
      startMariadb(world, { release: "mariadb" }),
      startMariadb(world, { release: "mariadb-11" }),
      startMysql(world, { release: "mysql-8" }),
      startMysql(world, { release: "mysql-9" }),
    ];
    servers = await Promise.all(starting.map(async (server) => stack.use(await server)));
  });
  afterAll(() => stack.disposeAsync());

  const pairSeeds = seeds({ fixed: 8, fresh: 2 });
  const stopped: string[] = [];

  test.each(pairSeeds)("seed %i", async (seed) => {
    const random = seededRandom(seed, "pairs");
    const source = random.pick(servers);
    const target = random.pick(servers.filter((server) => server !== source));
    for (const server of [source, target])
      await server.sql(["s", "dm_meta", "skein_mark"].map((schema) => `DROP DATABASE IF EXISTS ${schema}`).join(";"));
    await source.sql("CREATE DATABASE s CHARSET utf8mb4");
    await work(random, source, 15);
    await using stops = new AsyncDisposableStack();
    const config = testSubtask(source, target);
    const begin = () => stops.adopt(start(config), (running) => running.kill());
    let warnings: readonly CodedError[];
    try {
      await using copy = createCopyUnit(world, { ...config, mode: "full" }, { worker: "w1" });
      await copy.run(never);
      const near = begin();
      await synced(near, config);
      await work(random, source, 15);
      await near.kill();
      await work(random, source, 20);
      const behind = begin();
      await synced(behind, config);
      warnings = await comparedWarnings(behind);
    } catch (error) {
      // The target refuses a statement, or would give rows other values.
      if (!isCodedError(error) || ![10006, 36061].includes(error.code)) throw error;
      expect(stopped.push(error.message), stopped.join("\n")).toBeLessThanOrEqual(pairSeeds.length / 4);
      return;
    }
    const unwarned = (await tablesOf(source)).filter(({ name }) => !warnings.some(({ detail }) => detail.includes(quoteTable("s", name))));
    for (const table of unwarned) expect(await rowsOf(target, table), table.name).toEqual(await rowsOf(source, table));
    expect(unwarned.length).toBeGreaterThan(0);
  });
});
