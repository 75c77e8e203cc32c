/** How long three placement drivers give no timestamps when the host of their leader dies, hangs or is cut off. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, type RegionCluster, type RegionProcess, startRegionCluster } from "@skein/cli";
import { createPdClient } from "@skein/kvproto/client";
import { isLong } from "@skein/sim";
import { expect, test } from "vitest";
import { until } from "../support/until.ts";
import { descendants } from "./process-clock.ts";

const world = nodeWorld();
const rounds = isLong ? 8 : 1;
/**
 * A lease of 5 s, counted from the leader's last word, and what a busy machine adds. With the leases of etcd alone, which a new leader
 * of etcd restarts with its election time on top, it was 8 to 17 s.
 */
const gapMsMax = 8_000;

/** The longest time between two timestamps, or since the last one. */
class Gaps {
  #lastMs = world.clock.monotonicMs();
  #longestMs = 0;
  last = 0n;

  got(timestamp: bigint): void {
    expect(timestamp > this.last, `${timestamp} came after ${this.last}`).toBe(true);
    this.last = timestamp;
    this.#longestMs = this.longestMs;
    this.#lastMs = world.clock.monotonicMs();
  }
  get sinceMs(): number {
    return world.clock.monotonicMs() - this.#lastMs;
  }
  get longestMs(): number {
    return Math.max(this.#longestMs, this.sinceMs);
  }
  restart(): void {
    this.#lastMs = world.clock.monotonicMs();
    this.#longestMs = 0;
  }
}

async function leaderOf(cluster: RegionCluster): Promise<RegionProcess> {
  const look = async () => ((await cluster.ask("/pd/api/v1/leader").catch(() => null)) as { readonly name?: string } | null)?.name ?? "";
  return cluster.find(await until("a leader", look, (name) => name !== "", { explain: () => cluster.logs() }));
}

/** Waits until all members are healthy, so that the next fault hits a stable cluster. */
async function untilPeace(cluster: RegionCluster): Promise<void> {
  const look = async () => (await cluster.ask("/pd/api/v1/health").catch(() => null)) as { readonly health: boolean }[] | null;
  await until("the health of all members", look, (members) => members?.length === 3 && members.every(({ health }) => health), {
    explain: () => cluster.logs(),
  });
}

const harms: Readonly<Record<string, (cluster: RegionCluster, leader: RegionProcess) => Promise<void>>> = {
  killed: (_cluster, leader) => leader.kill("SIGKILL"),
  frozen: (_cluster, leader) => leader.kill("SIGSTOP"),
  "frozen with its etcd": async (_cluster, leader) => {
    const etcds = await descendants(leader.pid, "etcd");
    await leader.kill("SIGSTOP");
    for (const pid of etcds) process.kill(pid, "SIGSTOP");
  },
  "cut off": (cluster, leader) => cluster.network.partition([leader.name]),
};

async function heal(cluster: RegionCluster, leader: RegionProcess): Promise<void> {
  await cluster.network.heal();
  if (leader.state === "dead") return leader.start();
  for (const pid of await descendants(leader.pid, "etcd")) process.kill(pid, "SIGCONT");
  await leader.kill("SIGCONT");
}

test("timestamps resume within seconds and keep increasing", { timeout: 60_000 + rounds * 4 * 60_000 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), "skein-gap-"));
  try {
    await using cluster = await startRegionCluster(world, folder, {
      topology: planTopology({ pds: 3, stores: 0, labels: [] }),
      network: "auto",
    });
    await untilPeace(cluster);
    using client = createPdClient(world, { endpoints: cluster.pdEndpoints });
    const gaps = new Gaps();
    const stop = new AbortController();
    const taking = (async () => {
      while (!stop.signal.aborted) {
        gaps.got(await client.tso());
        await world.clock.sleep(10); // avoids saturating a small machine
      }
    })();
    const found = new Map<string, number[]>();
    const measure = async (what: string, harm: (typeof harms)[string]) => {
      const leader = await leaderOf(cluster);
      gaps.restart();
      await harm(cluster, leader);
      // the fault takes a moment to show, so one timestamp is not enough
      for (let calmMs = 0; calmMs < 1_500; await Promise.race([world.clock.sleep(50), taking])) {
        if (gaps.longestMs > 4 * gapMsMax) break;
        calmMs = gaps.longestMs > 1_000 && gaps.sinceMs < 300 ? calmMs + 50 : 0;
      }
      found.set(what, [...(found.get(what) ?? []), Math.round(gaps.longestMs)]);
      await heal(cluster, leader);
      await untilPeace(cluster);
    };
    for (let round = 0; round < rounds; round++)
      for (const [what, harm] of Object.entries(harms)) {
        if (what === "cut off" && cluster.network.whyNoPartition !== null) continue;
        await measure(what, harm);
      }
    stop.abort();
    await taking;
    const told = [...found].map(([what, each]) => `${what}: ${each.sort((a, b) => a - b).join(" ")} ms without timestamps`);
    process.stdout.write(`${told.join("\n")}\n`);
    expect(Math.max(...[...found.values()].flat()), `${told.join("\n")}\n${await cluster.logs()}`).toBeLessThan(gapMsMax);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
