/** pd-ctl against a real placement driver. Stores are scripted: 1 is in the east, 2 and 3 are in the west. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { nodeWorld, type World } from "@skein/base";
import { createPdClient } from "@skein/kvproto/client";
import { expect, test } from "vitest";
import { runPdCtl } from "../control/pd-ctl.ts";
import { pdComponents } from "../server/components.ts";
import type { PdConfig } from "../server/config/process-config.ts";
import { type HttpRoute, json } from "../server/http-routes.ts";
import { listen, withoutQuorum } from "../server/listeners.ts";
import { startTestPd, testRegion, testStore } from "../server/testing/pd-harness.ts";
import { QuorumRecovery } from "./quorum-recovery.ts";

const world = nodeWorld();
const patience = { timeout: 30_000, interval: 20 };
const toml = '[replication-mode]\nreplication-mode = "dr-auto-sync"\ndr-auto-sync = { label-key = "zone", primary = "east", dr = "west" }';

/** `typed` is the operator's answer at a terminal. Returns the output with the exit code in front. */
async function pdCtl(
  url: string,
  line: string,
  typed?: string,
  { on = world, signal = new AbortController().signal } = {},
): Promise<string> {
  let text = "";
  const write = (part: string) => void (text += part);
  const lines = async function* () {
    yield typed ?? "";
  };
  const io = { stdout: write, stderr: write, env: { PD_ADDR: url }, isTerminal: typed !== undefined, lines };
  return `${await runPdCtl(on, { argv: line.split(" "), io, signal, versionText: "" })}: ${text}`;
}

const withClock = (changes: Partial<World["clock"]>): World => ({ ...world, clock: { ...world.clock, ...changes } });

async function openCluster(stack: AsyncDisposableStack, on = world) {
  const pd = stack.use(await startTestPd({ components: pdComponents, toml, world: on }));
  const client = stack.use(createPdClient(world, { endpoints: [pd.url] }));
  const startStore = async (id: number, zone: string) => {
    const listener = await world.network.listen({ host: "127.0.0.1", port: 0 }, (stream) => stream.destroy());
    const store = testStore(id, { address: `127.0.0.1:${listener.port}`, labels: [{ key: "zone", value: zone }] });
    await (id === 1 ? client.bootstrap(store, testRegion(10, "", "", [1])) : client.putStore(store));
    return stack.adopt(listener, () => listener.close());
  };
  const stores = [await startStore(1, "east"), await startStore(2, "west"), await startStore(3, "west")] as const;
  return { pd, client, stores, status: async () => JSON.parse((await pd.http("GET", "/dr/failover")).text) as unknown };
}

test("mistakes are refused with the next step, and change nothing", async () => {
  await using stack = new AsyncDisposableStack();
  const { pd, stores, status } = await openCluster(stack);
  const refuses = async (line: string, why: string, typed?: string) =>
    expect(await pdCtl(pd.url, `dr ${line}`, typed)).toMatch(new RegExp(`^1: [^]*Failed! .*${why}`));
  await refuses("promote", "Name one centre");
  await refuses("promote north", 'no centre "north"');
  await refuses("promote east", "primary already");
  await refuses("promote west --timeout soon", "number of seconds");
  await refuses("promote west --yes", "still answering: store 1");
  await refuses("rejoin east --yes", "catches up by itself");
  await refuses("demote east --yes", "only in sync.*see what it waits for: dr status");
  expect(await pdCtl(pd.url, "dr stauts")).toMatch(/unknown command "stauts" for "pd-ctl dr"\nDid you mean "status"\?\n$/);
  expect(await pdCtl(pd.url, "unsafe remove-failed-stores 1 --timeout 5m")).toContain("--timeout takes a number of seconds");
  await stores[0].close();
  await refuses("promote west", "add --yes");
  await refuses("promote west", "Not confirmed", "yes");
  await refuses("promote west --also-failed 3", "still answering: store 3");
  await stores[2].close();
  await refuses("promote west --yes", "add --also-failed 3");
  await refuses("promote west --also-failed 9", "has no store 9");
  await refuses("promote west --also-failed 2,3", "no store would be left");
  expect(await pdCtl(pd.url, "dr promote west --also-failed 3 --dry-run --yes")).toMatch(/^0: [^]*NOT PROVEN/);
  expect(await pd.http("POST", "/dr/promote", '{"centre":"west","also-failed":[3],"dry-run":true}')).toMatchObject({ status: 400 });
  expect(await status()).toBeNull();
});

test("a confirmed promotion survives a restart, and stops when an unreachable store sends a heartbeat", async () => {
  await using stack = new AsyncDisposableStack();
  const { pd, client, stores, status } = await openCluster(stack);
  const heartbeat = () => client.storeHeartbeat({ stats: { store_id: 1 } });
  await heartbeat();
  await stores[0].close();
  const promoting = pdCtl(pd.url, "dr promote west", "East is off");
  await expect.poll(status, patience).toMatchObject({ state: "running" });
  await pd.restart();
  await heartbeat();
  expect(await promoting).toMatch(/^1: [^]*still answering: store 1\./);
  expect(await status()).toMatchObject({ state: "failed", steps_done: 0 });
  expect(await pdCtl(pd.url, "dr promote west --dry-run")).toContain("Plan:");
});

