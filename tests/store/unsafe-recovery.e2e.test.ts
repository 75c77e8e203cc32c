/** Unsafe recovery with real processes, by the commands of the runbook. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { httpCall, planTopology, type RegionCluster } from "@skein/cli";
import { checkoutFolder } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { type OpenCluster, openCluster } from "../support/region-cluster.ts";

const world = nodeWorld();
const patience = { timeout: 120_000, interval: 50 };
const api = "/pd/api/v1";
const recovery = `${api}/admin/unsafe/remove-failed-stores`;
const storeConfig = '[raftstore]\npd-store-heartbeat-tick-interval = "1s"\npd-heartbeat-tick-interval = "2s"\n';
const bytes = (text: string) => new TextEncoder().encode(text);
const hex = (text: string) => Buffer.from(text).toString("hex").toUpperCase();

interface RegionJson {
  readonly id: number;
  readonly start_key: string;
  readonly end_key: string;
  readonly peers: readonly { readonly store_id: number; readonly role_name: string }[];
  readonly pending_peers?: readonly unknown[];
}

const regionsOf = async (cluster: RegionCluster) => ((await cluster.ask(`${api}/regions`)) as { regions: RegionJson[] }).regions;
const stagesOf = async (cluster: RegionCluster) => {
  const stages = await cluster.ask(`${recovery}/show`);
  return Array.isArray(stages) ? stages.map(({ info }: { info: string }) => info) : [];
};

async function pdCtl(cluster: RegionCluster, ...args: string[]): Promise<string> {
  return (await world.processes.run(join(checkoutFolder, "bin/pd-ctl"), ["-u", cluster.pdEndpoints.join(), ...args])).stdout;
}

const unsafe = (cluster: RegionCluster, line: string) => pdCtl(cluster, "unsafe", "remove-failed-stores", ...line.split(" "));

/** In the order of the processes. */
async function storeIdsOf({ cluster, client }: OpenCluster): Promise<number[]> {
  const stores = await client.pd.getStores();
  return cluster.stores.map(({ address }) => stores.find((store) => store.address === address)?.id ?? 0);
}

async function untilDisconnected(cluster: RegionCluster, ids: readonly number[]): Promise<void> {
  for (const id of ids)
    await vi.waitFor(
      async () => expect(await cluster.ask(`${api}/store/${id}`)).toHaveProperty("store.state_name", "Disconnected"),
      patience,
    );
}

async function untilFinished(cluster: RegionCluster): Promise<void> {
  await vi.waitUntil(async () => /finished|failed:/.test((await stagesOf(cluster)).at(-1) ?? ""), patience);
  const stages = JSON.parse(await unsafe(cluster, "show")) as { info: string }[];
  expect(stages.at(-1)?.info, JSON.stringify(stages)).toBe("Unsafe recovery finished");
}

/** By the first key of a region: the processes with its voters, and with its learners. Stores 3, 4 and 5 will fail. */
const layout = { "": ["123", ""], b: ["134", ""], c: ["345", ""], d: ["345", "2"] } as const;

async function arrange({ cluster, client }: OpenCluster, ids: readonly number[]): Promise<void> {
  const starts = Object.keys(layout);
  await client.split(starts.slice(1).map(bytes), { isRaw: true });
  const rules = Object.values(layout).flatMap((hosts, at) =>
    hosts.map((names, kind) => ({
      group_id: "pd",
      id: `${at}-${kind}`,
      start_key: hex(starts[at] ?? ""),
      end_key: hex(starts[at + 1] ?? ""),
      role: kind === 0 ? "voter" : "learner",
      count: names.length,
      label_constraints: [{ key: "host", op: "in", values: names.split("") }],
    })),
  );
  await saveRules(
    cluster,
    rules.filter(({ count }) => count > 0),
  );
  const hostsOf = ({ peers }: RegionJson, role: string) =>
    ids.flatMap((id, at) => (peers.some(({ store_id, role_name }) => store_id === id && role_name === role) ? at + 1 : [])).join("");
  await vi.waitFor(async () => {
    const regions = (await regionsOf(cluster)).filter(({ pending_peers }) => pending_peers === undefined);
    const found = regions.map((region) => [
      Buffer.from(region.start_key, "hex").toString(),
      [hostsOf(region, "Voter"), hostsOf(region, "Learner")],
    ]);
    expect(Object.fromEntries(found)).toEqual(layout);
  }, patience);
}

