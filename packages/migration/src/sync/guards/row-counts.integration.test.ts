/** Lost and doubled rows that no sample covers are found by counting. */
import type { World } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readCatalog } from "../../compare/catalog.ts";
import { logEnd } from "../../compare/change-log.ts";
import { scopeOfTask } from "../../compare/core/scope.ts";
import { countRows } from "../../compare/row-counts.ts";
import { createServers } from "../../compare/servers.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { largeTable } from "../testing/corner-histories.ts";
import { comparingRows, prepare, warningsOf } from "../testing/history.ts";
import { comparedWarnings, never, start, synced, world } from "../testing/running-unit.ts";

const started = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let mysql: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => started.use(server);
  [mariadb, mysql] = await Promise.all([startMariadb(world).then(own), startMysql(world).then(own)]);
});
afterAll(() => started.disposeAsync());

/** `meanwhile` runs each time the count has noted the source's position. */
async function countWith(config: SubtaskConfig, meanwhile: () => Promise<unknown>) {
  await using servers = createServers(world, [config.from], config.to, 1);
  const scope = scopeOfTask(config);
  const pairings = await readCatalog({ servers, scopes: [scope], keysOnly: false }, new Map(), never);
  const caughtUp = async () => {
    const end = await logEnd(servers.at(0), never);
    await meanwhile();
    return end;
  };
  return await Promise.all(pairings.map((each) => countRows({ world, servers, scope, sharesTarget: false, caughtUp }, each, never)));
}

describe.each([
  ["to MySQL", () => [mariadb, mysql] as const],
  ["to MariaDB", () => [mysql, mariadb] as const],
])("%s", (_name, pair) => {
  test.each([
    ["id INT", "INSERT d.t VALUES (22000, 0)", 25_601],
    ["id INT PRIMARY KEY", "DELETE FROM d.t WHERE id = 22000", 25_599],
  ])("with %s, %s in the target is reported until the counts agree", async (id, damage, count) => {
    const config = await prepare(...pair(), { copied: largeTable(`${id}, v INT`), logged: "DO 0" });
    await pair()[1].sql(damage);
    expect(await warningsOf(config)).toMatchObject([{ code: 36188, detail: expect.stringContaining(`has ${count} rows`) }]);
    await pair()[1].sql("DELETE FROM d.t WHERE id = 22000; INSERT d.t VALUES (22000, 0)");
    expect(await warningsOf(config)).toEqual([]);
  });

  test("an unlogged update of a table without a key, which no count shows, is reported in the second turn", async () => {
    const config = await prepare(...pair(), { copied: largeTable("id INT, v INT"), logged: "DO 0" });
    await pair()[0].sql("SET sql_log_bin = 0; UPDATE d.t SET v = 1 WHERE id = 22000; SET sql_log_bin = 1");
    let skippedMs = 0;
    const clock: World["clock"] = {
      ...world.clock,
      monotonicMs: () => world.clock.monotonicMs() + skippedMs,
      // A comparison rests for longer if it seems to have worked for a day.
      sleep: (ms, signal) => world.clock.sleep(Math.min(ms, 1000), signal),
    };
    const running = start(comparingRows(config), "w1", { ...world, clock });
    const aDayLater = () => {
      skippedMs += 86_400_000;
      return comparedWarnings(running);
    };
    try {
      await synced(running, config);
      expect(await comparedWarnings(running)).toEqual([]);
      await expect.poll(aDayLater, { interval: 1000, timeout: 120_000 }).toMatchObject([{ code: 36174 }]);
    } finally {
      await running.kill();
    }
  });

  test("a gap counts only if it exceeds the changes during the count", async () => {
    const config = await prepare(...pair(), { copied: "CREATE TABLE t (id INT)", logged: "DO 0" });
    const insert = () => pair()[0].sql("INSERT d.t VALUES (1), (1)");
    expect(await countWith(config, insert)).toEqual([null]);
    expect(await countWith(config, insert)).toEqual([{ source: 10, target: 0 }]);
  });

  test("a count that takes too long is abandoned", async () => {
    const config = await prepare(...pair(), { copied: "CREATE TABLE t (id INT)", logged: "DO 0" });
    await using locker = await openSql(pair()[0]);
    expect(await countWith(config, () => locker.query("LOCK TABLES d.t WRITE"))).toEqual([null]);
  });
});
