import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { start, synced, world } from "../testing/running-unit.ts";

test("GTIDs that an import has added without a binlog raise a warning, and the task can go on by file", async () => {
  await using source = await startMysql(world, { gtid: true });
  await using target = await startMariadb(world);
  await using runs = new AsyncDisposableStack();
  const config = testSubtask(source, target, { enableGtid: true });
  const byGtid = runs.adopt(start(config), ({ kill }) => kill());
  await synced(byGtid, config);
  const gtids = "11111111-1111-1111-1111-111111111111:1-50";
  await source.sql(`SET GLOBAL gtid_purged = '+${gtids}'`);
  const warnings = [{ code: 36186, detail: expect.stringContaining(gtids) }];
  await expect.poll(() => byGtid.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { warnings } });
  await byGtid.kill();
  const byFile = runs.adopt(start({ ...config, enableGtid: false }), ({ kill }) => kill());
  await expect.poll(() => byFile.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { synced: true } });
});
