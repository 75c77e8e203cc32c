/** Replication of a stretch of the source's binlog, in the benchmark's own process. */
import type { World } from "@skein/base";
import type { BenchContext } from "@skein/cli";
import { createSyncUnit, endpointOf } from "@skein/migration";
import { comparePositions, currentPosition, openConnection, type Position, parsePosition } from "@skein/mysql";
import type { DatabaseServer } from "@skein/servers";
import { plainStart, testSubtask } from "../../packages/migration/src/testing/subtask.ts";
import { applyThreads } from "./replica.ts";

export interface Backlog {
  readonly from: Position;
  readonly to: Position;
}

export async function positionOf(world: World, server: DatabaseServer): Promise<Position> {
  await using connection = await openConnection(world, endpointOf(testSubtask(server, server).from), { mode: "text" });
  return { ...(await currentPosition(connection)), gtidSet: null };
}

export async function catchUp(
  { world, signal }: BenchContext,
  source: DatabaseServer,
  target: DatabaseServer,
  { from, to }: Backlog,
  settings: Parameters<typeof testSubtask>[2] = {},
): Promise<{ readonly seconds: number }> {
  const task = testSubtask(source, target, {
    name: "bench",
    ...settings,
    meta: { binlogName: from.file, binlogPos: from.offset, binlogGtid: "" },
  });
  const config = { ...task, syncer: { ...task.syncer, workerCount: applyThreads } };
  const unit = createSyncUnit({ world, config, start: plainStart, worker: "bench", signal, copy: null });
  const startedMs = world.clock.monotonicMs();
  const running = unit.run(signal);
  let failure: { readonly error: unknown } | null = null;
  running.catch((error: unknown) => {
    failure = { error };
  });
  for (;;) {
    if (failure !== null) throw (failure as { readonly error: unknown }).error;
    const status = unit.status();
    if (status.kind === "Sync" && status.sync.syncerBinlog !== "" && comparePositions(parsePosition(status.sync.syncerBinlog), to) >= 0)
      break;
    await world.clock.sleep(20, signal);
  }
  const seconds = (world.clock.monotonicMs() - startedMs) / 1000;
  await unit.stop(10_000);
  await running;
  return { seconds };
}

export async function checkEqual(source: DatabaseServer, target: DatabaseServer, tables: string): Promise<void> {
  const [expected, actual] = await Promise.all([source.sql(`CHECKSUM TABLE ${tables}`), target.sql(`CHECKSUM TABLE ${tables}`)]);
  if (JSON.stringify(expected) !== JSON.stringify(actual)) throw new Error("source and target are not equal after the run");
}
