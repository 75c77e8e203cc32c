import { seededRandom } from "@skein/base";
import { parseCreateTable, type TableDefinition } from "@skein/mysql";
import { randomWork } from "@skein/mysql/testing";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { expectSameStructures, start, synced, world } from "./testing/running-unit.ts";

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
    const done: string[] = [];
    try {
      await synced(running, config);
      await source.sql("DROP DATABASE IF EXISTS s; CREATE DATABASE s");
      for (let piece = 0; piece < piecesOfWork; piece++) {
        const work = randomWork(random, await tablesOf(source), source.family);
        await using session = await openSql(source, { database: "s" });
        for (const sql of work) {
          const isTaken = await session.query(sql).then(
            () => true,
            () => false,
          );
          if (isTaken) done.push(sql);
        }
      }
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
