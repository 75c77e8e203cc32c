/** What the operator expects of a cluster's APIs: from real servers, and from the model on which its plans are simulated. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Clock, freePort, freePorts, nodeWorld, silentLogger } from "@skein/base";
import { createPdClient } from "@skein/kvproto/client";
import { Simulation } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startTestMaster } from "../../packages/migration/src/testing/master.ts";
import { startWorker } from "../../packages/migration/src/worker/dm-worker.ts";
import { workerReaders } from "../../packages/migration/src/worker/readers.ts";
import { hostErrors } from "../../packages/operator/src/errors/host-errors.ts";
import { dmApi } from "../../packages/operator/src/members/dm-api.ts";
import { createMemberHttp, type MemberHttp } from "../../packages/operator/src/members/member-http.ts";
import { pdApi } from "../../packages/operator/src/members/pd-api.ts";
import { apiAddressesOf } from "../../packages/operator/src/members/readiness.ts";
import { ModelCluster, serving } from "../../packages/operator/src/testing/model-cluster.ts";
import { metaOf } from "../../packages/operator/src/testing/sample-plans.ts";
import { instancesOf } from "../../packages/operator/src/topology/instances.ts";
import { pdComponents } from "../../packages/placement/src/server/components.ts";
import { checkStoresMs } from "../../packages/placement/src/server/pd.ts";
import { startTestPd, testRegion, testStore } from "../../packages/placement/src/server/testing/pd-harness.ts";

/** A master `m` with a worker `w`, and a placement driver `m` with four stores. */
interface Bench {
  readonly http: MemberHttp;
  readonly master: string;
  readonly pd: string;
  /** Of a server that does not run. */
  readonly stopped: string;
  stopWorker(): Promise<void>;
}

const host = "127.0.0.1";
const storeNumbers = [1, 2, 3, 4];
const storeAddresses = storeNumbers.map((number) => testStore(number).address);
const refused = { code: hostErrors.memberRefused.code };

async function realServers(stack: AsyncDisposableStack): Promise<Bench> {
  const world = nodeWorld({ log: silentLogger });
  const folder = await mkdtemp(join(tmpdir(), "skein-members-"));
  stack.defer(() => rm(folder, { recursive: true }));
  // A store becomes a tombstone only at the next check of the stores.
  const sleep: Clock["sleep"] = (ms, signal) => world.clock.sleep(ms === checkStoresMs ? 50 : ms, signal);
  const pd = stack.use(await startTestPd({ world: { ...world, clock: { ...world.clock, sleep } }, components: pdComponents }));
  const client = stack.adopt(createPdClient(world, { endpoints: [pd.url] }), (each) => each.close());
  await client.bootstrap(testStore(1), testRegion(90, "", "", [1]));
  for (const id of storeNumbers) {
    await client.putStore(testStore(id));
    await client.storeHeartbeat({ stats: { store_id: id, capacity: 2 ** 40, available: 2 ** 39 } });
  }
  const [masterPort, port] = (await freePorts(world, 2)) as [number, number];
  const master = `${host}:${masterPort}`;
  stack.adopt(await startTestMaster(world, { name: "m", folder, address: master }), (each) => each.close());
  const worker = await startWorker(
    world,
    { name: "w", host, port, advertiseAddr: `${host}:${port}`, join: [master], keepaliveTtlSeconds: 60, configToml: "", versionText: "" },
    { ...workerReaders, firstStep: async () => 0, openUnit: () => expect.unreachable("there are no tasks") },
  );
  let closing: Promise<void> | undefined;
  const stopWorker = () => (closing ??= worker.close());
  stack.defer(stopWorker);
  const http = createMemberHttp(world, { timeoutMs: 30_000 });
  return { http, master, pd: new URL(pd.url).host, stopped: `${host}:${await freePort(world)}`, stopWorker };
}

