/** A real placement driver over HTTP and gRPC, with scripted stores: 1 and 2 survive, 4 and 5 have failed. */
import { nodeWorld, type World } from "@skein/base";
import { regionMessage } from "@skein/kvproto";
import { createPdClient, type PdClient } from "@skein/kvproto/client";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { RegionMeta } from "../core/model.ts";
import { pdComponents } from "../server/components.ts";
import { startTestPd, type TestPd, testRegion, testStore } from "../server/testing/pd-harness.ts";
import type { StageOutput } from "./journal.ts";
import type { DryRun } from "./recoveries.ts";

const patience = { timeout: 30_000, interval: 10 };
const stores = [4, 5];
const broken = testRegion(10, "", "", [1, 4, 5]);
const repaired = testRegion(10, "", "", [1]);
let pd: TestPd;
let client: PdClient;
let skippedMs: number;

async function http(method: string, path: string, body?: unknown): Promise<unknown> {
  const { status, text } = await pd.http(method, `/admin/unsafe/remove-failed-stores${path}`, JSON.stringify(body));
  return status === 200 ? JSON.parse(text) : `${status} ${JSON.parse(text)}`;
}
const show = async () => (await http("GET", "/show")) as StageOutput[];
const untilStatus = (status: object) => expect.poll(() => http("GET", "/status"), patience).toMatchObject(status);
const heartbeat = async (id: number) => (await client.storeHeartbeat({ stats: { store_id: id } })).recovery_plan;
const stateOf = async (id: number) => (await client.getStore(id))?.state;
const planFor = (id: number) => vi.waitUntil(() => heartbeat(id).then((plan) => plan?.step !== 0 && plan), patience);

/** Store 1 reports the regions and store 2 nothing. Returns the plan of store 1. */
async function round(regions: readonly RegionMeta[], { lastIndex = 9, isForced = false } = {}) {
  const plan = await planFor(1);
  const peers = regions.map((region) => ({
    region_state: { region: regionMessage(region) },
    raft_state: { last_index: lastIndex },
    is_force_leader: isForced,
  }));
  await client.storeHeartbeat({ stats: { store_id: 1 }, store_report: { step: plan.step, peer_reports: peers } });
  await client.storeHeartbeat({ stats: { store_id: 2 }, store_report: { step: plan.step } });
  return plan;
}

async function withRound(path: string, ...reported: Parameters<typeof round>): Promise<unknown> {
  return (await Promise.all([http("POST", path, { stores }), round(...reported)]))[0];
}

beforeEach(async () => {
  const real = nodeWorld();
  skippedMs = 0;
  const world: World = { ...real, clock: { ...real.clock, nowMs: () => real.clock.nowMs() + skippedMs } };
  pd = await startTestPd({ components: pdComponents, world });
  client = createPdClient(real, { endpoints: [pd.url] });
  await client.bootstrap(testStore(1), testRegion(10, "", "", [1]));
  for (const id of [2, 4, 5]) await client.putStore(testStore(id));
  skippedMs += 30_000;
  for (const id of [1, 2]) await heartbeat(id);
});

afterEach(async () => {
  client.close();
  await pd[Symbol.asyncDispose]();
});