async function saveRules(cluster: RegionCluster, rules: readonly object[]): Promise<void> {
  expect(await pdCtl(cluster, "store", "limit", "all", "200")).toContain("Success!");
  expect(await cluster.post(`${api}/config/placement-rule`, [{ group_id: "pd", rules }])).toMatchObject({ status: 200 });
}

test.concurrent("regions with two, one or no replicas left, or only a learner; the placement driver dies in every stage; stores return", async () => {
  const topology = planTopology({ pds: 1, stores: 5, labels: [1, 2, 3, 4, 5].map((n) => `store-${n}=host=${n}`) });
  await using opened = await openCluster(world, "unsafe", {
    topology,
    network: "loopback",
    storeConfig,
    pdConfig: '[pd-server]\nkey-type = "raw"\n',
  });
  const { cluster, client } = opened;
  const ids = await storeIdsOf(opened);
  await arrange(opened, ids);
  const raw = client.raw();
  const keys = ["a1", "b1", "c1", "d1"].map(bytes);
  for (const key of keys) await raw.put(key, key);
  const failed = ids.slice(2).join();
  expect(await unsafe(cluster, failed)).toContain("is up and connected");
  const [frozen, killed] = [cluster.stores.slice(2, 4), cluster.find("store-5")];
  await Promise.all([...frozen.map((store) => store.kill("SIGSTOP")), killed.kill("SIGKILL")]);
  await untilDisconnected(cluster, ids.slice(2));

  const listed = await pdCtl(cluster, "store", "--jq", '.stores[].store | select(.state_name != "Up") | {id, address, state_name}');
  expect(listed.match(/"Disconnected"/g)).toHaveLength(3);
  const plan = await unsafe(cluster, `${failed} --dry-run`);
  expect(plan).toMatch(new RegExp(`MAY LOSE WRITES \\["62", "63"\\)\n.* the voter on store ${ids[0]} .*; any later writes are lost`));
  expect(plan).toMatch(new RegExp(`MAY LOSE WRITES \\["64", ""\\)\n.* the learner on store ${ids[1]} `));
  expect(plan).toContain('LOST ["63", "64")');
  expect(await client.pd.getStores()).toHaveLength(5);
  expect(await unsafe(cluster, `${failed} --plan ${plan.trim().split(" ").at(-1)}`)).toContain("Success!");
  const [pd] = cluster.pds;
  for (const stage of ["collect report", "force leader", "demote failed voter", "create empty region"]) {
    await vi.waitUntil(async () => (await stagesOf(cluster)).some((info) => info.includes(`enters ${stage}`)), {
      ...patience,
      interval: 2,
    });
    await pd?.kill("SIGKILL");
    await pd?.start();
  }
  await untilFinished(cluster);
  expect(JSON.parse(await unsafe(cluster, "history 1"))).toMatchObject({
    ranges: [
      { outcome: "may lose writes", start_key: "62", missing_entries: null },
      { outcome: "may lose writes", start_key: "64" },
      { outcome: "lost", start_key: "63", end_key: "64", approximate_bytes: 2 ** 20 },
    ],
  });

  await Promise.all([...frozen.map((store) => store.kill("SIGCONT")), killed.start()]);
  for (const store of [...frozen, killed]) {
    await vi.waitUntil(() => store.hasEndedByItself, patience);
    expect(Buffer.from(await world.disk.readFile(store.logFile)).toString()).toContain("72108");
  }
  expect(await Promise.all(keys.map((key) => raw.get(key)))).toEqual([keys[0], keys[1], null, keys[3]]);
  for (const key of keys) await raw.put(key, bytes("after"));

  await cluster.addStore(new Map());
  await saveRules(cluster, [{ group_id: "pd", id: "default", start_key: "", end_key: "", role: "voter", count: 3 }]);
  await vi.waitFor(async () => {
    for (const { peers } of await regionsOf(cluster))
      expect(peers.map(({ store_id, role_name }) => (ids.slice(2).includes(store_id) ? "failed" : role_name))).toEqual([
        "Voter",
        "Voter",
        "Voter",
      ]);
  }, patience);
  for (const key of keys) expect(await raw.get(key)).toEqual(bytes("after"));
  expect(await pdCtl(cluster, "store", "remove-tombstone")).toContain("Success!");
  await world.disk.remove(killed.logFile);
  await killed.start();
  await vi.waitUntil(() => killed.hasEndedByItself, patience);
  expect(Buffer.from(await world.disk.readFile(killed.logFile)).toString()).toContain("72108");
});

