/**
 * Stores start as servers do, against the real placement driver: on their own folder or on an older copy of it, at their address or at a
 * new one. No acknowledged write is lost, and no store is refused its own folder.
 */
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { raftstoreErrors } from "../../../packages/store/src/raftstore/errors.ts";
import { backUp, restore } from "../../../packages/store/src/raftstore/testing/backup.ts";
import type { Machine } from "../../../packages/store/src/raftstore/testing/cluster.ts";
import { launch, type ServerConfig } from "../../../packages/store/src/server/config.ts";
import { startSimulated } from "./simulated-cluster.ts";

const keyCount = 8;
const heartbeatMs = 1000;

function serverConfig(address: string): ServerConfig {
  const readFile = () => `[raftstore]\npd-store-heartbeat-tick-interval = "${heartbeatMs}ms"`;
  const launched = launch(["--addr", address, "--pd", "pd:2379", "--config", "tikv.toml"], { versionText: "", readFile });
  if (launched.kind !== "run") throw new Error(launched.text);
  return launched.config;
}

test.each(seeds({ fixed: 4, fresh: 2 }))("no acknowledged write is lost when stores start on older copies, seed %i", async (seed) => {
  const ports = new Map<Machine, number>();
  const { cluster } = await startSimulated({
    seed,
    stores: 3,
    pdConfig: "",
    serverConfigOf: (machine) => serverConfig(`${machine.name}:${ports.get(machine) ?? 20160}`),
  });
  const { sim, random, machines } = cluster;
  const isReplicated = () => cluster.cover()?.every(({ peer }) => peer.region.peers.filter(({ role }) => role === "voter").length === 3);
  await cluster.until("all stores vote", () => isReplicated() === true);
  for (let id = 0; id < 2; id++) cluster.client(id, keyCount);
  const crash = (machine: Machine) => cluster.crash(machine, random.pick(["power", "kill"]));
  const write = () => {
    const wanted = cluster.acknowledged + random.between(5, 15);
    return cluster.until("writes are acknowledged", () => cluster.acknowledged >= wanted);
  };

  for (let round = 1; round <= 3; round++) {
    const restored = random.pick(machines);
    const lagging = random.pick(machines.filter((machine) => machine !== restored));
    const witness = machines.find((machine) => machine !== restored && machine !== lagging) as Machine;
    crash(restored);
    const older = await sim.complete(backUp(cluster, restored));
    await cluster.boot(restored);
    // Only two stores get these writes. If one forgets them, it makes a majority with the third, which never had them.
    crash(lagging);
    await write();
    for (const machine of [restored, witness]) crash(machine);
    const own = await sim.complete(backUp(cluster, restored));
    await sim.complete(restore(cluster, restored, older));
    if (random.chance(0.5)) ports.set(restored, 20160 + round);
    await cluster.boot(lagging);
    await cluster.boot(restored).catch(async (error: unknown) => {
      if (!raftstoreErrors.olderFolder.is(error)) throw error;
      crash(restored);
      await sim.complete(restore(cluster, restored, own));
      await cluster.boot(restored);
    });
    await write();
    expect(cluster.history.check(), "what clients read while the witness was away").toBeNull();
    await cluster.boot(witness);
    await write();
  }
  await cluster.settle(keyCount);
});
