/**
 * Several tasks read one source, which shuts down, crashes and drops its connections, while their worker is replaced now and then. The
 * choice of server ids, the client and the stream are the real ones. No task stops, and each gets every event once and in order.
 */
import type { World } from "@skein/base";
import type { KeyValue } from "@skein/metastore";
import { type BinlogEvent, MariadbGtidSet, openBinlogStream, type Position } from "@skein/mysql";
import { SimulatedBinlog, startSimulatedPrimary } from "@skein/mysql/testing";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { runSeeds, simulatedSubtask } from "../testing/simulations.ts";
import { keys } from "../wire/keys.ts";
import { createStreamIds, type StreamIds } from "./stream-ids.ts";

const sourceId = 1;
const replicaId = 2;

/** What outlives a worker. */
interface Task {
  readonly config: SubtaskConfig;
  checkpoint: Position;
  /** The events up to the checkpoint. */
  readonly applied: string[];
  reconnects: number;
}

function eventText(event: BinlogEvent): string | null {
  if (event.kind === "gtid") return `begin ${event.gtid}`;
  if (event.kind === "rows") return `insert ${event.rowBytes.readInt32LE(1)}`;
  return event.kind === "xid" ? "commit" : null;
}

/** Returns only if the stream ends, which the subtask would show as `Finished`. */
async function follow(world: World, ids: StreamIds, task: Task, signal: AbortSignal): Promise<void> {
  const { config } = task;
  let serverId: number | null = null;
  while (serverId === null) {
    await world.clock.sleep(world.random.pick([0, 0, 100, 1000]), signal);
    // A task that starts while its source is away is resumed later.
    serverId = await ids.take(config, signal).catch((error: unknown) => {
      if (dmErrors.databaseDriver.is(error)) return null;
      throw error;
    });
  }
  const open: string[] = [];
  for await (const events of openBinlogStream(world, endpointOf(config.from), {
    serverId,
    start: task.checkpoint,
    by: config.enableGtid ? "gtid" : "position",
    heartbeatMs: 200,
    signal,
    onReconnect: () => void task.reconnects++,
  })) {
    for (const event of events) {
      const text = eventText(event);
      if (text !== null) open.push(text);
      if (!event.endsTransaction) continue;
      task.applied.push(...open.splice(0));
      task.checkpoint = event.end;
    }
  }
}

async function runSeed(seed: number) {
  const sim = new Simulation({ seed, timeMaxMs: 60_000 });
  const { random } = sim;
  const binlog = new SimulatedBinlog(sourceId);
  const strangers = [{ serverId: replicaId, host: "replica" }];
  const startSource = () => startSimulatedPrimary(sim.world("source"), { host: "source", binlog, strangers });
  let source = await startSource();

  const shared = { serverId: random.pick([0, 4242, sourceId, replicaId]), enableGtid: random.chance(0.5) };
  const tasks = Array.from(
    { length: random.between(1, 3) },
    (_, index): Task => ({
      config: simulatedSubtask("mariadb", { ...shared, name: `task-${index}` }),
      checkpoint: { file: binlog.file, offset: 4, gtidSet: new MariadbGtidSet() },
      applied: [],
      reconnects: 0,
    }),
  );

  const stops: string[] = [];
  sim.check(() => {
    if (stops.length > 0) throw new Error(stops.join("; "));
  });
  const stored = new Map<string, KeyValue>();
  const startWorker = () => {
    const world = sim.world("worker");
    const life = new AbortController();
    // The store is slow, so a worker may die with ids that it has not saved.
    const ids = createStreamIds(world, async (name, id) => {
      await world.clock.sleep(world.random.below(1000));
      stored.set(name, { key: keys.streamId("src-1", name), value: new TextEncoder().encode(String(id)) } as KeyValue);
    });
    ids.learn([...stored.values()]);
    for (const task of tasks) {
      const stopped = (why: unknown) => void (life.signal.aborted || stops.push(`${task.config.name} stopped: ${String(why)}`));
      follow(world, ids, task, life.signal).then(() => stopped("its stream ended as if the log were complete"), stopped);
    }
    return life;
  };
  let worker = startWorker();

  const logged: string[] = [];
  let lastGtid = "";
  const write = async () => {
    for (let count = random.between(1, 8); count > 0; count--) {
      const values = Array.from({ length: random.between(1, 6) }, () => random.below(1_000_000));
      lastGtid = binlog.commit(values);
      logged.push(`begin ${lastGtid}`, ...values.map((value) => `insert ${value}`), "commit");
      if (random.chance(0.1)) binlog.rotate();
      await sim.pass(random.pick([0, 0, 20, 300]));
    }
  };
  const restartSource = async () => {
    sim.crash("source");
    await sim.pass(random.below(2000));
    source = await startSource();
  };
  let shutdowns = 0;
  const troubles: readonly (() => void | Promise<void>)[] = [
    async () => {
      shutdowns++;
      source.shutDown();
      await sim.pass(50);
      await restartSource();
    },
    restartSource,
    () => source.disconnect(),
    () => {
      worker.abort();
      sim.crash("worker");
      worker = startWorker();
    },
  ];
  for (let round = 0; round < 4; round++) {
    await write();
    await random.pick(troubles)();
  }
  await write();

  await sim.run({ until: () => tasks.every(({ checkpoint }) => checkpoint.gtidSet?.toString() === lastGtid) });
  worker.abort();
  for (const { config, applied } of tasks) expect(applied, config.name).toEqual(logged);
  return { shutdowns, reconnects: tasks.reduce((sum, task) => sum + task.reconnects, 0), sharedSources: tasks.length > 1 ? 1 : 0 };
}

test("every task of a source gets every event once, and none stops", () =>
  runSeeds(
    {
      fixed: 60,
      fresh: 15,
      file: "packages/migration/src/worker/streams.simulation.test.ts",
      countsMin: { shutdowns: 30, reconnects: 200, sharedSources: 25 },
    },
    runSeed,
  ));