test("an interrupted command leaves the promotion running, and the status shows it", async () => {
  await using stack = new AsyncDisposableStack();
  const { pd, stores, status } = await openCluster(stack);
  await stores[0].close();
  const interrupt = new AbortController();
  const promoting = pdCtl(pd.url, "dr promote west --yes", undefined, { signal: interrupt.signal });
  await expect.poll(status, patience).toMatchObject({ state: "running" });
  interrupt.abort();
  expect(await promoting).toMatch(/^1: [^]*Interrupted\. What the placement driver has already accepted continues\.\n$/);
  expect(await pdCtl(pd.url, "dr status")).toMatch(/dr promote west is running, at step \d of 5/);
});

test("stores that have not reported to a new leader yet are not called down, and their data is never called dispensable", async () => {
  await using stack = new AsyncDisposableStack();
  let nowMs = world.clock.nowMs();
  const { pd, client, stores, status } = await openCluster(stack, withClock({ nowMs: () => nowMs }));
  await stores[0].close();
  await pd.http("POST", "/dr/promote", '{"centre":"west"}');
  nowMs += 1;
  await client.storeHeartbeat({ stats: { store_id: 1 } });
  await expect.poll(status, patience).toMatchObject({ state: "failed" });
  expect(await pdCtl(pd.url, "dr status")).toMatch(/dr promote west, started .*, failed at step 1 of 5: .*still answering: store 1/);
  await pdCtl(pd.url, "config set replication-mode majority");

  nowMs += 60_000;
  await pd.restart();
  const plan = () => pd.http("POST", "/dr/rejoin/plan", '{"centre":"east"}');
  expect(await plan()).toMatchObject({ status: 503, text: expect.stringContaining("have not reported to it yet") });
  let waitedMs = 0;
  const hurried = withClock({ monotonicMs: () => waitedMs, sleep: async () => void (waitedMs += 5000) });
  const rejoin = (url: string) => pdCtl(url, "dr rejoin east --dry-run", undefined, { on: hurried });
  expect(await rejoin(pd.url)).toMatch(
    /^1: .*Stopped waiting.*\nThis command changed nothing\. The pd-server runs, but no leader is ready/,
  );
  const silent = await world.network.listen({ host: "127.0.0.1", port: 0 }, (stream) => stream.destroy());
  stack.defer(() => silent.close());
  expect(await rejoin(`127.0.0.1:${silent.port}`)).toContain("Check that -u names a running pd-server");

  nowMs += 10_000;
  expect((await plan()).text).toContain("no store with zone=east is up; start them on their data");
});

test("a member without a quorum refuses while another member answers, or when it has no usable DR_STATE", async () => {
  await using stack = new AsyncDisposableStack();
  const { pd, stores } = await openCluster(stack);
  const published = () => readFile(`${pd.folder}/pd/DR_STATE`, "utf8").then((text) => JSON.parse(text) as { stores: []; members: [] });
  await expect.poll(async () => (await published()).stores, patience).toHaveLength(3);
  await stores[0].close();
  const config = {
    name: "survivor",
    dataDir: `${pd.folder}/survivor`,
    clientUrls: ["http://127.0.0.1:0"] as readonly string[],
    advertiseClientUrls: [] as readonly string[],
  } as PdConfig;
  await mkdir(config.dataDir);
  const routes = new QuorumRecovery(world, config, () => expect.unreachable()).routes(null);
  const { port } = stack.use(await listen(world, config, undefined, withoutQuorum(world, config.name, routes)));
  const promote = () => pdCtl(`127.0.0.1:${port}`, "dr promote west --yes");

  expect(await promote()).toMatch(/^1: .*no record of DR Auto-Sync/);
  await writeFile(`${config.dataDir}/DR_STATE`, "{");
  expect(await promote()).toMatch(/^1: .*DR_STATE is damaged/);
  const members = ["survivor", "other"].map((name) => ({ name, client_urls: [pd.url], peer_urls: [] }));
  await writeFile(`${config.dataDir}/DR_STATE`, JSON.stringify({ ...(await published()), members }));
  expect(await promote()).toMatch(/^1: .*still answering: pd-server other\./);

  // The quorum is lost while the command runs.
  const lost = { name: "lost", client_urls: [], peer_urls: [] };
  await writeFile(`${config.dataDir}/DR_STATE`, JSON.stringify({ ...(await published()), members: [members[0], lost] }));
  let requests = 0;
  const losingQuorum = routes.map(
    (route): HttpRoute => ({
      ...route,
      handle: (request) => (requests++ === 0 ? json(null) : route.handle(request)),
    }),
  );
  const late = stack.use(await listen(world, config, undefined, withoutQuorum(world, config.name, losingQuorum)));
  expect(await pdCtl(`127.0.0.1:${late.port}`, "dr promote west --dry-run")).toMatch(/^0: [^]*removing lost for good/);
});
