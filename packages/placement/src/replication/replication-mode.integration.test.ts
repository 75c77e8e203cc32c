/** The replication mode of a placement driver, as stores, scripts and its next start see it. */
import { readFile } from "node:fs/promises";
import { createPdClient } from "@skein/kvproto/client";
import { expect, test } from "vitest";
import { startTestPd, testRegion, testStore } from "../server/testing/pd-harness.ts";
import { createReplicationMode } from "./replication-mode.ts";

test("dr-auto-sync stays in sync_recover while no store enforces it, and keeps its state over a restart", async () => {
  await using pd = await startTestPd({ components: () => [createReplicationMode()] });
  const client = createPdClient(pd.world, { endpoints: [pd.url] });
  await client.bootstrap(testStore(1), testRegion(2, "", "", [1]));
  const status = async () => JSON.parse((await pd.http("GET", "/replication_mode/status")).text) as Status;
  const until = async (isMeant: (status: Status) => boolean) => {
    for (;;) {
      const now = await status();
      if (isMeant(now)) return now;
      await pd.world.clock.sleep(10);
    }
  };
  expect(await status()).toEqual({ mode: "majority", "dr-auto-sync": { label_key: "", state: "", acid_consistent: false } });

  await pd.http("POST", "/config/replication-mode", '{"replication-mode":"dr-auto-sync"}');
  const first = await until((now) => (now["dr-auto-sync"].state_id ?? 0) > 0);
  await pd.http("POST", "/config/replication-mode", '{"dr-auto-sync":{"label-key":"zone"}}');
  const second = await until((now) => now["dr-auto-sync"].state_id !== first["dr-auto-sync"].state_id);
  expect(second["dr-auto-sync"]).toEqual({
    label_key: "zone",
    "label-key": "zone",
    state: "sync_recover",
    recover_step: "catch_up",
    total_regions: 1,
    synced_regions: 0,
    recover_progress: 0,
    state_id: expect.any(Number),
    acid_consistent: false,
  });
  expect((await pd.http("GET", "/cluster/status")).text).toContain(
    `mode:DR_AUTO_SYNC dr_auto_sync:\\u003clabel_key:\\"zone\\" state:SYNC_RECOVER state_id:${second["dr-auto-sync"].state_id} wait_sync_timeout_hint:60 \\u003e "`,
  );
  expect(await client.exchangeReplication({ store_id: 1, state_id: 0, stalled_ms: 0, lag: null })).toMatchObject({ phase: "catch_up" });
  await pd.http("POST", "/config/replication-mode", '{"dr-auto-sync":{"pause-region-split":"true"}}');
  await expect(client.askBatchSplit(testRegion(2, "", "", [1]), 1)).rejects.toThrow("region split is paused by replication mode");
  expect(await (await fetch(`${pd.url}/metrics`)).text()).toContain("\npd_replication_dr_state 4\n");
  client.close();

  await pd.restart();
  expect(await until(({ mode }) => mode === "dr-auto-sync")).toEqual(second);

  const file = async () => JSON.parse(await readFile(`${pd.folder}/pd/DR_STATE`, "utf8")) as unknown;
  await expect.poll(file, { timeout: 30_000 }).toMatchObject({ state: "sync_recover", state_id: second["dr-auto-sync"].state_id });
  await pd.http("POST", "/config/replication-mode", '{"replication-mode":"majority"}');
  await expect.poll(file, { timeout: 30_000 }).toMatchObject({ state: "majority" });
});

interface Status {
  readonly mode: string;
  readonly "dr-auto-sync": { readonly label_key: string; readonly state: string; readonly state_id?: number };
}
