/** Shards with equal rows, which only an extracted column tells apart in the target. */
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { prepare } from "../sync/testing/history.ts";
import { never, start, synced, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { expectSources } from "./task-locks.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

const onShards = (sql: string) => ["t_1", "t_2"].map((shard) => sql.replaceAll("#", shard)).join(";");
const route = {
  schemaPattern: "d",
  tablePattern: "t_*",
  targetSchema: "d",
  targetTable: "t",
  extractTable: { regexp: "t_(.*)", column: "shard" },
  extractSchema: null,
  extractSource: null,
};

/** Each is applied in a batch of its own. `#` stands for a shard. */
const changes = [
  "DELETE FROM # WHERE id = 1",
  "DELETE FROM # WHERE id < 10",
  "DELETE FROM # WHERE id > 200",
  "UPDATE # SET v = -v WHERE id < 20",
  "UPDATE # SET id = id + 1000 WHERE id > 100",
  "REPLACE # SELECT seq, seq + 500 FROM seq_5_to_30",
];

describe.each([false, true])("safe mode %s", (safeMode) => {
  test.each([
    "",
    ", KEY (id)",
    ", KEY (shard)",
    ", own INT",
    ", PRIMARY KEY (id, shard)",
    ", PRIMARY KEY (shard, id), UNIQUE (shard, v), own INT",
  ])("changes of one shard leave the other's rows alone in (id, v, shard%s)", async (more) => {
    await prepare(source, target, {
      prepared: `CREATE TABLE t (id INT NOT NULL, v INT, shard VARCHAR(9) ${more})`,
      copied: "DO 0",
      logged: onShards("CREATE TABLE # (id INT PRIMARY KEY, v INT); INSERT # SELECT seq, seq FROM seq_1_to_300"),
    });
    const usual = testSubtask(source, target, { mode: "all", name: "merged", shardMode: "pessimistic", routes: [route] });
    const config = { ...usual, syncer: { ...usual.syncer, safeMode } };
    await expectSources(world, config, [config.sourceId], never);
    await using copy = createCopyUnit(world, config, { worker: "w1" });
    await copy.run(never);
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
    const running = start(config, "w1", world, await loadCopyState(connection, config, "mariadb"));
    onTestFinished(running.kill);
    const steps = [
      ...changes.flatMap((change) => ["t_2", "t_1"].map((shard) => change.replace("#", shard))),
      ...["ALTER TABLE # ADD x INT", "ALTER TABLE # ADD KEY (x)"].map(onShards),
    ];
    for (const step of steps) {
      await source.sql(`USE d; ${step}`);
      await synced(running, config);
      const rows = await source.sql("SELECT '1' shard, id, v FROM d.t_1 UNION ALL SELECT '2', id, v FROM d.t_2 ORDER BY 1, 2");
      expect(await target.sql("SELECT shard, id, v FROM d.t ORDER BY 1, 2"), step).toEqual(rows);
    }
    await expect.poll(() => target.sql("SHOW INDEX FROM d.t WHERE Key_name = 'x'"), { timeout: 30_000 }).toHaveLength(1);
  });
});
