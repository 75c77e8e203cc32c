/** The whole runbook: stores are lost, an unsafe recovery damages two tables and the catalog, and SQL repairs them. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, type RegionCluster } from "@skein/cli";
import { indexSpace, intHandle, recordSpace } from "@skein/expression";
import { encodeKey } from "@skein/kvproto/keys";
import { checkoutFolder } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { openSqlCluster, type SqlCluster } from "../../support/sql-cluster.ts";

const world = nodeWorld();
const patience = { timeout: 180_000, interval: 200 };
const api = "/pd/api/v1";
const storeConfig = '[raftstore]\npd-store-heartbeat-tick-interval = "1s"\npd-heartbeat-tick-interval = "2s"\n';
const bytes = (key: string) => Buffer.from(key, "latin1");
const regionKey = (key: string) =>
  key === ""
    ? ""
    : Buffer.from(encodeKey(bytes(key)))
        .toString("hex")
        .toUpperCase();

interface RegionJson {
  readonly start_key: string;
  readonly peers: readonly { readonly store_id: number; readonly role_name: string }[];
  readonly pending_peers?: readonly unknown[];
}

/** From each key on, the stores that hold the data, counted from 1. */
type Layout = readonly (readonly [start: string, hosts: string])[];

async function pdCtl(cluster: RegionCluster, line: string): Promise<string> {
  return (await world.processes.run(join(checkoutFolder, "bin/pd-ctl"), ["-u", cluster.pdEndpoints.join(), ...line.split(" ")])).stdout;
}

async function arrange({ cluster, client }: SqlCluster, storeIds: readonly number[], layout: Layout): Promise<void> {
  await client.split(layout.slice(1).map(([start]) => bytes(start)));
  const rules = layout.map(([start, hosts], at) => ({
    group_id: "pd",
    id: String(at),
    start_key: regionKey(start),
    end_key: regionKey(layout[at + 1]?.[0] ?? ""),
    role: "voter",
    count: hosts.length,
    label_constraints: [{ key: "host", op: "in", values: hosts.split("") }],
  }));
  expect(await cluster.post(`${api}/config/placement-rule`, [{ group_id: "pd", rules }])).toMatchObject({ status: 200 });
  await vi.waitFor(async () => {
    const { regions } = (await cluster.ask(`${api}/regions`)) as { regions: RegionJson[] };
    expect(regions.map(({ start_key }) => start_key)).toEqual(expect.arrayContaining(rules.map(({ start_key }) => start_key)));
    for (const { start_key, peers, pending_peers } of regions) {
      const hosts = peers.map(({ store_id, role_name }) => (role_name === "Voter" ? String(storeIds.indexOf(store_id) + 1) : role_name));
      expect([hosts.sort().join(""), pending_peers]).toEqual([layout.findLast(([start]) => regionKey(start) <= start_key)?.[1], undefined]);
    }
  }, patience);
}

/** Returns the details of the last stage. */
async function recover(cluster: RegionCluster, failedIds: readonly number[]): Promise<string> {
  for (const id of failedIds)
    await vi.waitFor(
      async () => expect(await cluster.ask(`${api}/store/${id}`)).toHaveProperty("store.state_name", "Disconnected"),
      patience,
    );
  expect(await pdCtl(cluster, `unsafe remove-failed-stores ${failedIds.join()}`)).toContain("Success!");
  await vi.waitFor(
    async () => expect(await cluster.ask(`${api}/admin/unsafe/remove-failed-stores/status`)).toHaveProperty("state", "finished"),
    patience,
  );
  const stages = JSON.parse(await pdCtl(cluster, "unsafe remove-failed-stores show")) as { details: string[] }[];
  return stages.at(-1)?.details.join("\n") ?? "";
}

test("an index that went back in time, rows that vanished and a lost catalog", { timeout: 600_000 }, async () => {
  const topology = planTopology({ pds: 1, stores: 4, labels: [1, 2, 3, 4].map((n) => `store-${n}=host=${n}`) });
  await using database = await openSqlCluster(world, "sql-repair", { topology, storeConfig });
  const { cluster, client } = database;
  const stores = await client.pd.getStores();
  const storeIds = cluster.stores.map(({ address }) => stores.find((store) => store.address === address)?.id ?? 0);
  await using before = await database.connect();
  await before.query("CREATE TABLE orders (id INT PRIMARY KEY, v INT, KEY v (v)); CREATE TABLE users (id INT PRIMARY KEY, v INT UNIQUE)");
  const tables = await before.query("SELECT tidb_table_id AS id FROM information_schema.tables WHERE table_schema = 'test' ORDER BY 1");
  const [orders = 0, users = 0] = tables.map(({ id }) => Number(id));
  const rows = Array.from({ length: 100 }, (_, id) => `(${id}, ${id})`).join();
  await before.query(`INSERT INTO orders VALUES ${rows}; INSERT INTO users VALUES ${rows}`);
  await pdCtl(cluster, "store limit all 200");
  await arrange(database, storeIds, [["", "1234"]]);
  await arrange(database, storeIds, [
    ["", "1"],
    ["m", "3"],
    ["n", "1"],
    [indexSpace(orders, 1), "234"],
    [recordSpace(orders), "1"],
    [recordSpace(users) + intHandle(70), "4"],
    [recordSpace(users) + intHandle(1000), "1"],
  ]);

  // Store 2 misses a transaction, and is then the only survivor of its region. The check makes sure that no lock is left.
  await cluster.find("store-2").kill("SIGKILL");
  await vi.waitFor(() => before.query("UPDATE orders SET v = id + 500 WHERE id < 10; ADMIN CHECK TABLE orders"), patience);
  await Promise.all(["store-3", "store-4"].map((name) => cluster.find(name).kill("SIGKILL")));
  await cluster.find("store-2").start();
  const report = await recover(cluster, storeIds.slice(2));
  expect(report).toContain("Affected meta regions");

  const server = cluster.find("sql-1");
  await vi.waitFor(
    async () => expect(await readFile(server.logFile, "utf8")).toMatch(/restored a lost catalog entry.*test\.users/),
    patience,
  );
  await server.kill("SIGTERM");
  await server.start();
  await cluster.untilServing(server);
  await using after = await database.connect();
  const affected = /Affected table ids: (.*)/.exec(report)?.[1];
  const names = await after.query(`SELECT table_name AS name FROM information_schema.tables WHERE tidb_table_id IN (${affected})`);
  expect(names).toEqual([{ name: "orders" }, { name: "users" }]);
  for (const [table, added, scanned, removed] of [
    ["orders", "10", "100", "10"],
    ["users", "0", "70", "30"],
  ]) {
    await expect(after.query(`ADMIN CHECK TABLE ${table}`)).rejects.toMatchObject({ errno: 8223 });
    expect(await after.query(`ADMIN RECOVER INDEX ${table} v`)).toEqual([{ ADDED_COUNT: added, SCAN_COUNT: scanned }]);
    expect(await after.query(`ADMIN CLEANUP INDEX ${table} v`)).toEqual([{ REMOVED_COUNT: removed }]);
  }
  await after.query("INSERT INTO users VALUES (99, 99); CREATE TABLE fresh (id INT); ADMIN CHECK TABLE orders, users");
  expect(await after.query("SELECT id FROM orders WHERE v = 503")).toEqual([{ id: "3" }]);
  expect(await after.query("SELECT * FROM fresh")).toEqual([]);
  await arrange(database, storeIds, [["", "12"]]);
  expect(await pdCtl(cluster, "store remove-tombstone")).toContain("Success!");
});