test.concurrent("the survivor missed splits, and others are in flight with merges when two of three stores die", async () => {
  const topology = planTopology({ pds: 1, stores: 3, labels: [] });
  await using opened = await openCluster(world, "unsafe-splits", {
    topology,
    network: "loopback",
    storeConfig,
    pdConfig: '[pd-server]\nkey-type = "raw"\n',
  });
  const { cluster, client } = opened;
  expect((await regionsOf(cluster)).flatMap(({ peers }) => peers.map(({ role_name }) => role_name))).toEqual(["Voter", "Voter", "Voter"]);
  const failed = (await storeIdsOf(opened)).slice(0, 2);
  const raw = client.raw();
  const keys = Array.from({ length: 40 }, (_, at) => bytes(`k${10 + at}`));
  await cluster.post(`${api}/config`, { "leader-schedule-limit": 0 });
  for (const key of keys) await raw.put(key, key);
  await client.split(
    keys.filter((_, at) => at % 2 === 0),
    { isRaw: true },
  );
  await vi.waitUntil(async () => (await regionsOf(cluster)).length === 21, patience);
  const regions = (await regionsOf(cluster)).toSorted((a, b) => a.start_key.localeCompare(b.start_key));
  const survivor = cluster.find("store-3");
  // A vote request creates an empty replica. It has a range only when the split, and so every write before it, is applied.
  for (const { id, start_key, end_key } of regions)
    await vi.waitFor(async () => {
      const { text } = await httpCall(world, survivor.statusAddress, "GET", `/region/${id}`);
      expect(JSON.parse(text)).toMatchObject({ start_key, end_key });
    }, patience);

  const operate = (operator: object) => cluster.post(`${api}/operators`, operator);
  for (const at of [1, 4, 7, 10, 13]) {
    await operate({ name: "split-region", region_id: regions[at]?.id, policy: "usekey", keys: [`${regions[at]?.start_key}00`] });
    await operate({ name: "merge-region", source_region_id: regions[at + 1]?.id, target_region_id: regions[at + 2]?.id });
  }
  await survivor.kill("SIGKILL");
  await client.split([bytes("k49"), bytes("k5")], { isRaw: true });
  await raw.put(bytes("k6"), bytes("only on the failed stores"));
  await Promise.all(cluster.stores.slice(0, 2).map((store) => store.kill("SIGKILL")));
  await survivor.start();
  await untilDisconnected(cluster, failed);

  expect(await unsafe(cluster, `${failed.join()} --timeout 100`)).toContain("Success!");
  await untilFinished(cluster);
  // The client still has routes from the lost splits.
  expect(await raw.get(bytes("k6"))).toBeNull();
  for (const key of keys) {
    expect(await raw.get(key)).toEqual(key);
    await raw.put(key, bytes("after"));
  }
});
