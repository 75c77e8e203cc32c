/** Losing the primary centre with real processes: two of three pd-servers go with it, and the writers never pause. */
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import {
  Centres,
  configure,
  eastStores,
  enableDrAutoSync,
  type NetworkKind,
  twoCentresTopology,
  untilDrState,
  westStores,
  whyNoNamespaces,
} from "@skein/cli";
import { openMetastore, textOf } from "@skein/metastore";
import { checkoutFolder, isAnyRunningWith, serverErrors } from "@skein/servers";
import { checkSnapshotIsolation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { prepareClient, runClient } from "../../clients/stock-client.ts";
import { openCluster } from "../../support/region-cluster.ts";
import { audit, bankSum, bytes, lostTransfers, prepareTransactions, splitPoints, workOnTransactions } from "../transactions.ts";
import { startWriters } from "./writers.ts";

const world = nodeWorld();
const patience = { timeout: 120_000, interval: 50 };
const slow = { timeout: 600_000 };
const inLongRun = seeds({ fixed: 0, fresh: 0.05 });

/** Returns the output, with the exit code in front. */
const pdCtlWith = (env: Record<string, string>) => async (line: string) => {
  const { code, stdout, stderr } = await world.processes.run(join(checkoutFolder, "bin/pd-ctl"), line.split(" "), { env });
  return `${code}: ${stdout}${stderr}`;
};

async function openCentres(pds: number, network: NetworkKind = "loopback") {
  await using stack = new AsyncDisposableStack();
  const { cluster, client } = stack.use(await openCluster(world, "promote", { topology: twoCentresTopology(pds), network }));
  const centres = stack.use(new Centres(world, cluster, new AbortController().signal, () => {}));
  const west = cluster.find(`pd-${pds}`);
  await centres.start();
  await centres.ledger.advance(50);
  const owned = stack.move();
  return {
    cluster,
    client,
    centres,
    west,
    pdCtl: pdCtlWith({ PD_ADDR: west.address }),
    expectNoLoss: async () => {
      await centres.ledger.advance(10);
      expect(await centres.ledger.check()).toMatchObject({ missing: 0 });
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

test("west is promoted with every write acknowledged in sync, and east rejoins", slow, async () => {
  await using open = await openCentres(3);
  const { cluster, client, centres, west, pdCtl, expectNoLoss } = open;
  // Only a region that is written to can show a loss.
  const regionOf = async (writer: number) => (await client.pd.getRegion(Buffer.from(`ledger/${writer}/0`)))?.meta.id;
  await expect.poll(async () => new Set(await Promise.all([0, 1, 2, 3].map(regionOf))).size, { timeout: 60_000 }).toBe(4);
  await client.transact(async (transaction) => transaction.put(bytes("beside the ledger"), bytes("a transaction")));
  expect(await pdCtl("dr promote west --yes")).toMatch(/^1: Failed! .*still answering: store \d+ .*, store \d+/);
  const before = { id: await client.pd.allocId(), timestamp: await client.timestamp() };

  await centres.kill("east");
  // An etcd that is left in east would give west a quorum, and with it another plan.
  for (const name of ["pd-1", "pd-2"]) expect(await isAnyRunningWith(world, cluster.find(name).dataFolder)).toBe(false);
  const [dryRun, unconfirmed] = await Promise.all([pdCtl("dr promote west --dry-run --yes"), pdCtl("dr promote west")]);
  expect(dryRun).toMatch(/^0: [^]*COMPLETE IF east stopped before [^]*removing pd-1, pd-2 for good[^]*nothing was changed/);
  expect(unconfirmed).toMatch(/^1: [^]*Not confirmed/);
  expect(existsSync(join(west.dataFolder, "DR_PROMOTE"))).toBe(false);
  // If west's pd-server led, it answers until its lease ends.
  await expect.poll(() => pdCtl("dr status --why"), patience).toMatch(/^1: [^]*dr promote <surviving centre> --dry-run/);

  expect(await pdCtl("dr promote west --yes")).toMatch(/^0: [^]*Make pd-3 the only[^]*Success! west serves all keys[^]*COMPLETE IF/);
  expect(await pdCtl("dr status")).toMatch(/DR Auto-Sync is off[^]*dr promote west, started .*, has finished.*dr rejoin/);
  await expectNoLoss();
  expect(await client.pd.allocId()).toBeGreaterThan(before.id + 100_000_000);
  expect(await client.timestamp()).toBeGreaterThan(before.timestamp);
  expect(await pdCtl("dr promote west")).toMatch(/^0: dr promote west was confirmed earlier/);
  expect(await pdCtl("dr rejoin east --yes")).toMatch(/^1: .*no store with zone=east is up/);

  await centres.rebuild("east");
  expect(await pdCtl("dr rejoin east --yes")).toContain("Success! The state is sync, with primary west and DR centre east.");
  await expectNoLoss();
});

test.each(inLongRun)("a promotion resumes after crashes, and the old east cannot return", slow, async () => {
  await using open = await openCentres(3);
  const { cluster, client, centres, west, pdCtl, expectNoLoss } = open;
  const crash = () => west.kill("SIGKILL").then(() => west.start());
  const until = (path: string, value: object) => expect.poll(() => cluster.ask(`/pd/api/v1/${path}`), patience).toMatchObject(value);
  const lastId = await client.pd.allocId();
  await centres.kill("east");
  await crash(); // it now starts without a quorum
  await expect.poll(() => pdCtl("store"), patience).toContain("waiting for a quorum");

  const promoting = pdCtl("dr promote west --yes");
  const isRecoveringQuorum = () => existsSync(join(west.dataFolder, "DR_PROMOTE"));
  await expect.poll(isRecoveringQuorum, patience).toBe(true);
  await crash();
  await expect.poll(isRecoveringQuorum, patience).toBe(false);
  await crash();
  await until("dr/failover", { action: "promote" });
  await crash();
  await until("admin/unsafe/remove-failed-stores/status", { id: 1 });
  await crash();
  await until("stores", { count: 2 });
  await crash();
  expect(await promoting).toMatch(/^0: [^]*Success![^]*COMPLETE IF east stopped/);
  await expectNoLoss();
  expect(await client.pd.allocId()).toBeGreaterThan(lastId + 100_000_000);

  // Some steps are too short to hit. Forgetting the progress makes every step run a second time.
  await using metadata = await openMetastore(world, { kind: "etcd", endpoints: [west.address] });
  const records = (await metadata.range({ prefix: "/pd/" })).items.filter(({ key }) => key.endsWith("/failover/latest"));
  expect(records).toHaveLength(1);
  for (const record of records) await metadata.put(record.key, JSON.stringify({ ...JSON.parse(textOf(record)), stepsDone: 0 }));
  await crash();
  await until("dr/failover", { state: "finished" });

  await centres.restart("east");
  for (const name of ["store-1", "store-2"]) await expect.poll(() => cluster.find(name).hasEndedByItself, patience).toBe(true);
  for (const name of ["pd-1", "pd-2"])
    await expect.poll(async () => (await fetch(`http://${cluster.find(name).address}/pd/api/v1/leader`)).status, patience).toBe(503);
  await expectNoLoss();
  await centres.rebuild("east");
  expect(await pdCtl("dr rejoin east --as-primary --yes")).toContain("sync, with primary east and DR centre west");
  await expectNoLoss();
});

test.each(inLongRun)("ids and timestamps that east issued behind a cut link are not issued again", slow, async () => {
  const missing = await whyNoNamespaces(world);
  if (missing !== null) throw serverErrors.programMissing([`a link that can be cut (${missing})`]);
  await using open = await openCentres(3, "namespaces");
  const { cluster, client, centres, pdCtl } = open;
  const inAnHour = (await client.timestamp()) + (3_600_000n << 18n);
  await configure(cluster, "admin/reset-ts", { tso: String(inAnHour) });
  await centres.ledger.advance(100);
  const inSync = centres.ledger.acknowledged;
  await centres.obey("cut", []);
  await untilDrState(world, cluster, "async");
  await centres.ledger.advance(20);
  await client.split([Buffer.from("ledger/0/5")]);
  let lastId = 0;
  for (let count = 0; count < 2500; count++) lastId = await client.pd.allocId();
  // Beyond the window that west knows, as a running clock would be by now.
  await configure(cluster, "admin/reset-ts", { tso: String(inAnHour + (15_000n << 18n)) });
  const lastTimestamp = await client.timestamp();
  await centres.kill("east");
  const [stoppedMs, untilLoss] = [world.clock.nowMs(), centres.ledger.acknowledged];

  const output = await pdCtl("dr promote west --yes");
  expect(Date.parse(/Success![^]*COMPLETE IF east stopped before (\S+Z)/.exec(output)?.[1] ?? ""), output).toBeLessThan(stoppedMs);
  expect(await client.pd.allocId()).toBeGreaterThan(lastId);
  expect(await client.timestamp()).toBeGreaterThan(lastTimestamp);
  await centres.ledger.advance(10);
  const { missing: lost } = await centres.ledger.check();
  expect(lost).toBeGreaterThan(0);
  expect(lost).toBeLessThanOrEqual(untilLoss - inSync + 4);
});

test.each(inLongRun)("a placement driver that kept its quorum proves that nothing is lost", slow, async () => {
  await using open = await openCentres(1);
  const { cluster, centres, pdCtl, expectNoLoss } = open;
  await Promise.all([cluster.find("store-1").kill("SIGSTOP"), cluster.find("store-2").kill("SIGKILL")]);
  expect(await pdCtl("dr promote west --yes")).toMatch(/^1: .*still answering: store \d+/);
  await centres.kill("east");
  expect(await pdCtl("dr promote west --yes --timeout 0")).toMatch(/^1: [^]*Stopped waiting/);
  expect(await pdCtl("dr promote west")).toMatch(/^0: [^]*Data: COMPLETE\. west has every acknowledged write/);
  await expectNoLoss();
});

test.each(inLongRun)("the drill passes", slow, async () => {
  const args = [join(checkoutFolder, "packages/cli/src/main.ts"), "playground", "--two-centres", "--drill"];
  const { code, stdout, stderr } = await world.processes.run(process.execPath, args);
  expect(stdout + stderr).toMatch(/primary east and DR centre west[^]* s {2}dr promote west[^]*Drill passed: 0 of \d{3,} /);
  expect(code).toBe(0);
});

test.each(inLongRun)("transactions stay atomic and isolated through a promotion", slow, async () => {
  await using open = await openCentres(3);
  const { cluster, client, centres, pdCtl } = open;
  await client.split(splitPoints.map(bytes));
  await prepareTransactions(client);
  const transfers = async () => {
    let count = 0;
    for await (const _ of (await client.snapshot()).scan({ start: bytes("journal/"), end: bytes("journal0") })) count++;
    return count;
  };
  const transfersContinue = async () => {
    const before = await transfers();
    await expect.poll(transfers, { timeout: 300_000, interval: 1000 }).toBeGreaterThan(before + 10);
  };
  const stop = new AbortController();
  const working = workOnTransactions(world, cluster.pdEndpoints, world.random, 4, stop.signal);
  try {
    await transfersContinue();
    await centres.kill("east");
    expect(await pdCtl("dr promote west --yes")).toMatch(/^0: [^]*COMPLETE IF east stopped/);
    await transfersContinue();
  } finally {
    stop.abort();
  }
  const history = await working;
  expect(checkSnapshotIsolation(history.transactions)).toEqual([]);
  expect(new Set([...history.sums, await audit(client)])).toEqual(new Set([bankSum]));
  expect(history.skews).toEqual([]);
  expect(await lostTransfers(client, history)).toEqual([]);
});

test.each(inLongRun)("the standard Go client keeps its bank balanced through a promotion", slow, async () => {
  const program = await prepareClient(world, "go");
  await using open = await openCentres(3);
  const started = Promise.withResolvers<void>();
  const bank = runClient(world, program, [open.cluster.pdEndpoints.join(), "bank", "90"], {
    stamp: "promote",
    onLine: (line) => line === "started" && started.resolve(),
  });
  await Promise.race([started.promise, bank]);
  await open.centres.ledger.advance(20);
  await open.centres.kill("east");
  expect(await open.pdCtl("dr promote west --yes")).toMatch(/^0: /);
  const report = await bank;
  expect(report, report.text).toMatchObject({ code: 0, failed: [], passed: [expect.any(String)] });
});

test.each(inLongRun)("with TLS, a promotion in async reports what the west lacks, and east rejoins", slow, async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await mkdtemp(join(tmpdir(), "skein-tls-")), (path) => rm(path, { recursive: true }));
  const [cert, key] = [join(folder, "cert.pem"), join(folder, "key.pem")];
  const request = "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=skein -addext subjectAltName=IP:127.0.0.1";
  expect(await world.processes.run("openssl", [...request.split(" "), "-keyout", key, "-out", cert])).toMatchObject({ code: 0 });
  const security = (ca: string) => `[security]\n${ca} = "${cert}"\ncert-path = "${cert}"\nkey-path = "${key}"\n`;
  const { cluster, client } = stack.use(
    await openCluster(world, "promote-tls", {
      topology: twoCentresTopology(3),
      network: "loopback",
      pdConfig: security("cacert-path"),
      storeConfig: security("ca-path"),
      tls: { ca: await readFile(cert), cert: await readFile(cert), key: await readFile(key) },
    }),
  );
  const west = cluster.find("pd-3");
  const pdCtl = pdCtlWith({ PD_ADDR: `https://${west.address}`, CA_PATH: cert, CERT_PATH: cert, KEY_PATH: key });
  const kill = (names: readonly string[]) => Promise.all(names.map((name) => cluster.find(name).kill("SIGKILL")));
  const answer = (path: string) => expect.poll(() => cluster.ask(`/pd/api/v1/${path}`), { ...patience, interval: 500 });
  await enableDrAutoSync(cluster, "10s");
  await answer("regions/replicated?startKey=&endKey=").toBe("REPLICATED");
  await untilDrState(world, cluster, "sync");
  const { chains, writesContinue, content } = startWriters(client);
  stack.defer(() => chains.stop());
  await writesContinue();
  const inSync = [...chains.lengths];

  await configure(cluster, "config/replication-mode", { "dr-auto-sync": { "wait-recover-timeout": "1h" } });
  await kill(westStores);
  await untilDrState(world, cluster, "async");
  for (const name of westStores) await cluster.find(name).start();
  await answer("dr/status").toMatchObject({ next: expect.stringContaining("after wait-recover-timeout") });
  await expect.poll(() => readFile(join(west.dataFolder, "DR_STATE"), "utf8"), patience).toMatch(/"entries":\d\d/);
  await kill(["pd-1", "pd-2", ...eastStores]);
  expect(await pdCtl("dr promote west --yes")).toMatch(/^0: [^]*Success![^]*INCOMPLETE\. west[^]*lacks at least \d\d+ entries/);
  expect(await pdCtl("unsafe remove-failed-stores history 1")).toMatch(/"dr_recovery_point": {[^]*"dr_lag": {/);
  await writesContinue();

  for (const name of eastStores) await cluster.find(name).rebuild(west.address);
  await answer("stores").toMatchObject({ stores: cluster.stores.map(() => ({ store: { state_name: "Up" } })) });
  expect(await pdCtl("dr rejoin east --yes")).toContain("Success! The state is sync");
  expect(chains.missing(await content(), inSync)).toEqual([]);
});
