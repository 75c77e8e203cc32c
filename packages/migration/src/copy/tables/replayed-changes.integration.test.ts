/** Changes that come between the moment from which a table is replicated and the moment at which its rows are read. */

import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { catchUp, prepare } from "../../sync/testing/history.ts";
import { expectEqual, never, world } from "../../sync/testing/running-unit.ts";
import { listWarnings } from "../../target/row-warning-store.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { loadCopyState } from "../copy-store.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { openSource } from "../source/source.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

async function migrate(tables: string, change: string, { prepared = "DO 0", extraArgs = "" } = {}): Promise<string[]> {
  await prepare(source, target, { prepared, copied: "DO 0", logged: tables });
  return await runTask("busy", extraArgs, change);
}

/** Runs `change` before every step of the copy, and returns the warnings once replication has caught up. */
async function runTask(name: string, extraArgs: string, change: string): Promise<string[]> {
  const usual = testSubtask(source, target, { mode: "all", name });
  const config = { ...usual, dumper: { ...usual.dumper, threads: 1, extraArgs } };
  await using copy = createCopyUnit(world, config, { worker: "w1", pace: async () => void (await source.sql(`USE d; ${change}`)) });
  await copy.run(never);
  await using connection = await openSource(world, config.to, never);
  await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
  return (await listWarnings(connection, config, never)).map(({ warning }) => warning.detail);
}

const numbered = "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)";

test("a table that has no key in the target gets each row once", async () => {
  expect(await migrate(numbered, "INSERT t VALUES ()", { prepared: "CREATE TABLE t (id INT)" })).toEqual([]);
  expect(await expectEqual(source, target, "d")).toBeGreaterThan(2);
});

test("without a snapshot, only the changed tables without a key or with cascades are in doubt", async () => {
  const tables = `${numbered}; CREATE TABLE idle (a INT); CREATE TABLE log (a INT); CREATE TABLE p LIKE t; INSERT p SELECT * FROM seq_1_to_500;
    CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)`;
  const warnings = await migrate(tables, "INSERT t VALUES (); INSERT log VALUES (1); DELETE FROM p LIMIT 1", {
    extraArgs: "--consistency none",
  });
  expect(warnings.sort()).toEqual([expect.stringMatching(/`log`.*applied twice/), expect.stringMatching(/`p`.*cascades/)]);
});

test("a write through a MERGE table while its parts are copied is reported", async () => {
  const tables = `${numbered} ENGINE=MyISAM; CREATE TABLE m (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE=MERGE UNION=(t) INSERT_METHOD=LAST`;
  expect(await migrate(tables, "INSERT m VALUES ()")).toContainEqual(expect.stringMatching(/`m`.*MERGE/));
});

const between = [expect.stringMatching(/`c`.*`p` cascades into it/)];
test.each([
  ["ALTER TABLE c DROP FOREIGN KEY f", "", []],
  ["ALTER TABLE c DROP FOREIGN KEY f; DROP TABLE p", "", between],
  ["DO 0", "--consistency none", between],
])("a cascade during a pause reaches a finished child, or is reported: %s %s", async (last, extraArgs, warnings) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2);
    CREATE TABLE c (id INT PRIMARY KEY, CONSTRAINT f FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE); INSERT c VALUES (1), (2)`;
  await prepare(source, target, { copied, logged: `DELETE FROM p LIMIT 1; ${last}` });
  await target.sql("UPDATE dm_meta.task_copy_table SET state = 'copying' WHERE cp_table = 'p'");
  expect(await runTask("task", extraArgs, "DO 0")).toEqual(warnings);
  if (warnings.length === 0) expect(await expectEqual(source, target, "d")).toBe(2);
});

test.each(["DROP TABLE old", "ALTER TABLE old ADD archived INT"])("a copied table is rotated during the copy, then %s", async (last) => {
  const logged = `RENAME TABLE t TO old; CREATE TABLE t LIKE old; INSERT t VALUES (7); ${last}`;
  await prepare(source, target, { copied: `${numbered}; INSERT t VALUES (1)`, logged });
  expect(await runTask("task", "", "DO 0")).toEqual([]);
  expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "7" }]);
  await expectEqual(source, target, "d");
});
