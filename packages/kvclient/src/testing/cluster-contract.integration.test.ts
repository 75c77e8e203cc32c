/** The client's simulations rest on stand-ins for its two kinds of connection. They must answer as those over gRPC do. */
import { nodeWorld } from "@skein/base";
import { Simulation } from "@skein/sim";
import type { MemoryRegions } from "@skein/store/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { StoreConnection } from "../regions/store-connection.ts";
import { startTestCluster } from "./cluster.ts";
import { createSimulatedCluster, type SimulatedCluster } from "./simulated-cluster.ts";

interface Subject extends AsyncDisposable {
  readonly regions: MemoryRegions;
  readonly pd: SimulatedCluster["pd"];
  connection(storeId: number): Pick<StoreConnection, "command">;
  cutOff(storeId: number): Promise<void>;
  /** Lets the subject's time pass until the work is done. */
  complete<T>(work: Promise<T>): Promise<T>;
}

async function simulated(): Promise<Subject> {
  const simulation = new Simulation({ seed: 1 });
  const cluster = createSimulatedCluster(simulation, { regions: { storeIds: [1, 2] } });
  const client = cluster.client();
  return {
    regions: cluster.regions,
    pd: cluster.pd,
    connection: (storeId) => client.connection(storeId),
    cutOff: async (storeId) => void client.cutOff.add(storeId),
    complete: (work) => simulation.complete(work),
    [Symbol.asyncDispose]: async () => cluster[Symbol.dispose](),
  };
}

async function overGrpc(): Promise<Subject> {
  const world = nodeWorld();
  const stack = new AsyncDisposableStack();
  const { regions, client, stores } = stack.use(await startTestCluster(world, { stores: 2 }));
  return {
    regions,
    pd: client.pd,
    connection: (storeId) => stack.use(new StoreConnection(world, `127.0.0.1:${stores[storeId - 1]?.port}`)),
    cutOff: async (storeId) => await stores[storeId - 1]?.[Symbol.asyncDispose](),
    complete: (work) => work,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

const bytes = (text: string) => Buffer.from(text);
const textOf = (key: Uint8Array | undefined) => key && Buffer.from(key).toString();
const timeoutMs = 30_000;

describe.each([
  ["simulated", simulated],
  ["over gRPC", overGrpc],
])("connections %s", (_, start) => {
  let subject: Subject;
  beforeEach(async () => {
    subject = await start();
    await subject.complete(subject.regions.split([bytes("g"), bytes("p")]));
  });
  afterEach(() => subject[Symbol.asyncDispose]());

  /** For a request about "h". */
  async function leading() {
    const { meta, leader } = (await subject.pd.getRegion(bytes("h"))) ?? expect.unreachable();
    const contextOn = (storeId: number, version = meta.epoch.version) => ({
      region_id: meta.id,
      region_epoch: { conf_ver: meta.epoch.confVer, version },
      peer: { id: meta.peers.find((peer) => peer.storeId === storeId)?.id ?? 0, store_id: storeId },
    });
    const get = (storeId: number, key = "h", version?: number) =>
      subject.complete(subject.connection(storeId).command("RawGet", { context: contextOn(storeId, version), key: bytes(key) }, timeoutMs));
    return { storeId: leader?.storeId ?? 0, contextOn, get };
  }

  test("timestamps increase", async () => {
    const first = await subject.pd.tso();
    expect(await subject.pd.tso()).toBeGreaterThan(first);
  });

  test("a key finds its region and the one before it", async () => {
    const { pd } = subject;
    const found = await Promise.all(["", "g", "o", "z"].flatMap((key) => [pd.getRegion(bytes(key)), pd.getPrevRegion(bytes(key))]));
    expect(found.map((region) => textOf(region?.meta.startKey))).toEqual(["", undefined, "g", "", "g", "", "p", "g"]);
  });

  test.each([
    ["h", "", 0, ["g", "p"]],
    ["", "p", 0, ["", "g"]],
    ["", "q", 0, ["", "g", "p"]],
    ["a", "", 2, ["", "g"]],
  ])("a scan from %j to %j with limit %d finds %j", async (from, end, limit, starts) => {
    const regions = await subject.pd.scanRegions(bytes(from), bytes(end), limit);
    expect(regions.map(({ meta }) => textOf(meta.startKey))).toEqual(starts);
  });

  test("only known stores are found", async () => {
    expect([await subject.pd.getStore(2), await subject.pd.getStore(3)]).toMatchObject([{ id: 2, state: "up" }, null]);
  });

  test("a command is answered, and a refusal is an answer too", async () => {
    const { storeId, contextOn, get } = await leading();
    const put = { context: contextOn(storeId), key: bytes("h"), value: bytes("1") };
    expect(await subject.complete(subject.connection(storeId).command("RawPut", put, timeoutMs))).toMatchObject({ region_error: null });
    expect(textOf((await get(storeId)).value)).toBe("1");
    expect((await get(3 - storeId)).region_error?.not_leader?.leader?.store_id).toBe(storeId);
    const current = (await get(storeId, "h", 0)).region_error?.epoch_not_match?.current_regions;
    expect(current?.map(({ id }) => id)).toContain(contextOn(storeId).region_id);
    expect(textOf((await get(storeId, "z")).region_error?.key_not_in_region?.key)).toBe("z");
  });

  test("a store that cannot be reached is unavailable", async () => {
    const { storeId, get } = await leading();
    await subject.cutOff(storeId);
    await expect(get(storeId)).rejects.toMatchObject({ status: "unavailable" });
  });
});
