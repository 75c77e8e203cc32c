/** Writes through a temporary MERGE table, which no server logs. */
import { glob, utimes } from "node:fs/promises";
import type { DatabaseServer } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { createServers } from "../../compare/servers.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { comparingRows, prepare } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { comparedWarnings, never, start, synced, world } from "../testing/running-unit.ts";
import { ComparisonQueue } from "./core/altered-tables.ts";
import { MyisamWrites } from "./myisam-writes.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

const name = "`ü't`";
const copied = `CREATE TABLE ${name} (id INT) ENGINE=MyISAM; INSERT ${name} VALUES (1)`;
const throughUnion = (sql: string) =>
  `USE d; CREATE TEMPORARY TABLE m (id INT) ENGINE=MERGE UNION=(${name}) INSERT_METHOD=LAST; ${sql}; DROP TEMPORARY TABLE m`;
/** The time for the next samples never comes. */
const timeless = { ...world, clock: { ...world.clock, monotonicMs: () => 0 } };

/** As if replication had last written the tables a minute ago. */
async function backdateWrites(server: DatabaseServer): Promise<void> {
  const [row] = await server.sql("SELECT @@datadir folder");
  const then = world.clock.nowMs() / 1000 - 60;
  for await (const file of glob(`${row?.["folder"]}/d/*.MYD`)) await utimes(file, then, then);
}

test.each([
  ["an insert, within MariaDB", () => [mariadb, other] as const, "INSERT m VALUES (2)"],
  ["an insert, from MySQL", () => [mysql8, mariadb] as const, "INSERT m VALUES (2)"],
  ["an update, from MySQL", () => [mysql8, other] as const, "UPDATE m SET id = id + 10"],
  ["an update, to MySQL", () => [mariadb, mysql] as const, "UPDATE m SET id = id + 10"],
  ["a delete, to MySQL", () => [mariadb, mysql] as const, "DELETE FROM m WHERE id = 1"],
])("a status finds %s", async (_, pair, sql) => {
  const [source, target] = pair();
  const config = comparingRows(await prepare(source, target, { copied, logged: `INSERT ${name} VALUES (3)` }));
  const running = start(config, "w1", timeless);
  await using _stop = { [Symbol.asyncDispose]: running.kill };
  const confirmedWarnings = async () => {
    await running.unit.confirmSynced();
    expect(running.unit.status()).toMatchObject({ sync: { synced: true } });
    return await comparedWarnings(running);
  };
  await synced(running, config);
  expect(await vi.waitFor(confirmedWarnings, 30_000)).toEqual([]);
  await source.sql(throughUnion(sql));
  if (sql.startsWith("UPDATE")) await backdateWrites(target);
  await vi.waitFor(async () => expect(await confirmedWarnings()).toMatchObject([{ code: 36174 }]), 30_000);
});

test("a table is compared once for each time its counts part, and not while replication is behind", async () => {
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await using servers = createServers(world, [config.from], config.to, 1);
  const queue = new ComparisonQueue([], () => undefined);
  let [comparisons, isCaughtUp] = [0, false];
  const compare = async () => {
    comparisons += queue.size;
    queue.remove(queue.all);
  };
  const tables = () => [{ schema: "d", name: "ü't" }];
  const counts = new MyisamWrites({ router: selectionOf(config).router, tables, queue, hasApplied: () => isCaughtUp });
  const comparisonsAfter = async (sql: string) => {
    await mariadb.sql(throughUnion(sql));
    // Only the counts are to differ, however slowly this runs.
    await other.sql(`INSERT d.${name} VALUES (0); DELETE FROM d.${name} WHERE id = 0`);
    await counts.check({ ...servers, clock: { ...world.clock, sleep: compare } }, never);
    return comparisons;
  };
  expect(await comparisonsAfter("INSERT m VALUES (2)")).toBe(0);
  isCaughtUp = true;
  expect(await comparisonsAfter("DO 0")).toBe(1);
  expect(await comparisonsAfter("INSERT m VALUES (3)")).toBe(1);
  expect(await comparisonsAfter("DELETE FROM m WHERE id > 1")).toBe(1);
  expect(await comparisonsAfter("INSERT m VALUES (4)")).toBe(2);
});
