/** Simulated stores whose unsafe recovery is driven by the real placement driver, through encoded messages that can be late or lost. */
import { type Metastore, openMetastore } from "@skein/metastore";
import { metapb, pdpb, storeMessage } from "@skein/placement/wire";
import type { Input } from "@skein/rpc";
import { storeMeta } from "../../packages/placement/src/core/testing/views.ts";
import type { Loss } from "../../packages/placement/src/recovery/core/losses.ts";
import { createUnsafeRecovery } from "../../packages/placement/src/recovery/unsafe-recovery.ts";
import { Pd } from "../../packages/placement/src/server/pd.ts";
import { defaultConfig, noRegions } from "../../packages/placement/src/server/testing/terms.ts";
import type { Region } from "../../packages/store/src/raftstore/core/region.ts";
import { regionToWire } from "../../packages/store/src/raftstore/pd-link.ts";
import type { Machine, StoreCluster } from "../../packages/store/src/raftstore/testing/cluster.ts";

export class SimulatedRecovery {
  /** The chance that a request to the placement driver, or its answer, is lost. */
  loss = 0;
  readonly #cluster: StoreCluster;
  /** Failed ones too, which tests take out of the cluster. */
  readonly #machines: readonly Machine[];
  #metastore: Metastore | null = null;
  #pd: Pd | null = null;
  #component = createUnsafeRecovery();

  /** Before the cluster starts. */
  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
    this.#machines = [...cluster.machines];
    const modelLink = cluster.pd.link.bind(cluster.pd);
    cluster.pd.link = () => {
      const link = modelLink();
      return {
        ...link,
        storeHeartbeat: async (report) => {
          await link.storeHeartbeat(report);
          return { isRecovering: (await this.#call(report.storeId, null)) !== null };
        },
        recoveryReport: (storeId, report) => this.#call(storeId, report),
      };
    };
  }

  /** Runs a recovery to its end and returns the manifest. `meanwhile` is called every 50 ms. */
  async recover(failedStores: readonly number[], meanwhile: () => Promise<void> = async () => {}): Promise<Loss[]> {
    const { sim } = this.#cluster;
    await this.restartDriver();
    const request = { failedStores, isAutoDetect: false, timeoutMs: 120_000, planHash: null };
    await sim.complete(this.#component.current().start(request, new AbortController().signal));
    while (this.#component.isRunning()) {
      await sim.pass(50);
      this.#cluster.throwFailures();
      await meanwhile();
    }
    const recoveries = this.#component.current();
    const run = recoveries.journal.runs.at(-1);
    if (run?.state === "finished") return sim.complete(recoveries.journal.manifest(run));
    const stages = await sim.complete(recoveries.show());
    throw new Error(`${stages.map((stage) => JSON.stringify(stage)).join("\n")}\n${this.#cluster.describe()}`);
  }

  /** The failed stores are buried, and survivors may have begun to act. */
  get hasBegun(): boolean {
    return this.#component.current().journal.removedStores.length > 0;
  }

  async restartDriver(): Promise<void> {
    this.#pd = null;
    this.#cluster.sim.crash("pd");
    this.#pd = await this.#cluster.sim.complete(this.#lead());
  }

  async #lead(): Promise<Pd> {
    const { sim, failures, pd: model } = this.#cluster;
    this.#metastore ??= await openMetastore(sim.world("metastore"), { kind: "embedded", path: ":memory:" });
    const component = createUnsafeRecovery();
    this.#component = component;
    const pd = new Pd({
      world: sim.world("pd"),
      store: this.#metastore,
      clusterId: 77n,
      file: defaultConfig,
      storage: noRegions,
      components: [component],
      tsoUpdateIntervalMs: 1_000,
      tsoWindowMs: 30_000,
      onBroken: (error) => failures.push(String(error)),
    });
    const guard = { key: "unused", target: "createRevision", is: "=", value: 0 } as const;
    await pd.lead({ guard, isValid: () => this.#component === component, lost: new AbortController().signal, leaseId: 0n });
    if (pd.isServing) return pd;
    const stores = this.#machines.map(({ storeId, name }) =>
      metapb.Store.decode(metapb.Store.encode(storeMessage(storeMeta(storeId, { address: name })))),
    );
    await pd.bootstrap(stores[0] ?? null, metapb.Region.decode(metapb.Region.encode(regionToWire(model.firstRegion as Region))));
    for (const store of stores) await pd.putStore(store);
    await pd.ids.allocMany(100_000); // the model hands out the low ones
    return pd;
  }

  async #call(storeId: number, report: Input<pdpb.StoreReport> | null): Promise<pdpb.RecoveryPlan | null> {
    const { sim, random, machines } = this.#cluster;
    const machine = machines.find((each) => each.storeId === storeId);
    if (machine === undefined || this.#pd === null) return null;
    const { clock } = sim.world(machine.name);
    const travel = async () => {
      await clock.sleep(random.below(30));
      if (random.chance(this.loss)) throw new Error("the connection broke");
    };
    const request = pdpb.StoreHeartbeatRequest.encode({ stats: { store_id: storeId }, store_report: report });
    await travel();
    const plan = this.#pd?.storeHeartbeat(pdpb.StoreHeartbeatRequest.decode(request)).recoveryPlan ?? null;
    await travel();
    return plan && pdpb.RecoveryPlan.decode(pdpb.RecoveryPlan.encode(plan));
  }
}
