import { nodeWorld } from "@skein/base";
import { planTopology } from "@skein/cli";
import { expect, test } from "vitest";
import { launchBrowser } from "../support/browser.ts";
import { openCluster } from "../support/region-cluster.ts";
import { visit } from "./visit.ts";

const labels = ["store-1=zone=east,rack=e1", "store-2=zone=east,rack=e2", "store-3=zone=west,rack=w1"];
const storeConfig = '[raftstore]\npd-store-heartbeat-tick-interval = "1s"\npd-heartbeat-tick-interval = "2s"\n';
const pdConfig = `[replication]
location-labels = ["zone", "rack"]
[replication-mode]
replication-mode = "dr-auto-sync"
dr-auto-sync = { label-key = "zone", primary = "east", dr = "west", primary-replicas = 2, dr-replicas = 1, wait-store-timeout = "5s" }
`;
const bytes = (text: string) => new TextEncoder().encode(text);

test("two centres lose one, then the other, and recover, in a browser", async () => {
  const topology = planTopology({ pds: 1, stores: 3, labels });
  await using opened = await openCluster(nodeWorld(), "dashboard", { topology, network: "loopback", pdConfig, storeConfig });
  const { cluster, client } = opened;
  await using browser = await launchBrowser();
  const { page, press, confirm, fill, see, look, go } = await visit(browser, cluster.pdEndpoints[0] ?? "");
  await page.getByRole("group", { name: "zone west (DR)" }).getByRole("group", { name: "rack w1" }).getByText("Regions 1").waitFor();
  await page.locator(".badge", { hasText: "Healthy" }).waitFor();

  await go("Replication");
  await see(/^sync$/);
  await cluster.find("store-3").kill("SIGSTOP");
  await see(/^async$/);
  await client.raw().put(bytes("key"), bytes("kept"));
  await see(/Recovery point over the last .*; highest [\d.]+ s/);
  await look("replication");
  await cluster.find("store-3").kill("SIGCONT");
  await see(/^sync$/);

  await Promise.all(["store-1", "store-2"].map((name) => cluster.find(name).kill("SIGKILL")));
  await go("Cluster");
  await see("1 of 3 up");
  await see("Unavailable keys");
  await see(/Next: check that the store/);
  await look("cluster");

  await go("Recovery");
  await press("Plan a recovery");
  for (const at of [0, 1]) await page.getByRole("dialog").getByRole("checkbox").nth(at).press("Space");
  await press("Show the plan");
  await see(/^may lose writes$/);
  await look("plan");
  await press("Remove stores and recover");
  expect(await cluster.ask("/pd/api/v1/admin/unsafe/remove-failed-stores/history")).toEqual([]);
  await fill({ "Type “remove” to confirm": "remove" });
  await confirm("Remove stores and recover");
  await see(/^finished$/);
  await press("Manifest 1");
  await see("start to end");
  await look("manifest");
  expect(new TextDecoder().decode((await client.raw().get(bytes("key"))) ?? undefined)).toBe("kept");
});
