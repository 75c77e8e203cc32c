/** Pending shard locks on three masters whose leader changes, and as the dashboard shows them. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type ShardCluster, startShardCluster } from "../../packages/migration/src/shard/testing/shard-cluster.ts";
import { visit } from "../dashboard/visit.ts";
import { launchBrowser } from "../support/browser.ts";
import { patience } from "./live-fixture.ts";

let cluster: ShardCluster;
beforeAll(async () => {
  cluster = await startShardCluster({ masterCount: 3 });
}, 300_000);
afterAll(() => cluster[Symbol.asyncDispose]());

const run = (id: string, sql: string) => cluster.server(id).sql(sql, { database: "shop" });
const merged = async () => (await cluster.target.sql("SELECT * FROM merged.t ORDER BY id")).map((row) => Object.values(row).join());
const locks = async () => (JSON.parse(await cluster.dmctl(["shard-ddl-lock"])) as { locks?: object[] }).locks;

async function start(mode: string): Promise<void> {
  await cluster.reset();
  for (const id of ["a", "b", "c"]) await run(id, "CREATE TABLE t1 (id INT PRIMARY KEY, v INT)");
  await cluster.startTask({ sources: ["a", "b", "c"], lines: `shard-mode: ${mode}` });
  await cluster.catchUp();
}

/** `meanwhile` runs as the leader goes. It comes back once another has taken over. */
async function replaceLeader(signal: "SIGKILL" | "SIGSTOP", meanwhile: () => Promise<unknown>): Promise<void> {
  const leaderSeenBy = async (master = cluster.masters[0]) => {
    const { members } = (await cluster.askOf(master, "ListMember", { leader: true })) as { members: { leader: { name: string } }[] };
    return cluster.masters.find(({ name }) => name === members[0]?.leader.name);
  };
  const leader = await cluster.until("a leader", leaderSeenBy, patience.timeout);
  leader.child.kill(signal);
  await meanwhile();
  const other = cluster.masters.find((master) => master !== leader);
  await cluster.until("another leader", async () => ![undefined, leader].includes(await leaderSeenBy(other)), patience.timeout);
  if (signal === "SIGSTOP") leader.child.kill("SIGCONT");
  else await leader.child.exited.then(() => leader.restart());
  await cluster.untilRunning(3);
}

test.each(["pessimistic", "optimistic"])(
  "%s: a lock outlasts two leaders, and the third resolves it",
  async (mode) => {
    await start(mode);
    const rename = (id: string, row: number) => run(id, `ALTER TABLE t1 CHANGE v w INT; INSERT t1 VALUES (${row}, ${row})`);
    const arrived = (count: number) => [{ mode, synced: { length: count }, unsynced: { length: 3 - count } }];
    await rename("a", 1);
    await expect.poll(locks, patience).toMatchObject(arrived(1));
    await replaceLeader("SIGKILL", () => rename("b", 2));
    await expect.poll(locks, patience).toMatchObject(arrived(2));
    await replaceLeader("SIGSTOP", () => run("c", "INSERT t1 VALUES (3, 3)"));
    await expect.poll(locks, patience).toMatchObject(arrived(2));
    await expect.poll(merged, patience).toEqual(["3,3"]);
    if (mode === "pessimistic") {
      expect(await cluster.dmctl(["shard-ddl-lock", "unlock", "m-`merged`.`t`"])).toContain('"result": true');
      await expect.poll(merged, patience).toEqual(["1,1", "2,2", "3,3"]);
    }
    await rename("c", 4);
    await expect.poll(merged, patience).toEqual(["1,1", "2,2", "3,3", "4,4"]);
    await expect.poll(locks, patience).toEqual([]);
    expect(await cluster.target.sql("SELECT COUNT(w) n FROM merged.t")).toEqual([{ n: "4" }]);
  },
  600_000,
);

test("the dashboard shows who a lock waits for, then a conflict with both statements and the way out", async () => {
  await start("pessimistic");
  await using browser = await launchBrowser();
  const { page, go, see, look } = await visit(browser, cluster.masters[0]?.address ?? "");
  await run("a", "ALTER TABLE t1 ADD `<b>note` VARCHAR(200) NOT NULL DEFAULT 'nothing has been noted for this order so far'");
  await go("DDL locks");
  await see("b, c");
  await see(/ADD COLUMN `<b>note`/);
  await see(/Next: /);
  await look("lock");
  await run("b", "ALTER TABLE t1 ADD other INT");
  await see("pessimistic, conflict");
  await see(/ADD COLUMN `other`/);
  await page.getByRole("heading", { name: "b-`shop`.`t1`" }).waitFor();
  await see(/binlog replace/);
  await look("lock-conflict");
  expect(await page.locator("b").count()).toBe(0);
  await cluster.reset();
  await see("No locks.");
}, 600_000);
