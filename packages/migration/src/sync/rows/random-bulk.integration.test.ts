/** Only thousands of rows reach the copy's prepared statements and a batch's parallel lanes. */
import { seededRandom } from "@skein/base";
import { seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { catchUp, prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { BulkTable, bulkSession, numbersTable } from "../testing/random-bulk.ts";
import { expectSameRows } from "../testing/running-unit.ts";

const all = useLeanServers("mariadb", "mysql");

describe.each([
  ["mariadb", "mysql"],
  ["mysql", "mariadb"],
] as const)("mass changes from %s to %s", (from, to) => {
  test.each(seeds({ fixed: 2, fresh: 0.4 }))("seed %i", async (seed) => {
    const random = seededRandom(seed, from);
    const [source, target] = [all[from], all[to]];
    const tables = Array.from({ length: 4 }, (_, at) => new BulkTable(random, `t${at}`));
    const changes = new Map(tables.map((table) => [table, Array.from({ length: 6 }, () => table.change()).join(";\n")]));
    const safeMode = seed % 2 === 0;
    // Safe mode refuses a change of a key with a partial image.
    const image = `SET binlog_row_image = ${safeMode ? "FULL" : random.pick(["FULL", "MINIMAL"])}`;
    const config = await prepare(source, target, {
      copied: [bulkSession, numbersTable, ...tables.flatMap((table) => [table.create, table.fill()])].join(";"),
      logged: [bulkSession, image, ...changes.values()].join(";"),
    });
    await catchUp({ ...config, syncer: { ...config.syncer, safeMode } });
    for (const table of tables) {
      const history = `${table.create};\n${image};\n${changes.get(table)}`;
      expect(await expectSameRows(source, target, table.exactly(`d.${table.name}`), history), history).toBeGreaterThan(0);
    }
  });
});
