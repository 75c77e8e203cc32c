/** Two sources with two large shards each are copied, and then replicated, into one table at the same time. */
import { seededRandom } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { seeds } from "@skein/sim";
import { describe, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { useLeanServers } from "../sync/testing/lean-servers.ts";
import { BulkTable, bulkSession, numbersTable } from "../sync/testing/random-bulk.ts";
import { contents, expectSameLists, never, start, synced, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";

const all = useLeanServers("mariadb", "mysql", "other", "mysql8");

const sources = ["mariadb", "mysql"] as const;
const shards = ["a", "b"];
const fresh = "DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS skein_mark; CREATE DATABASE d; USE d";

const onShards = (table: BulkTable, sql: () => string) => shards.map((shard) => sql().replaceAll(table.name, `${table.name}_${shard}`));

/** Without a unique key, nothing needs to tell the shards' rows apart. */
const isLabelled = ({ create }: BulkTable) => /UNIQUE|PRIMARY/.test(create);

function mergedCreate(table: BulkTable): string {
  if (!isLabelled(table)) return table.create;
  return table.create
    .replace("(n INT", "(source CHAR(9), shard CHAR(1), n INT")
    .replaceAll(/(?:PRIMARY KEY|UNIQUE) \(/g, "$&source, shard, ");
}

const routeOf = (table: BulkTable) => ({
  schemaPattern: "d",
  tablePattern: `${table.name}_*`,
  targetSchema: "d",
  targetTable: table.name,
  extractTable: isLabelled(table) ? { regexp: ".*_(.)", column: "shard" } : null,
  extractSchema: null,
  extractSource: isLabelled(table) ? { regexp: "(.*)", column: "source" } : null,
});

async function replicate(config: SubtaskConfig, subtasks: () => Promise<SubtaskConfig[]>): Promise<void> {
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const running = start(
    config,
    config.sourceId,
    world,
    await loadCopyState(connection, config, config.flavor === "mysql" ? "mysql" : "mariadb"),
    subtasks,
  );
  try {
    await synced(running, config);
  } finally {
    await running.kill();
  }
}

describe.each(["other", "mysql8"] as const)("shards merged in %s", (to) => {
  test.each(seeds({ fixed: 1, fresh: 0.2 }))("seed %i", async (seed) => {
    const random = seededRandom(seed, to);
    const target = all[to];
    const tables = [new BulkTable(random, "t0"), new BulkTable(random, "t1", "KEY (@k)")];
    const history: string[] = [];
    const runOnSources = async (statements: (table: BulkTable) => string[], first = "USE d") => {
      for (const name of sources) {
        const sql = [bulkSession, first, ...tables.flatMap(statements)].join(";\n");
        history.push(`-- ${name}`, sql.replace(numbersTable, ""));
        await all[name].sql(sql);
      }
    };
    await target.sql([bulkSession, "DROP DATABASE IF EXISTS dm_meta", fresh, ...tables.map(mergedCreate)].join(";"));
    await runOnSources((table) => onShards(table, () => `${table.create}; ${table.fill()}`), `${fresh}; ${numbersTable}`);
    const safeMode = random.chance(0.3);
    const blockAllowList = { ...testSubtask(target, target).blockAllowList, ignoreTables: [{ schema: "d", table: "numbers" }] };
    const configs = sources.map((sourceId) => {
      const usual = testSubtask(all[sourceId], target, { mode: "all", sourceId, blockAllowList, routes: tables.map(routeOf) });
      return { ...usual, syncer: { ...usual.syncer, safeMode } };
    });
    const subtasks = async () => configs;
    await Promise.all(
      configs.map(async (config) => {
        await using copy = createCopyUnit(world, config, { worker: config.sourceId, subtasks });
        await copy.run(never);
      }),
    );
    await runOnSources((table) => Array.from({ length: 3 }, () => onShards(table, () => table.change())).flat());
    await Promise.all(configs.map((config) => replicate(config, subtasks)));

    for (const table of tables) {
      const expected: string[] = [];
      for (const name of sources)
        for (const shard of shards) {
          const label = isLabelled(table) ? `'${name} ${shard}'` : "''";
          expected.push(...(await contents(all[name], table.exactly(`d.${table.name}_${shard}`, label))));
        }
      const found = await contents(target, table.exactly(`d.${table.name}`, isLabelled(table) ? "CONCAT(source, ' ', shard)" : "''"));
      expectSameLists(expected.sort(), found, history.join("\n"));
    }
  });
});
