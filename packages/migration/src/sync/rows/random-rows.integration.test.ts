/** Random tables and transactions converge, whether the reader keeps up or lags far behind. */
import { seededRandom } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { RandomRows, releasePrepared } from "../testing/random-rows.ts";
import { expectEqual, start, synced, world } from "../testing/running-unit.ts";

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)("random rows of %s", (_name, startServer) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    // The binlog has only the default column metadata.
    const settings = { "binlog-row-metadata": "MINIMAL" };
    [source, target] = await Promise.all([startServer(world, { settings }), startServer(world, { settings })]);
  });
  afterAll(async () => {
    await source?.[Symbol.asyncDispose]();
    await target?.[Symbol.asyncDispose]();
  });

  /** The workload deliberately includes statements that fail. */
  async function run(schema: string, statements: readonly string[]): Promise<void> {
    await using session = await openSql(source);
    await session.query("SET SESSION sql_mode = '', innodb_lock_wait_timeout = 1");
    for (const statement of [`USE ${schema}`, ...statements]) await session.query(statement).catch(() => {});
    await releasePrepared(source, session, statements);
  }

  test.each(seeds({ fixed: 4, fresh: 0.5 }))("seed %i", async (seed) => {
    const random = seededRandom(seed, "random-rows");
    const schema = `r${seed}`;
    const work = new RandomRows(random, schema, source.family);
    const config = testSubtask(source, target, { name: schema });
    let running = start(config);
    try {
      await synced(running, config);
      await run("mysql", work.setUp());
      for (let at = 0; at < 60; at++) await run(schema, work.transaction());
      await synced(running, config);
      if (random.chance(0.5)) await running.kill();
      else await running.unit.stop(10_000);
      for (let at = 0; at < 100; at++) await run(schema, work.transaction());
      await run(schema, work.finish());
      running = start(config, "w2");
      await synced(running, config);
      expect(await expectEqual(source, target, schema)).toBeGreaterThan(0);
    } catch (error) {
      throw new Error(`seed ${seed}: ${repeatCommand(seed, "packages/migration/src/sync/rows/random-rows.integration.test.ts")}`, {
        cause: error,
      });
    } finally {
      await running.kill();
    }
  });
});
