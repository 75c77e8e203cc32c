/** CREATE TABLE … SELECT is one transaction, so a run that ends amid its rows leaves the statement to be read again. */
import type { World } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { catchUp, prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

const all = useLeanServers("mariadb", "other", "mysql");

function dyingAtThirdBatch(): World {
  let batches = 0;
  const at = async (point: string) => {
    if (point === "sync:batch" && ++batches > 2) throw new Error("died here");
  };
  return { ...world, faults: { at } };
}

test.each([
  { from: "mariadb", to: "other", enableGtid: false, create: "CREATE OR REPLACE TABLE t (v INT)" },
  { from: "mariadb", to: "other", enableGtid: true, create: "CREATE OR REPLACE TABLE t (v BIGINT)" },
  { from: "mariadb", to: "mysql", enableGtid: true, create: "CREATE OR REPLACE TABLE t (v INT)" },
  { from: "mariadb", to: "mysql", enableGtid: false, create: "CREATE OR REPLACE TABLE t (v INT PRIMARY KEY)" },
  { from: "mysql", to: "other", enableGtid: true, create: "DROP TABLE t; CREATE TABLE t (v INT)" },
] as const)("$create keeps its rows from $from to $to, enable-gtid $enableGtid", async ({ from, to, enableGtid, create }) => {
  const [source, target] = [all[from], all[to]];
  const numbers = Array.from({ length: 200 }, (_, at) => `(${at})`).join();
  const copied = `CREATE TABLE t (v INT); INSERT t VALUES (-1); CREATE TABLE n (i INT PRIMARY KEY); INSERT n VALUES ${numbers}`;
  const byFile = await prepare(source, target, { copied, logged: "DO 0" });
  await using connection = await openConnection(world, endpointOf(byFile.from), { mode: "text" });
  const { file, offset, gtidSet } = await currentPosition(connection);
  const config = { ...byFile, enableGtid, meta: { binlogName: file, binlogPos: offset, binlogGtid: gtidSet?.toString() ?? "" } };
  await catchUp(config);
  await source.sql(`USE d; ${create} SELECT a.i * 200 + b.i v FROM n a, n b; INSERT t VALUES (-2); ALTER TABLE t ADD w INT`);
  await expect(catchUp(config, dyingAtThirdBatch())).rejects.toThrow("died here");
  expect(await target.sql("SELECT MIN(v) >= 0 AND COUNT(*) < 40000 isPartial FROM d.t")).toEqual([{ isPartial: "1" }]);
  await catchUp(config);
  expect(await expectEqual(source, target, "d")).toBe(200 + 40_001);
});
