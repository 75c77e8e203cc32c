/** The real placement driver with all its components in a simulation. Calls of stores are delayed, and fail while they are cut off. */
import { isCodedError, type World } from "@skein/base";
import { metapb, pdpb, regionMessage, type StoreMeta, storeMessage } from "@skein/kvproto";
import type { PdClient, RegionHeartbeatListener } from "@skein/kvproto/client";
import type { Metastore } from "@skein/metastore";
import type { Simulation } from "@skein/sim";
import { pdComponents } from "../../../packages/placement/src/server/components.ts";
import { launchPd } from "../../../packages/placement/src/server/config/process-config.ts";
import { heartbeatOf } from "../../../packages/placement/src/server/convert.ts";
import type { PdHttpRequest } from "../../../packages/placement/src/server/http-routes.ts";
import { Pd } from "../../../packages/placement/src/server/pd.ts";
import type { RegionStream } from "../../../packages/placement/src/server/region-streams.ts";
import { noRegions } from "../../../packages/placement/src/server/testing/terms.ts";
import { RegionError } from "../../../packages/store/src/region-kv.ts";

const clusterId = 77n;

export class SimulatedPd {
  /** Names of the machines that cannot reach it. */
  readonly cutOff = new Set<string>();
  readonly #sim: Simulation;
  readonly #store: Metastore;
  readonly #toml: string;
  #pd: Pd | null = null;

  constructor(sim: Simulation, store: Metastore, toml: string) {
    this.#sim = sim;
    this.#store = store;
    this.#toml = toml;
  }

  get pd(): Pd {
    if (this.#pd === null) throw unreachable();
    return this.#pd;
  }

  /** Kills the running process, if any. The new one knows only the metadata. */
  async start(): Promise<void> {
    this.#pd = null;
    this.#sim.crash("pd");
    const launch = launchPd(["-config", "pd.toml"], { hostname: "pd", cwd: "/", readFile: () => this.#toml });
    if (launch.kind !== "run") throw new Error(JSON.stringify(launch));
    const pd = new Pd({
      world: this.#sim.world("pd"),
      store: this.#store,
      clusterId,
      file: launch.config.dynamic,
      storage: noRegions,
      components: pdComponents(),
      tsoUpdateIntervalMs: 1000,
      tsoWindowMs: 3000,
      onBroken: (error) => {
        throw error;
      },
    });
    const guard = { key: "no-other-leader", target: "createRevision", is: "=", value: 0 } as const;
    await pd.lead({ guard, isValid: () => true, lost: new AbortController().signal, leaseId: 1n });
    this.#pd = pd;
  }

  /** Calls a route of a component: a POST when there is a body. */
  async http<T>(path: string, body?: unknown, params: PdHttpRequest["params"] = {}): Promise<T> {
    const { pd } = this;
    const method = body === undefined ? "GET" : "POST";
    const route = pd.components
      .flatMap((each) => each.routes?.() ?? [])
      .find((each) => each.method === method && each.path === `/pd/api/v1/${path}`);
    const request: PdHttpRequest = {
      method,
      pd,
      params,
      paramBytes: () => new Uint8Array(),
      query: new URLSearchParams(),
      queryBytes: () => null,
      body: Buffer.from(JSON.stringify(body ?? null)),
      json: () => body,
      header: () => "",
      signal: new AbortController().signal,
    };
    const answer = await route?.handle(request);
    if (answer?.status !== 200 || !("json" in answer)) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
    return answer.json as T;
  }

  register(store: StoreMeta): Promise<void> {
    return this.pd.stores.register(wireStore(store));
  }

  /** The calls that the region peers make, for one life of a store. */
  client(machine: { readonly name: string; readonly storeId: number }, { clock, random }: World): PdClient {
    let listener: RegionHeartbeatListener | null = null;
    let connectedTo: Pd | null = null;
    const stream: RegionStream = (answer) =>
      void clock.timer(1, () => {
        if (!this.cutOff.has(machine.name))
          listener?.answer(pdpb.RegionHeartbeatResponse.decode(pdpb.RegionHeartbeatResponse.encode(answer)));
      });
    const travel = async () => {
      await clock.sleep(random.chance(0.03) ? random.below(400) : 1);
      if (!this.cutOff.has(machine.name)) return;
      connectedTo = null;
      throw unreachable();
    };
    const call = async <T>(run: (pd: Pd) => T | Promise<T>): Promise<T> => {
      await travel();
      const { pd } = this;
      if (connectedTo !== pd) {
        connectedTo = pd;
        listener?.connected?.();
      }
      const answer = await run(pd);
      await travel();
      return answer;
    };
    const client: Partial<PdClient> = {
      clusterId: async () => clusterId,
      allocId: () => call((pd) => pd.ids.alloc()),
      isBootstrapped: () => call((pd) => pd.isBootstrapped()),
      bootstrap: async (store, region) => {
        await call((pd) => pd.bootstrap(wireStore(store), metapb.Region.decode(metapb.Region.encode(regionMessage(region)))));
        return { isFirst: true, replicationStatus: null };
      },
      getRegionById: (id) => call((pd) => infoOf(pd.cluster.region(id))),
      getRegion: (key) => call((pd) => infoOf(pd.cluster.regionByKey(key))),
      getStore: (id) => call((pd) => pd.cluster.storeMeta(id)),
      putStore: (store) => call(() => this.register(store)).then(() => null),
      askBatchSplit: ({ peers }, count) =>
        call(async (pd) => {
          const total = count * (1 + peers.length);
          let id = (await pd.ids.allocMany(total)) - total;
          return Array.from({ length: count }, () => ({ regionId: ++id, peerIds: peers.map(() => ++id) }));
        }),
      reportBatchSplit: async () => {},
      exchangeReplication: (report) => call((pd) => pd.exchangeReplication(report)),
      storeHeartbeat: (request) =>
        call((pd) => {
          const { recoveryPlan } = pd.storeHeartbeat(pdpb.StoreHeartbeatRequest.decode(pdpb.StoreHeartbeatRequest.encode(request)));
          return pdpb.StoreHeartbeatResponse.decode(pdpb.StoreHeartbeatResponse.encode({ recovery_plan: recoveryPlan }));
        }),
      regionHeartbeats: (given) => {
        listener = given;
        return {
          isConnected: true,
          close: () => {},
          [Symbol.dispose]: () => {},
          send: (heartbeat) => {
            const pd = this.#pd;
            if (pd === null || this.cutOff.has(machine.name)) return false;
            pd.operators.bindStream(machine.storeId, stream);
            takeHeartbeat(pd, pdpb.RegionHeartbeatRequest.decode(pdpb.RegionHeartbeatRequest.encode(heartbeat)), stream);
            return true;
          },
        };
      },
    };
    return client as PdClient;
  }
}

function takeHeartbeat(pd: Pd, heartbeat: pdpb.RegionHeartbeatRequest, stream: RegionStream): void {
  try {
    const region = heartbeatOf(heartbeat);
    const action = pd.regionHeartbeat(region);
    if (action !== null) stream(pd.operators.actionFor(region, action));
  } catch (error) {
    if (!isCodedError(error)) throw error; // a deposed leader's heartbeat is refused
  }
}

const unreachable = () => new RegionError({ kind: "staleCommand" }, "the placement driver is unreachable");
const wireStore = (store: StoreMeta) => metapb.Store.decode(metapb.Store.encode(storeMessage(store)));
const infoOf = (region: ReturnType<Pd["cluster"]["region"]>) =>
  region === null ? null : { meta: region.meta, leader: null, downPeers: [], pendingPeers: [] };
