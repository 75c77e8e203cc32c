import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { createCheckpointStore } from "../target/checkpoint-store.ts";
import { openTarget } from "../target/target.ts";
import { testSubtask } from "../testing/subtask.ts";
import { handOverComparisons } from "./added-records.ts";
import { connect } from "./servers.ts";

test("added tables that were altered on their way are still to be compared after they have joined", async () => {
  await using server = await startMariadb(world);
  await using stack = new AsyncDisposableStack();
  const config = testSubtask(server, server);
  const altered = (name: string) => ({ schema: "d", name, isRebuilt: true });
  const saved = async (sourceId: string, table: string) => {
    const place = {
      endpoint: endpointOf(config.to),
      task: config.name,
      sourceId,
      metaSchema: config.metaSchema,
      connectionsMax: 1,
      session: {},
    };
    const target = stack.use(await openTarget(world, place, { role: "sync", worker: "w1", signal: never }));
    await target.takeOver(never);
    const store = createCheckpointStore(target, "mariadb", "1");
    await store.load(never);
    store.keep({ alteredTables: [altered(table)], mode: "all" });
    await store.save({ position: { file: "bin.000001", offset: 4, gtidSet: null }, horizon: null }, [], never);
    return { target, store };
  };
  const kept = await saved(config.sourceId, "kept");
  await saved("added", "née");
  await using connection = await connect(world, config.to, never);
  await kept.target.transaction(await handOverComparisons({ source: connection, target: connection, config, signal: never }, "added"));
  const { global } = await kept.store.load(never);
  expect(global).toMatchObject({ server: "1", mode: "all", alteredTables: [altered("kept"), altered("née")] });
});