async function model(): Promise<Bench> {
  const simulation = new Simulation({ seed: 1 });
  const modelOf = (topology: Record<string, unknown>) =>
    new ModelCluster(simulation, instancesOf(metaOf(topology).topology), () => serving);
  const dm = modelOf({ master_servers: [{ host, name: "m" }], worker_servers: [{ host, name: "w" }] });
  const stores = storeNumbers.map((number) => ({ host, port: 20_160 + number, status_port: 20_180 + number }));
  const store = modelOf({ pd_servers: [{ host, name: "m" }], tikv_servers: stores });
  const [master = "", pd = ""] = [...apiAddressesOf(dm.servers, "dm-master"), ...apiAddressesOf(store.servers, "pd")];
  return {
    http: { ask: (addresses, ...rest) => (addresses.includes(pd) ? store : dm).ask(addresses, ...rest) },
    master,
    pd,
    stopped: `${host}:1`,
    stopWorker: async () => dm.run(host, { kind: "shell", about: "stop dm-worker", script: "" }),
  };
}

describe.each([
  ["real servers", realServers],
  ["the model", model],
])("%s", (_name, open) => {
  const stack = new AsyncDisposableStack();
  let bench: Bench;
  beforeAll(async () => {
    bench = await open(stack);
  });
  afterAll(() => stack.disposeAsync());
  const patiently = { timeout: 30_000 };

  test("any member that runs names the leader", async () => {
    const { http, master, pd, stopped } = bench;
    await expect.poll(() => dmApi(http, [stopped, master]).leader(), patiently).toBe("m");
    expect(await pdApi(http, [stopped, pd]).leader()).toBe("m");
    await expect(dmApi(http, [stopped]).leader()).rejects.toMatchObject({ code: hostErrors.memberUnreachable.code });
  });

  test("a response that cannot be read is a refusal", async () => {
    await expect(bench.http.ask([bench.pd], { path: "/pd/ping" }, () => expect.unreachable())).rejects.toMatchObject(refused);
  });

  test("a worker is listed until it is removed, which it must be offline for", async () => {
    const api = dmApi(bench.http, [bench.master]);
    const stages = async () => (await api.workers()).map(({ name, stage }) => `${name} ${stage}`);
    await expect.poll(stages, patiently).toEqual(["w free"]);
    await expect(api.removeMember("worker", "w")).rejects.toMatchObject(refused);
    await bench.stopWorker();
    await expect.poll(stages, patiently).toEqual(["w offline"]);
    await api.removeMember("worker", "w");
    await api.removeMember("worker", "w");
    expect(await stages()).toEqual([]);
  });

  test("evicting a store's leaders, and ending that, can be repeated", async () => {
    const api = pdApi(bench.http, [bench.pd]);
    const [{ id } = expect.unreachable()] = await api.stores();
    for (const change of ["evictLeaders", "evictLeaders", "cancelEviction", "cancelEviction"] as const) await api[change](id);
    expect(await api.countRegions("pending-peer")).toBe(0);
  });

  test("a store is removed only while enough remain for the replicas, and stays listed as a tombstone", async () => {
    const api = pdApi(bench.http, [bench.pd]);
    const stores = async () => (await api.stores()).toSorted((a, b) => a.id - b.id);
    const states = async () => (await stores()).map(({ state }) => state);
    const before = await stores();
    expect(before.map(({ address }) => address)).toEqual(storeAddresses);
    expect((await api.replication()).maxReplicas).toBe(3);
    const [third, fourth] = before.slice(2).map(({ id }) => id) as [number, number];
    await api.removeStore(fourth);
    await api.removeStore(fourth);
    await expect(api.removeStore(third)).rejects.toMatchObject(refused);
    await expect.poll(states, patiently).toEqual(["Up", "Up", "Up", "Tombstone"]);
    await api.removeStore(fourth);
    await api.removeTombstones();
    expect(await states()).toEqual(["Up", "Up", "Up"]);
  });
});
