/** `./skein playground --two-centres --drill`: loses the primary centre under continuous writes, and times the way back. */
import type { CommandContext } from "../command.ts";
import { Centres } from "./centres.ts";
import type { NetworkKind } from "./network.ts";
import { startRegionCluster } from "./region-cluster.ts";
import { twoCentresTopology } from "./two-centres.ts";

const writesBeforeLoss = 100;

/** Returns 1 if an acknowledged write is missing. */
export async function runDrill({ world, io, signal }: CommandContext, folder: string, network: NetworkKind): Promise<number> {
  io.out("starting east (2 pd-servers, 2 tikv-servers) and west (1 pd-server, 2 tikv-servers)");
  await using cluster = await startRegionCluster(world, folder, { topology: twoCentresTopology(3), network, signal });
  await cluster.untilReady(signal);
  await using centres = new Centres(world, cluster, signal, (line) => io.out(line));
  const { ledger } = centres;
  await centres.start();
  await ledger.advance(writesBeforeLoss);
  io.out(await centres.describe());

  const times: string[] = [];
  const timed = async (what: string, work: () => Promise<unknown>) => {
    const startMs = world.clock.monotonicMs();
    await work();
    times.push(`${((world.clock.monotonicMs() - startMs) / 1000).toFixed(1).padStart(6)} s  ${what}`);
  };
  await timed("from the loss of east until every writer has resumed", async () => {
    await centres.kill("east");
    await timed("dr promote west", () => centres.dr("promote", "west"));
    await ledger.advance(1);
  });
  await timed("rebuilding east", () => centres.rebuild("east"));
  await timed("dr rejoin east, until sync", () => centres.dr("rejoin", "east"));
  await timed("dr demote west, until sync with east as the primary", () => centres.dr("demote", "west"));
  await ledger.advance(1);
  const { acknowledged, missing } = await ledger.check();
  const result = `Drill ${missing === 0 ? "passed" : "FAILED"}: ${missing} of ${acknowledged} acknowledged writes are missing.`;
  for (const line of ["", ...times, result]) io.out(line);
  return missing === 0 ? 0 : 1;
}
