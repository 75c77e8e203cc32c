import { expect, test } from "vitest";
import { startShardCluster } from "../../shard/testing/shard-cluster.ts";

test("a difference of a merged table is shown, outlives kill -9, and goes away with its cause", async () => {
  await using cluster = await startShardCluster();
  await cluster.reset();
  const source = cluster.server("a");
  await source.sql("CREATE TABLE shop.t1 (id INT PRIMARY KEY); CREATE TABLE shop.t2 LIKE shop.t1");
  await cluster.startTask({ sources: ["a"], lines: "shard-mode: pessimistic" });
  await cluster.catchUp();
  await cluster.target.sql("CREATE INDEX k ON merged.t (id)");
  await source.sql("ALTER TABLE shop.t1 ADD c INT; ALTER TABLE shop.t2 ADD c INT");

  const untilWarnings = (total: number) =>
    cluster.until(`${total} warnings`, async () =>
      (await cluster.statuses()).some(
        ([, { warnings, sync, detail }]) => sync && detail?.uncomparedTables === 0 && (warnings?.total ?? 0) === total,
      ),
    );
  await untilWarnings(2);
  const message = "the definition of `shop`.`t1` differs in the target: index k is only in the target";
  expect(await cluster.dmctl(["query-status", "m"])).toContain(message);
  const answer = await fetch(`http://${cluster.masters[0]?.address}/api/v1/tasks/m/status`);
  expect(await answer.json()).toMatchObject({ data: [{ warning_count: 2, warnings: { 0: { code: 26107, message } } }] });

  for (const worker of cluster.workers) {
    worker.child.kill("SIGKILL");
    await worker.child.exited;
    worker.restart();
  }
  await cluster.untilRunning(1);
  await untilWarnings(2);
  await cluster.target.sql("DROP INDEX k ON merged.t");
  await untilWarnings(0);
  expect(await cluster.dmctl(["query-status", "m"])).not.toContain("warnings");
}, 600_000);
