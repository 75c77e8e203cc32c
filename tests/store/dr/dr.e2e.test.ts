/** DR Auto-Sync with real processes, the commands of the manual, writers that never pause, and a link of 2 ms between the centres. */
import { copyFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { configure, eastStores, twoCentresTopology, untilDrState, westStores, whyNoNamespaces, whyNoSlowLink } from "@skein/cli";
import type { DrStateFile, DrStatus } from "@skein/placement";
import { checkoutFolder, serverErrors } from "@skein/servers";
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { prepareClient, runClient } from "../../clients/stock-client.ts";
import { openCluster } from "../../support/region-cluster.ts";
import { startWriters } from "./writers.ts";

const world = nodeWorld();
const patience = { timeout: 120_000, interval: 200 };
const inLongRun = seeds({ fixed: 0, fresh: 0.05 });

const locationLabels = 'replication.location-labels = ["zone","rack","host"]\n';
const modeInFile = `[replication-mode]
replication-mode = "dr-auto-sync"
[replication-mode.dr-auto-sync]
label-key = "zone"
primary = "east"
dr = "west"
primary-replicas = 2
dr-replicas = 1
wait-store-timeout = "1m"
wait-sync-timeout = "1m"
`;
const modeByCommands = ["", "label-key zone", "primary east", "dr west", "primary-replicas 2", "dr-replicas 1"];

/** Resolves in `sync`. Of three pd-servers, the third is in the west. */
async function openCentres(pds: number, method: "file" | "commands") {
  const missing = (await whyNoNamespaces(world)) ?? (await whyNoSlowLink(world));
  if (missing !== null) throw serverErrors.programMissing([`a link between two centres (${missing})`]);
  await using stack = new AsyncDisposableStack();
  const pdConfig = locationLabels + (method === "file" ? modeInFile : "");
  const { cluster, client, folder } = stack.use(
    await openCluster(world, "dr", { topology: twoCentresTopology(pds), network: "namespaces", pdConfig }),
  );
  const link = stack.use(await cluster.network.slowLink({ roundTripMs: 2, folder }));
  await cluster.network.partition([...westStores, ...(pds === 3 ? ["pd-3"] : [])]);
  const { chains, writesContinue, content } = startWriters(client);
  stack.defer(() => chains.stop());
  const pdCtl = async (line: string) => {
    const env = { PD_ADDR: `http://${cluster.pdEndpoints[0]}` };
    return (await world.processes.run("sh", ["-c", `"$0" ${line}`, join(checkoutFolder, "bin/pd-ctl")], { cwd: folder, env })).stdout;
  };
  const until = (state: DrStatus["state"]) => untilDrState(world, cluster, state);

  await copyFile(join(checkoutFolder, "packages/placement/src/rules/testing/rule.json"), join(folder, "rule.json"));
  await pdCtl('config placement-rules rule-bundle load --out="default.json"');
  // A command fails if it meets an election, and all of these can be repeated.
  await expect.poll(() => pdCtl('config placement-rules rule-bundle save --in="rule.json"'), patience).toContain("successfully");
  for (const item of [...(method === "commands" ? modeByCommands : []), "wait-store-timeout 5s"])
    await expect.poll(() => pdCtl(`config set replication-mode dr-auto-sync ${item}`), patience).toContain("Success!");
  // The replicas have moved when the east alone has a majority of every region.
  const westLoss = async () => (await until("sync")).failures.find(({ of }) => of === "centre west")?.writes;
  await expect.poll(westLoss, patience).toMatch(/^wait/);
  await client.split(["k025", "k050", "k075"].map((key) => Buffer.from(key)));

  const owned = stack.move();
  return {
    cluster,
    link,
    chains,
    pdCtl,
    until,
    kill: (names: readonly string[]) => Promise.all(names.map((name) => cluster.find(name).kill("SIGKILL"))),
    start: (names: readonly string[]) => Promise.all(names.map((name) => cluster.find(name).start())),
    stateFile: async (name: string) => JSON.parse(await readFile(join(cluster.find(name).dataFolder, "DR_STATE"), "utf8")) as DrStateFile,
    writesContinue,
    content,
    untilSilent: (which: "primary" | "dr", seconds: number) =>
      expect
        .poll(async () => {
          const status = (await cluster.ask("/pd/api/v1/dr/status")) as DrStatus | null;
          return status?.stores.every(({ centre, silent_seconds }) => centre !== which || silent_seconds > seconds);
        }, patience)
        .toBe(true),
    recoverInWest: async () => {
      const { stores } = JSON.parse(await pdCtl("dr status --json")) as DrStatus;
      const east = stores.filter(({ centre }) => centre === "primary").map(({ id }) => id);
      // It is refused until the stores count as disconnected.
      await expect.poll(() => pdCtl(`unsafe remove-failed-stores ${east.join()}`), { ...patience, interval: 2000 }).toContain("Success!");
      await expect
        .poll(() => cluster.ask("/pd/api/v1/admin/unsafe/remove-failed-stores/status"), patience)
        .toMatchObject({ state: "finished" });
      expect(await pdCtl("config set replication-mode majority")).toContain("Success!");
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

test("a running cluster reaches sync, keeps writing while the link is cut, and returns to sync", async () => {
  await using centres = await openCentres(3, "commands");
  const { cluster, link, chains, pdCtl, until, stateFile, writesContinue } = centres;
  expect(await cluster.ask("/pd/api/v1/replication_mode/status")).toMatchObject({
    mode: "dr-auto-sync",
    "dr-auto-sync": { "label-key": "zone", state: "sync" },
  });
  expect(await pdCtl("dr status --why")).toMatch(/centre east +kept +stop in/);
  for (const { name } of cluster.pds) await expect.poll(() => stateFile(name), patience).toMatchObject({ state: "sync" });
  // The file is refreshed once a second, and may still rest on the default wait-store-timeout.
  const promisedMs = ({ sync_until = "", last_contact }: DrStateFile) => Date.parse(sync_until) - Date.parse(last_contact);
  await expect.poll(async () => promisedMs(await stateFile("pd-3")), patience).toBeLessThanOrEqual(5000);

  await link.cut();
  const { since } = await until("async");
  await writesContinue();
  await expect.poll(() => pdCtl("dr status --why"), patience).toMatch(/the DR centre lacks \d\d+ entries[^]*centre east +MAY BE LOST/);
  await expect.poll(() => stateFile("pd-2"), patience).toMatchObject({ state: "async", acid_consistent: true });
  const outdated = await stateFile("pd-3");
  expect(Date.parse(outdated.sync_until ?? "")).toBeLessThanOrEqual(Date.parse(since));

  await link.restore();
  const { state_id } = await until("sync");
  await expect.poll(async () => (await stateFile("pd-3")).state_id, patience).toBeGreaterThanOrEqual(state_id);
  await writesContinue();
  expect(chains.missing(await centres.content())).toEqual([]);
});

test.each(inLongRun)("no acknowledged write is lost with the west, nor later with the east in sync", async () => {
  await using centres = await openCentres(1, "file");
  const { link, chains, pdCtl, until, kill, start, writesContinue } = centres;
  await kill(westStores);
  await until("async");
  await writesContinue();
  await start(westStores);
  await until("sync");
  await writesContinue();
  // The link fails first: with plain majorities the east would acknowledge writes alone until it dies.
  await pdCtl("config set replication-mode dr-auto-sync wait-store-timeout 1m");
  await link.cut();
  await expect.poll(async () => (await until("sync")).next, patience).toContain("writes may wait");
  await kill(eastStores);
  await link.restore();
  await centres.recoverInWest();
  await writesContinue();
  expect(chains.missing(await centres.content())).toEqual([]);
});

test.each(inLongRun)("when the east is lost in async, the west has everything up to one moment", async () => {
  await using centres = await openCentres(1, "file");
  const { link, chains, pdCtl, until, kill, writesContinue } = centres;
  await writesContinue();
  const inSync = [...chains.lengths];
  await link.cut();
  await until("async");
  await writesContinue();
  await expect.poll(async () => (await until("async")).recovery_point.entries, patience).toBeGreaterThan(50);
  await kill(eastStores);
  await chains.stop();
  await centres.untilSilent("primary", 5);
  await link.restore();
  expect(await pdCtl("dr promote west --yes")).toMatch(/Success![^]*INCOMPLETE\. west[^]*lacks at least \d\d+ entries, \d+ bytes/);
  const manifest = JSON.parse(await pdCtl("unsafe remove-failed-stores history 1")) as { ranges: { dr_lag?: { entries: number } }[] };
  const entries = manifest.ranges.reduce((sum, { dr_lag }) => sum + (dr_lag?.entries ?? 0), 0);
  expect(manifest).toHaveProperty("dr_recovery_point.entries", entries);
  const has = await centres.content();
  expect(chains.missing(has, inSync)).toEqual([]);
  expect(chains.gaps(has)).toEqual([]);
  expect(chains.missing(has).length).toBeGreaterThan(90);
});

test.each(inLongRun)("either centre can be lost in sync_recover, and the writes made in sync survive", async () => {
  await using centres = await openCentres(1, "file");
  const { cluster, chains, until, kill, start, writesContinue } = centres;
  await writesContinue();
  const inSync = [...chains.lengths];
  // All stores reach the placement driver, so the cluster tries to recover for as long as this lasts.
  await cluster.network.lose(eastStores, westStores);
  await until("sync_recover");
  await writesContinue();
  await kill(westStores);
  expect(await until("async")).toMatchObject({ acid_consistent: false });
  await writesContinue();
  await start(westStores);
  await until("sync_recover");
  await kill(eastStores);
  await centres.recoverInWest();
  await writesContinue();
  expect(chains.missing(await centres.content(), inSync)).toEqual([]);
});

test.each(inLongRun)("the standard Go client keeps its bank balanced through all states", async () => {
  const program = await prepareClient(world, "go");
  await using centres = await openCentres(1, "file");
  const { cluster, link, until } = centres;
  const started = Promise.withResolvers<void>();
  const bank = runClient(world, program, [cluster.pdEndpoints.join(), "bank", "30"], {
    stamp: "dr",
    onLine: (line) => line === "started" && started.resolve(),
  });
  await Promise.race([started.promise, bank]);
  await link.cut();
  await until("async");
  await centres.writesContinue();
  await link.restore();
  await until("sync");
  const report = await bank;
  expect(report, report.text).toMatchObject({ code: 0, failed: [], passed: [expect.any(String)] });
});

/** Cuts the link and keeps the cluster in `async_wait`, which normally lasts under a second. */
async function holdAsyncWait({ cluster, link, until, untilSilent, writesContinue }: Awaited<ReturnType<typeof openCentres>>) {
  const setTimeoutTo = (time: string) => configure(cluster, "config/replication-mode", { "dr-auto-sync": { "wait-store-timeout": time } });
  await setTimeoutTo("1h");
  const spare = await cluster.addStore(new Map([["zone", "spare"]]));
  await cluster.untilReady();
  await until("sync");
  await writesContinue();
  await link.cut();
  await untilSilent("dr", 20);
  // The state lasts until this store confirms it or times out too.
  await spare.kill("SIGSTOP");
  await setTimeoutTo("20s");
  await until("async_wait");
  await setTimeoutTo("1h");
  await spare.kill("SIGCONT");
}

test.each(inLongRun)("the west is lost in async_wait and again in async, and no acknowledged write with it", async () => {
  await using centres = await openCentres(1, "file");
  const { link, chains, pdCtl, until, kill, start, writesContinue } = centres;
  await holdAsyncWait(centres);
  await kill(westStores);
  await until("async_wait");
  for (const item of ["wait-recover-timeout 1h", "wait-store-timeout 10s"]) await pdCtl(`config set replication-mode dr-auto-sync ${item}`);
  await writesContinue();
  await link.restore();
  await start(westStores);
  await expect.poll(async () => (await until("async")).next, patience).toContain("after wait-recover-timeout");
  await kill(westStores);
  await writesContinue();
  expect(await until("async")).toMatchObject({ acid_consistent: true });
  await start(westStores);
  await pdCtl("config set replication-mode dr-auto-sync wait-recover-timeout 0s");
  await until("sync");
  await writesContinue();
  expect(chains.missing(await centres.content())).toEqual([]);
});

test.each(inLongRun)("the east is lost in async_wait, and no acknowledged write with it", async () => {
  await using centres = await openCentres(1, "file");
  await holdAsyncWait(centres);
  await centres.kill(eastStores);
  await centres.untilSilent("primary", 5);
  await centres.link.restore();
  expect(await centres.pdCtl("dr promote west --yes")).toMatch(/Success![^]*Last known state: async_wait[^]*Data: COMPLETE\./);
  await centres.writesContinue();
  expect(centres.chains.missing(await centres.content())).toEqual([]);
});
