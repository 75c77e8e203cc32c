/** Validation and cutover on MySQL with GTIDs, while an application writes and processes are killed. */
import { resolve } from "node:path";
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, openSql, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Process } from "../testing/processes.ts";
import { type Migration, startMigration } from "./testing/migration.ts";

let migration: Migration;
beforeAll(async () => {
  migration = await startMigration(startMysql, true);
}, 180_000);
afterAll(() => migration[Symbol.asyncDispose]());

async function crash(each: Process): Promise<void> {
  await each.kill("SIGKILL");
  each.restart();
}

/** Returns the number of commits before the server became read-only. */
async function writeUntilRefused(server: DatabaseServer): Promise<number> {
  await server.sql("CREATE USER app IDENTIFIED BY 'app'; GRANT ALL ON shop.* TO app");
  await using session = await openSql({ host: server.host, port: server.port, user: "app", password: "app" });
  for (let commits = 0; ; commits++) {
    try {
      await session.query("BEGIN; UPDATE shop.item SET stock = stock + 1; INSERT INTO shop.log VALUES (9, UUID()); COMMIT");
    } catch (error) {
      expect(String(error)).toContain("read-only");
      return commits;
    }
  }
}

test("validation continues after its worker is killed, and tells a decimal from a double inside JSON", async () => {
  const { source, target, workers, shows, repair, untilEqual } = migration;
  await target.sql("CREATE TRIGGER store.harm BEFORE UPDATE ON store.item FOR EACH ROW SET NEW.doc = JSON_SET(NEW.doc, '$.p', 1.5e0)");
  await Promise.all(workers.map(crash));
  await source.sql("XA START 'x'; UPDATE shop.item SET stock = 1; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'");
  await shows("validation status t", "new/ignored/resolved: 1/0/0");
  await target.sql("DROP TRIGGER store.harm");
  // The worker's own comparison may have found the row too, and only a repair of all rows clears its finding.
  expect(await repair(" --all-rows")).toContain("Wrote 1 rows");
  await untilEqual();
});

test("a cutover under load continues after dmctl and the master are killed in the hook", async () => {
  const { source, target, master, dmctl, shows } = migration;
  const writing = writeUntilRefused(source);
  const args = ["--master-addr", master.address, "cutover", "t", "--hook", "kill -9 $PPID"];
  const killed = await nodeWorld().processes.run(resolve(import.meta.dirname, "../../../../bin/dmctl"), args);
  expect(killed.signal, killed.stdout + killed.stderr).toBe("SIGKILL");
  await crash(master);
  await shows("cutover t --status", "phase hook");
  expect(await dmctl("cutover t")).toContain("is waiting for its hook");
  expect(await dmctl("cutover t", "true")).toContain("Verdict: equal");
  expect(await target.sql("SELECT COUNT(*) n FROM store.log WHERE n = 9")).toEqual([{ n: String(await writing) }]);
});

test("the way back outlasts a master that is killed once writes have stopped", async () => {
  const { source, target, master, dmctl, readOnly, untilEqual } = migration;
  await target.sql("INSERT INTO store.log VALUES (2, 'new')");
  let crashed: Promise<void> | undefined;
  const output = await dmctl("cutover t --back", "true", (text) => {
    if (text.includes("is read-only")) crashed ??= crash(master);
  });
  await crashed;
  expect(output).toContain("Verdict: equal");
  expect(await readOnly()).toEqual([false, true]);
  await source.sql("INSERT INTO shop.log VALUES (3, 'old')");
  await untilEqual();
});

test("a dry run names all that a limited account lacks for the way back, and those privileges suffice", async () => {
  await using limited = await startMigration();
  const { source, target, dmctl, readSourceAs, untilEqual } = limited;
  const grant = (what: string) => source.sql(`SET sql_log_bin = 0; GRANT ${what} TO reader; SET sql_log_bin = 1`);
  await source.sql("CREATE USER reader");
  await grant("SELECT, REPLICATION SLAVE, BINLOG MONITOR ON *.*");
  expect(await readSourceAs("reader")).toMatchObject({ result: true });
  const refused = await dmctl("cutover t --dry-run --wait-read-only");
  expect(refused).toContain("(blocking, 26177:shop): the new side may lack triggers, events of `shop`.*");
  expect(refused).toMatch(
    /43106.*INSERT, UPDATE and DELETE on `shop`.*READ_ONLY ADMIN on \*\.\* and CREATE, DELETE, DROP, INSERT, UPDATE on `dm_meta`/,
  );
  for (const what of [
    "INSERT, UPDATE, DELETE, TRIGGER, EVENT ON shop.*",
    "READ_ONLY ADMIN ON *.*",
    "CREATE, DELETE, DROP, INSERT, UPDATE ON dm_meta.*",
  ])
    await grant(what);
  expect(await dmctl("cutover t", "true")).toMatch(/a schema change would pause the way back.*Verdict: equal/s);
  await target.sql("INSERT INTO store.log VALUES (2, 'new'); UPDATE store.item SET stock = 5; DELETE FROM store.tag");
  await untilEqual();
});
