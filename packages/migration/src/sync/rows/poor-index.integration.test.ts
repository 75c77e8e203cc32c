import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { check } from "../testing/history.ts";
import { world } from "../testing/running-unit.ts";

test("MariaDB 11 does not search a poor index once for each deleted row without a key", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world, { release: "mariadb-11" });
  const table = "CREATE TABLE t (id INT, v INT, KEY (v)) STATS_AUTO_RECALC = 0";
  await check(source, target, {
    prepared: table,
    copied: `${table}; INSERT t SELECT seq, seq % 3 FROM seq_1_to_4000`,
    logged: "DELETE FROM t WHERE id <= 1200",
  });
  const [reads] = await target.sql("SHOW GLOBAL STATUS LIKE 'Handler_read_next'");
  expect(Number(reads?.["Value"])).toBeLessThan(100_000);
});
