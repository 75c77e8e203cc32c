/** Real stores and the real placement driver under one seed, for the simulations of DR Auto-Sync and unsafe recovery. */
import type { World } from "@skein/base";
import type { dr, Label } from "@skein/kvproto";
import { openMetastore } from "@skein/metastore";
import type { Loss } from "@skein/placement";
import { expect, onTestFinished } from "vitest";
import { storeMeta } from "../../../packages/placement/src/core/testing/views.ts";
import type { Engine } from "../../../packages/store/src/engine/engine.ts";
import { createPdLink } from "../../../packages/store/src/raftstore/pd-link.ts";
import type { RaftStore } from "../../../packages/store/src/raftstore/raft-store.ts";
import { type Machine, StoreCluster } from "../../../packages/store/src/raftstore/testing/cluster.ts";
import type { ServerConfig } from "../../../packages/store/src/server/config.ts";
import { createRegistration } from "../../../packages/store/src/server/registration.ts";
import { SimulatedPd } from "./simulated-pd.ts";

export interface SimulatedOptions extends Omit<ConstructorParameters<typeof StoreCluster>[0], "link" | "join" | "mutate"> {
  readonly pdConfig: string;
  readonly labelsOf?: (position: number) => readonly Label[];
  /** Stores start as `tikv-server` does with this configuration: they claim their id, register, and keep the claim. */
  readonly serverConfigOf?: (machine: Machine) => ServerConfig;
  /** Changes what stores are ordered, to show that the checks notice. */
  readonly mutate?: (order: dr.Order) => dr.Order;
}

export type SimulatedCluster = Awaited<ReturnType<typeof startSimulated>>;

export const recoveryRoute = "admin/unsafe/remove-failed-stores";
const space = async () => ({ capacity: 2 ** 40, available: 2 ** 39, usedSize: 2 ** 20 });

/** Resolves when all stores have registered. The cluster ends with the test. */
export async function startSimulated({
  pdConfig,
  labelsOf = () => [],
  serverConfigOf,
  mutate = (order) => order,
  ...options
}: SimulatedOptions) {
  const metaOf = (machine: Machine, id: number) => storeMeta(id, { labels: labelsOf(cluster.machines.indexOf(machine)) });
  const join = async (machine: Machine, world: World, engine: Engine, config: ServerConfig) => {
    const pd = driver.client(machine, world);
    const { signal } = new AbortController(); // a simulated life ends by a crash, which stops its timers
    const registration = createRegistration(world, {
      config,
      engine,
      pd,
      retry: (ask) => ask(),
      startTimeS: Math.floor(world.clock.nowMs() / 1000),
      ports: () => ({ client: 0, status: 0 }),
      signal,
    });
    await registration.claim(await pd.clusterId());
    return async (store: RaftStore) => {
      await registration.register(store.storeId);
      cluster.quietly(registration.keep(store, (error) => cluster.failures.push(`${machine.name}: ${error.message}`), signal));
    };
  };
  const cluster: StoreCluster = new StoreCluster({
    ...options,
    ...(serverConfigOf && { join: (machine, world, engine) => join(machine, world, engine, serverConfigOf(machine)) }),
    link: (machine, world) => {
      const link = createPdLink(driver.client(machine, world), { store: (id) => metaOf(machine, id), space });
      return { ...link, exchangeReplication: async (report) => mutate(await link.exchangeReplication(report)) };
    },
  });
  const { sim } = cluster;
  const metastore = await openMetastore(sim.world("metastore"), { kind: "embedded", path: ":memory:" });
  onTestFinished(async () => metastore[Symbol.asyncDispose]());
  const driver = new SimulatedPd(sim, metastore, pdConfig);
  await sim.complete(driver.start());
  for (const machine of cluster.machines) {
    await cluster.boot(machine);
    if (serverConfigOf === undefined) await sim.complete(driver.register(metaOf(machine, machine.storeId)));
  }
  return {
    cluster,
    driver,
    configure: (items: Record<string, unknown>) => sim.complete(driver.pd.config.update(items)),
    /** Starts random splits, merges, transfers and membership changes. */
    disturb: async (chances: Parameters<StoreCluster["disturb"]>[0]) => {
      // A peer that is added needs an id from the real placement driver.
      const peerId = await sim.complete(driver.pd.ids.alloc());
      cluster.pd.nextId = () => peerId;
      cluster.disturb(chances);
    },
    /** Waits until the stores count as disconnected, removes them, and returns the manifest. `meanwhile` is called every 50 ms. */
    recover: async (stores: readonly number[], meanwhile = async () => {}): Promise<Loss[]> => {
      await sim.pass(21_000);
      await sim.complete(driver.http(recoveryRoute, { stores, timeout: 120 }));
      while ((await driver.http<{ state: string }>(`${recoveryRoute}/status`)).state === "running") {
        await sim.pass(50);
        cluster.throwFailures();
        await meanwhile();
      }
      const { state, ranges } = await sim.complete(
        driver.http<{ state: string; ranges: Loss[] }>(`${recoveryRoute}/history/:id`, undefined, { id: "1" }),
      );
      expect(state, `${JSON.stringify(await sim.complete(driver.http(`${recoveryRoute}/show`)))}\n${cluster.describe()}`).toBe("finished");
      return ranges;
    },
  };
}
