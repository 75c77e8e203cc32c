/** A task that does not replicate says at its end how the target's tables treat the user's writes differently. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { prepare } from "../../sync/testing/history.ts";
import { mysql, mysql8, useLeanServers } from "../../sync/testing/lean-servers.ts";
import { never, world } from "../../sync/testing/running-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { createDumpUnit } from "../dump/dump-unit.ts";
import { createLoadUnit } from "../dump/load-unit.ts";

useLeanServers("mysql", "mysql8");

/** The details of the warnings with this code. The table `ignored` is not migrated. */
async function writeRisks(mode: "full" | "load", sql: string, wanted = 26135): Promise<string[]> {
  await prepare(mysql8, mysql, { copied: "DO 0", logged: sql });
  await mysql.sql("DROP DATABASE dm_meta");
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-risks-`);
  const blockAllowList = { doDbs: ["d"], ignoreDbs: [], doTables: [], ignoreTables: [{ schema: "d", table: "ignored" }] };
  const usual = testSubtask(mysql8, mysql, { mode, blockAllowList });
  const config = { ...usual, loader: { ...usual.loader, dir: `${folder.path}/dump` } };
  if (mode === "load") {
    await using dump = createDumpUnit(world, { ...config, mode: "dump" });
    await dump.run(never);
  }
  await using unit = (mode === "load" ? createLoadUnit : createCopyUnit)(world, config, { worker: "w1" });
  await unit.run(never);
  const status = unit.status();
  if (status.kind !== "Load") throw new Error(`the unit is ${status.kind}`);
  return (status.load.warnings ?? []).flatMap(({ code, detail }) => (code === wanted ? detail : []));
}

test.each(["full", "load"] as const)("%s names the foreign keys whose parent the target lacks", async (mode) => {
  const sql = `CREATE TABLE ignored (id INT PRIMARY KEY); CREATE TABLE z (id INT PRIMARY KEY);
    CREATE TABLE c (a INT, b INT, CONSTRAINT lost FOREIGN KEY (a) REFERENCES ignored (id) ON DELETE CASCADE, FOREIGN KEY (b) REFERENCES z (id))`;
  expect(await writeRisks(mode, sql)).toEqual([expect.stringMatching(/`d`.`c` differently: foreign key lost refuses them[^;]*$/)]);
});

test("a load names the keys whose collation its dump does not tell", async () => {
  const sql = `CREATE TABLE open (j JSON, UNIQUE ((CAST(j->>'$.e' AS CHAR(9)))));
    CREATE TABLE named (j JSON, UNIQUE ((CAST(j->>'$.e' AS CHAR(9)) COLLATE utf8mb4_bin)));
    CREATE TABLE numbers (a INT, UNIQUE ((a + 1)))`;
  expect(await writeRisks("load", sql)).toEqual([expect.stringMatching(/`d`.`open`.*compare by utf8mb4_0900_ai_ci/)]);
  expect(await writeRisks("full", sql)).toEqual([]);
});

test("cascades that MySQL 9 may skip are named before a copy and after a load", async () => {
  const tree = "CREATE TABLE t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE)";
  expect(await writeRisks("load", tree, 26133)).toEqual([expect.stringContaining("rows of `d`.`t`")]);
  const checked = async (mode: "full" | "dump") => (await checkTask(world, [testSubtask(mysql8, mysql, { mode })], {})).text;
  expect(await checked("full")).toContain("code=26133");
  expect(await checked("dump")).not.toContain("code=26133");
});
