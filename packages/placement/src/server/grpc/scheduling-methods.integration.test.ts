import { regionMessage } from "@skein/kvproto";
import { createPdClient } from "@skein/kvproto/client";
import { expect, test } from "vitest";
import { startTestPd, testRegion, testStore } from "../testing/pd-harness.ts";

test("a region can split again while only the other half of its last split has reported", async () => {
  await using pd = await startTestPd();
  using client = createPdClient(pd.world, { endpoints: [pd.url] });
  await client.bootstrap(testStore(1), testRegion(2, "", "", [1]));
  const epoch = { confVer: 1, version: 2 };
  const left = regionMessage(testRegion(3, "", "m", [1], { epoch }));
  using heartbeats = client.regionHeartbeats({ answer: () => {} });
  await expect.poll(() => heartbeats.send({ region: left, leader: left.peers?.[0] ?? null }), { timeout: 30_000 }).toBe(true);
  await expect.poll(() => client.getRegionById(2), { timeout: 30_000 }).toBeNull();
  expect(await client.askBatchSplit(testRegion(2, "m", "", [1], { epoch }), 1)).toHaveLength(1);
});