test("bad requests are refused before anything changes", async () => {
  for (const [body, answer] of [
    [{}, /^400 Store ids are invalid/],
    [{ stores: ["4"] }, /^400 Store ids are invalid/],
    [{ stores: [4.5] }, /^400 Store ids are invalid/],
    [{ stores, timeout: "5" }, /^400 timeout is invalid/],
    [{ stores, "dry-run": true }, /^400 unknown field dry-run/],
    [{ stores: [] }, /^500 .*invalid input no store specified/],
    [{ stores: [4, 99] }, /^500 .*invalid input store 99 doesn't exist/],
    [{ stores: [4, 1] }, /^500 .*invalid input store 1 is up and connected/],
  ] as const)
    expect(await http("POST", "", body)).toMatch(answer);
  skippedMs += 30_000;
  expect(await http("POST", "", { stores: [1, 2, 4, 5] })).toContain("no store would be left");
  expect(await show()).toEqual([{ info: "No on-going recovery." }]);
});

test("a run pauses splits, buries stores once it has a plan, and bans them for good", async () => {
  await http("POST", "", { stores });
  expect(await http("POST", "", { stores })).toContain("unsafe recovery is running");
  await expect(client.askBatchSplit(broken, 1)).rejects.toThrow("scheduling is halted");
  expect(await stateOf(4)).toBe("up");
  const { step } = await round([broken]);
  expect((await planFor(2)).force_leader).toMatchObject({ enter_force_leaders: [] });
  expect(await stateOf(4)).toBe("tombstone");
  await client.storeHeartbeat({ stats: { store_id: 2 }, store_report: { step } });
  expect((await show()).at(-1)).toMatchObject({
    info: "Collecting reports from alive stores(0/2)",
    details: ["Stores that have not dispatched plan: 1", "Stores that have reported to PD: ", "Stores that have not reported to PD: 2"],
  });
  await round([broken]); // no leader yet: the retry is not listed again
  await round([broken], { isForced: true });
  await round([repaired]);
  await untilStatus({ state: "finished" });
  expect((await show()).map(({ info, actions }) => [info, actions?.["store 1"]])).toEqual([
    ["Unsafe recovery enters collect report stage: failed stores 4, 5", undefined],
    ["Unsafe recovery enters force leader stage", ["force leader on regions: 10"]],
    ["Unsafe recovery enters demote failed voter stage", ["region 10 demotes peers { id:1004 store_id:4 }, { id:1005 store_id:5 }"]],
    ["Unsafe recovery finished", undefined],
  ]);
  expect((await show()).at(-1)?.details?.at(-1)).toMatch(/^Writes may be lost.* history 1$/);
  expect(await client.askBatchSplit(repaired, 1)).toHaveLength(1);
  expect((await pd.http("DELETE", "/stores/remove-tombstone")).status).toBe(200);
  await pd.restart();
  await expect(client.putStore(testStore(4))).rejects.toThrow("store is tombstone");
});

test("a plan's hash survives new log entries but not new decisions, and limits what the run may lose", async () => {
  const { hash } = (await withRound("/plan", [broken])) as DryRun;
  expect(await heartbeat(1)).toBeNull();
  expect(await withRound(`/plan/${hash}`, [])).toContain("ErrPlanChanged");
  expect(await withRound(`/plan/${hash}`, [broken], { lastIndex: 50 })).toBe("Request has been accepted.");
  await round([]);
  await round([]);
  await untilStatus({ state: "failed", error: expect.stringContaining(`would lose more than plan ${hash} allows`) });
  expect(await stateOf(4)).toBe("up");
});

test("a dead store that was not listed is named at once, and the timeout changes nothing", async () => {
  const advice = expect.stringContaining("Store 5 (127.0.0.1:20165) is disconnected");
  expect(await http("POST", "/plan", { stores: [4] })).toEqual(advice);
  await http("POST", "", { stores: [4] });
  expect(await http("GET", "/status")).toMatchObject({ warnings: [advice] });
  await http("POST", "/abort");
  await untilStatus({ state: "failed" });
  await http("POST", "", { stores: [4], timeout: 0.2 });
  await untilStatus({ id: 2, state: "failed" });
  expect((await show()).at(-1)).toMatchObject({
    info: "Unsafe recovery failed: Exceeds timeout of 0.2s",
    details: expect.arrayContaining([advice]),
  });
  expect(await stateOf(4)).toBe("up");
});

test("a store that returns before the plan is carried out stops the run and stays up", async () => {
  await http("POST", "", { stores });
  await heartbeat(4);
  await untilStatus({ state: "failed", error: "Receive heartbeat from failed store 4" });
  expect([await stateOf(4), await stateOf(5)]).toEqual(["up", "up"]);
});

test("an abort and a manifest of several pages survive a restart", async () => {
  const key = (at: number) => (at % 8_000 === 0 ? "" : `k${String(at).padStart(8, "0")}`);
  await http("POST", "", { stores });
  const regions = Array.from({ length: 8_000 }, (_, at) => testRegion(10 + at, key(at), key(at + 1), [1, 4, 5]));
  await round(regions);
  await round(regions, { isForced: true });
  await planFor(1);
  await http("POST", "/abort");
  await pd.restart();
  expect(await round([])).toMatchObject({ force_leader: null, demotes: [] });
  await untilStatus({ state: "failed", error: "aborted by the operator" });
  expect(await http("GET", "/history/1")).toHaveProperty("ranges.length", 8_000);
  expect((await show())[2]?.actions?.["store 1"]).toHaveLength(8_000);
});

test("a report in parts counts only when it is whole, and a repeated part counts once", async () => {
  const dryRun = http("POST", "/plan", { stores });
  const { step } = await planFor(1);
  await client.storeHeartbeat({ stats: { store_id: 2 }, store_report: { step } });
  const borders = ["", "b", "c", ""];
  for (const part of [0, 2, 0, 1, 1, 2]) {
    const region = regionMessage(testRegion(10 + part, borders[part] ?? "", borders[part + 1] ?? "", [1]));
    await client.storeHeartbeat({
      stats: { store_id: 1 },
      store_report: { step, part, has_more: part < 2, peer_reports: [{ region_state: { region } }] },
    });
  }
  expect(await dryRun).toMatchObject({ healthy_regions: 3, ranges: [] });
});

test("a region that is missing from one round of reports is not replaced", async () => {
  await http("POST", "", { stores });
  await round([]);
  expect(await round([repaired])).toMatchObject({ creates: [] });
  await round([repaired]);
  await untilStatus({ state: "finished" });
  expect(await http("GET", "/history/1")).toMatchObject({ ranges: [] });
});

test("a plan names the unknown stores on which its quorums depend", async () => {
  expect(await withRound("/plan", [testRegion(10, "", "", [1, 7, 8])])).toMatchObject({ unknown_stores: [7, 8], healthy_regions: 1 });
  expect(await withRound("/plan", [broken])).toMatchObject({ unknown_stores: [] });
});

test("auto-detect gives up stores that the placement driver does not know", async () => {
  for (const id of stores) await pd.http("DELETE", `/store/${id}?force=true`);
  await http("POST", "", { "auto-detect": true });
  await round([testRegion(10, "", "", [1, 7, 8])]);
  expect((await planFor(1)).force_leader).toMatchObject({ failed_stores: [7, 8], enter_force_leaders: [10] });
  expect(await http("GET", "/history")).toMatchObject([{ auto_detect: true, failed_stores: [7, 8] }]);
});

test("auto-detect does not give up an unknown store that still sends heartbeats", async () => {
  const advice = expect.stringContaining("store 7 is running but not registered");
  const start = (path = "") => http("POST", path, { "auto-detect": true });
  await expect(heartbeat(7)).rejects.toThrow("not found");
  expect([await start("/plan"), await start()]).toEqual([advice, advice]);
  skippedMs += 30_000;
  expect(await start()).toBe("Request has been accepted.");
  await expect(heartbeat(7)).rejects.toThrow("not found");
  await untilStatus({ state: "failed", error: advice });
  await client.putStore(testStore(7));
  expect(await start()).toBe("Request has been accepted.");
});

test("survivors learn of removed stores even when all regions are healthy; the history keeps the last 32 runs", async () => {
  for (let id = 1; id <= 33; id++) {
    await http("POST", "", { stores });
    await round([repaired]);
    if (id === 1) expect(await round([repaired])).toMatchObject({ removed_stores: stores });
    await untilStatus({ id, state: "finished" });
  }
  await pd.restart();
  expect(await http("GET", "/history")).toHaveLength(32);
  expect(await http("GET", "/history/1")).toMatch(/^404/);
});
