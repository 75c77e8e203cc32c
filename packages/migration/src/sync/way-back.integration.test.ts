/** Replication from the new server to the old one after a cutover. */
import { expect, test } from "vitest";
import { subtaskFromToml, subtaskToToml } from "../config/stored.ts";
import { catchUp, copyWith, doubtsOf, prepare } from "./testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "./testing/lean-servers.ts";

useLeanServers("mariadb", "other", "mysql");

test("a table that is versioned only in the target takes MySQL's ALTER, as on the way back", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY)";
  await catchUp(await prepare(mysql, other, { prepared: `${copied} WITH SYSTEM VERSIONING`, copied, logged: "ALTER TABLE t ADD w INT" }));
  expect(await other.sql("SHOW COLUMNS FROM d.t LIKE 'w'")).toHaveLength(1);
});

test("a task for a whole server leaves out the checkpoints of its own way back", async () => {
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await mariadb.sql(
    "CREATE DATABASE dm_meta; CREATE TABLE dm_meta.`task-back_fence` (id INT); INSERT dm_meta.`task-back_fence` VALUES (1)",
  );
  const whole = { ...usual, blockAllowList: { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [] } };
  await catchUp(whole);
  expect(await other.sql("SHOW TABLES FROM dm_meta LIKE '%back%'")).toEqual([]);
  await other.sql("DROP DATABASE dm_meta; DROP DATABASE skein_mark; DROP DATABASE d");
  await copyWith({ ...whole, mode: "full", meta: null });
  expect(await other.sql("SHOW TABLES FROM dm_meta LIKE '%back%'")).toEqual([]);
});

test("on a way back, a new table gets the collation that MySQL had replaced, and can reference the old tables", async () => {
  const copied = "CREATE TABLE parent (code VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4";
  const logged = `CREATE TABLE child (code VARCHAR(9), note TEXT COLLATE utf8mb4_0900_as_cs, FOREIGN KEY (code) REFERENCES parent (code));
    INSERT parent VALUES ('a'); INSERT child VALUES ('A', 'n')`;
  const prepared = `ALTER DATABASE d COLLATE utf8mb4_uca1400_ai_ci; ${copied} COLLATE utf8mb4_uca1400_ai_ci`;
  const usual = await prepare(mysql, other, { prepared, copied, logged });
  const wayBack = subtaskFromToml(subtaskToToml({ ...usual, formerCollations: ["utf8mb4_uca1400_ai_ci"] }), null);
  expect(await doubtsOf(wayBack)).toMatchObject([{ code: 26144, detail: expect.stringContaining("utf8mb4_0900_as_cs gets") }]);
  expect(await other.sql("SELECT COLLATION(child.code) AS code, COLLATION(note) AS note FROM d.parent JOIN d.child USING (code)")).toEqual([
    { code: "utf8mb4_uca1400_ai_ci", note: "utf8mb4_uca1400_nopad_as_cs" },
  ]);
});
