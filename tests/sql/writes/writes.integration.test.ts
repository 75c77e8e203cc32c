import { readdirSync, readFileSync } from "node:fs";
import { nodeWorld, seededRandom } from "@skein/base";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { beforeAll, describe, expect, test } from "vitest";
import { randomTables, randomWrite, tableNames } from "./random-writes.ts";
import { type Outcome, openTwins } from "./twins.ts";

const writesPerSeed = 120;

/** A statement with several faults may report any of them, because values are checked before keys. */
const dataErrors = new Set([1048, 1062, 1264, 1265, 1406, 1451, 1452, 3819, 4025]);
const effectOf = ({ errno, affectedRows }: Outcome) => (dataErrors.has(errno ?? 0) ? "bad data" : { errno, affectedRows });

function useServer(start: typeof startMysql): () => DatabaseServer {
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await start(nodeWorld(), {});
    return () => server[Symbol.asyncDispose]();
  });
  return () => server;
}

/** A line is a statement. One that must fail starts with its error number. */
function testScripts(folder: URL, oracle: () => DatabaseServer): void {
  test.each(readdirSync(folder))("%s", async (name) => {
    await using twins = await openTwins(oracle());
    for (const [, errno, sql = ""] of readFileSync(new URL(name, folder), "utf8").matchAll(/^(?:(\d+) )?([A-Z].*)$/gm)) {
      const [ours, theirs] = await twins.run(sql);
      expect.soft(ours, sql).toEqual(theirs);
      expect.soft(ours.errno?.toString(), sql).toBe(errno);
    }
  });
}

describe("compared with MySQL", () => {
  testScripts(new URL("scripts/mysql/", import.meta.url), useServer(startMysql));
});

describe("compared with MariaDB", () => {
  const mariadb = useServer(startMariadb);

  // Foreign keys follow InnoDB, from which the newest MySQL departs: its DELETE IGNORE keeps half of a failed cascade.
  testScripts(new URL("scripts/mariadb/", import.meta.url), mariadb);

  test.each(seeds({ fixed: 2, fresh: 1 }))("random writes, seed %i", async (seed) => {
    const random = seededRandom(seed);
    await using twins = await openTwins(mariadb());
    const tables = randomTables(random);
    for (const sql of tables) expect(await twins.run(sql), sql).toEqual([{}, {}]);
    let changedCount = 0;
    for (let step = 0; step < writesPerSeed; step++) {
      const sql = randomWrite(random);
      const story = [...tables, `step ${step}: ${sql}`].join("\n");
      const [ours, theirs] = await twins.run(sql);
      expect(effectOf(ours), story).toEqual(effectOf(theirs));
      changedCount += ours.affectedRows ?? 0;
      for (const table of tableNames) {
        const [ourRows, theirRows] = await twins.run(`SELECT * FROM ${table} ORDER BY id`);
        expect(ourRows, story).toEqual(theirRows);
      }
    }
    expect(changedCount).toBeGreaterThan(20);
    const [indexCheck] = await twins.run(`ADMIN CHECK TABLE ${tableNames.join(", ")}`);
    expect(indexCheck.errno).toBeUndefined();
  });
});
