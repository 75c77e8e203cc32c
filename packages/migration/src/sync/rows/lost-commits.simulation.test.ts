/**
 * Replication into a target that crashes, or loses a connection, before or after a COMMIT takes effect. Everything from the reader down
 * to the client is real, with the fence and the retries. The task never stops, and the target equals the source: in the table without a
 * key, a transaction that was applied twice or not at all would show.
 */
import type { Position } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { openTarget } from "../../target/target.ts";
import { runSeeds, simulatedSubtask } from "../../testing/simulations.ts";
import { LogOrder } from "../log/core/log-order.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import { replicate } from "../testing/memory-replication.ts";
import { MemorySource, memoryDefinitions, rowTexts } from "../testing/memory-source.ts";
import { MemoryServer } from "../testing/memory-target.ts";
import { serveTarget } from "../testing/simulated-target.ts";

const definitions = memoryDefinitions("InnoDB");
/** So that the retries of one transaction do not run out, which stops a task by design. */
const troublesMax = 6;

async function runSeed(seed: number) {
  const sim = new Simulation({ seed });
  const random = sim.random.fork("run");
  const source = new MemorySource(random, 20);
  const log = source.on({ file: "bin.000001", isSplit: false, isCompressed: false, random });
  const server = new MemoryServer();
  server.create("s.t", [["id"], ["u"]]);
  server.create("s.k", []);

  const counts = { crashes: 0, cuts: 0 };
  const startTarget = (): Promise<void> => {
    const world = sim.world("target");
    return serveTarget(world, server, async (session) => {
      const isTroubled = counts.crashes + counts.cuts < troublesMax && random.chance(0.12);
      if (isTroubled && random.chance(0.5)) {
        counts.crashes++;
        sim.crash("target");
        sim.clock.schedule(random.pick([1, 300, 10_000]), () => void startTarget());
      } else if (isTroubled) {
        counts.cuts++;
        session.reset();
      }
      // A slow COMMIT may outlast the worker's question. After a crash this never returns.
      await world.clock.sleep(random.pick(isTroubled ? [0, 200] : [0, 3]));
    });
  };
  await startTarget();

  const world = sim.world("worker");
  const { name: task, sourceId, metaSchema, to } = simulatedSubtask("mariadb");
  const start = log.ends[0] as Position;
  const copy: CopyWatermarks = {
    lowest: start,
    end: start,
    table: (_schema, table) => ({ low: start, high: start, definition: definitions.find(({ name }) => name === table) ?? null }),
  };
  const work = async () => {
    const config = { endpoint: endpointOf(to), task, sourceId, metaSchema, connectionsMax: 4 };
    await using target = await openTarget(world, config, { role: "sync", worker: "worker", signal: new AbortController().signal });
    const order = new LogOrder("file");
    await replicate({ world, random, target, copy, definitions, order, log: () => log, isSplit: random.chance(0.5) });
  };
  await sim.complete(work());

  const last = source.history.at(-1);
  expect(server.texts("s.t", ["id", "u", "n"])).toEqual(rowTexts(last?.t ?? []));
  expect(server.texts("s.k", ["a", "b"])).toEqual(rowTexts(last?.k ?? []));
  return counts;
}

test("a target that is lost during COMMIT gets each transaction once, and the task goes on", () =>
  runSeeds(
    {
      fixed: 40,
      fresh: 10,
      file: "packages/migration/src/sync/rows/lost-commits.simulation.test.ts",
      countsMin: { crashes: 40, cuts: 40 },
    },
    runSeed,
  ));
