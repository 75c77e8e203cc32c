/** Full-text indexes of the target, which no comparison of rows reads. */
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, copyWith, doubtsOf, dumpAndLoad, prepare } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { never, start, synced } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

const searched =
  "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)); INSERT t VALUES (1, 'apple'), (2, 'apple'), (3, 'apple')";
const found = async (word: string) => (await mysql.sql(`SELECT id FROM d.t WHERE MATCH (body) AGAINST ('${word}' IN BOOLEAN MODE)`)).length;

test.each([false, true])("a full-text index of MySQL 9 follows every update of a batch, with safe mode %s", async (safeMode) => {
  const usual = await prepare(mariadb, mysql, { copied: searched, logged: "UPDATE t SET body = 'cherry'" });
  await catchUp({ ...usual, syncer: { ...usual.syncer, safeMode } });
  expect([await found("apple"), await found("cherry")]).toEqual([0, 3]);
});

test.each([
  ["a partial image", "SET binlog_row_image = MINIMAL; UPDATE t SET body = 'cherry' WHERE id = 3; UPDATE t SET id = 0 WHERE id = 3", ""],
  [
    "a parent",
    "INSERT t VALUES (4, 'cherry'); UPDATE t SET id = 0 WHERE id = 4",
    "CREATE TABLE c (t INT, FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE)",
  ],
  [
    "a cascade",
    "UPDATE t SET body = 'cherry' WHERE id = 3; UPDATE p SET id = 0 WHERE id = 3",
    "CREATE TABLE p (PRIMARY KEY (id)) SELECT id FROM t; ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p (id) ON UPDATE CASCADE",
  ],
])("it has the new text of a row whose key changes next, in %s", async (_name, logged, more) => {
  for (const target of [mysql, mysql8, other]) {
    const usual = await prepare(mariadb, target, { copied: `${searched}; ${more || "DO 0"}`, logged: `BEGIN; ${logged}; COMMIT` });
    await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
    expect(await target.sql("SELECT id FROM d.t WHERE MATCH (body) AGAINST ('cherry' IN BOOLEAN MODE)")).toHaveLength(1);
  }
});

test("it has them too if it is added in the target while the task runs", async () => {
  const copied = searched.replace(", FULLTEXT (body)", "");
  const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    // Plans are made for the first change after a schema change.
    await mariadb.sql("UPDATE d.t SET body = 'melon'");
    await expect.poll(() => mysql.sql("SELECT id FROM d.t WHERE body = 'melon'"), { timeout: 30_000 }).toHaveLength(3);
    await mysql.sql("ALTER TABLE d.t ADD FULLTEXT (body)");
    await mariadb.sql("UPDATE d.t SET body = 'cherry'");
    await expect.poll(() => found("cherry"), { timeout: 30_000 }).toBe(3);
  } finally {
    await running.kill();
  }
});

test("it also has all rows of a copy or a load that meets an existing one", async () => {
  const prepared = "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)); INSERT t VALUES (3, 'old')";
  await prepare(mariadb, mysql, { prepared, duplicates: "replace", copied: searched, logged: "DO 0" });
  expect(await found("apple")).toBe(3);
  await dumpAndLoad(mariadb, mysql, searched, prepared, undefined, "replace");
  expect(await found("apple")).toBe(3);
});

test("and those of merged tables whose last one is dropped before it is read", async () => {
  const prepared = `${searched}; DELETE FROM t WHERE id < 3`;
  await prepare(mariadb, mysql, { prepared, copied: "DO 0", logged: `${searched}; CREATE TABLE t2 LIKE t` });
  await mysql.sql("DROP DATABASE dm_meta");
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d", tablePattern: "t*", targetSchema: "d", targetTable: "t", ...extracts }];
  const finished = () => mysql.sql("SELECT 1 FROM dm_meta.task_copy_table WHERE cp_table = 't' AND state = 'finished'");
  let begun = 0;
  const at = async (point: string) => {
    if (point !== "copy:begin" || ++begun !== 2) return;
    await expect.poll(finished, { timeout: 30_000 }).toHaveLength(1);
    await mariadb.sql("DROP TABLE d.t2");
  };
  const usual = testSubtask(mariadb, mysql, { mode: "all" });
  const config = { ...usual, routes, loader: { ...usual.loader, onDuplicateLogical: "ignore" as const } };
  await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
  await copy.run(never);
  expect([begun, await found("apple")]).toEqual([2, 3]);
});

test.each(["MariaDB", "MySQL"])(
  "a row stays in a full-text index of %s although a short-lived one has borrowed its unique value",
  async (family) => {
    const target = family === "MySQL" ? mysql8 : other;
    const copied = `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, slug CHAR(9) UNIQUE, body TEXT, FULLTEXT (body));
    INSERT t VALUES (1, 'home', 'apple')`;
    const logged = `BEGIN; UPDATE t SET slug = 'old'; INSERT t VALUES (2, 'home', 'draft'); DELETE FROM t WHERE id = 2;
    UPDATE t SET slug = 'home'; COMMIT`;
    const usual = await prepare(mariadb, target, { copied, logged });
    await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
    await target.sql("INSERT d.t VALUES (NULL, 'next', 'apple')");
    expect(await target.sql("SELECT id FROM d.t WHERE MATCH (body) AGAINST ('apple' IN BOOLEAN MODE) ORDER BY id")).toEqual([
      { id: "1" },
      { id: "3" },
    ]);
  },
);

test("a full-text index that MySQL 8.0 leaves out of date in a cascade is reported, and the remedy renews it", async () => {
  const copied = `CREATE TABLE topic (id INT PRIMARY KEY, title TEXT, FULLTEXT (title));
    CREATE TABLE post (id INT PRIMARY KEY, topic INT, body TEXT, FULLTEXT (body), FOREIGN KEY (topic) REFERENCES topic (id) ON DELETE CASCADE);
    INSERT topic VALUES (1, 'a'), (2, 'b'); INSERT post VALUES (1, 1, 'apple'), (2, 2, 'apple')`;
  const warnings = await doubtsOf(await prepare(mariadb, mysql8, { copied, logged: "DELETE FROM topic WHERE id = 1" }));
  expect(warnings).toMatchObject([{ code: 26153, detail: expect.stringContaining("`d`.`post`") }]);
  const found = () => mysql8.sql("SELECT COUNT(*) AS n FROM d.post WHERE MATCH (body) AGAINST ('apple')");
  expect(await found()).toEqual([{ n: "2" }]);
  await mysql8.sql("ALTER TABLE d.post FORCE");
  expect(await found()).toEqual([{ n: "1" }]);
});

test("a table that numbers its documents itself is copied in chunks of any order", async () => {
  for (const target of [other, mysql]) {
    const copied = `CREATE TABLE t (id INT PRIMARY KEY, FTS_DOC_ID BIGINT UNSIGNED NOT NULL, body TEXT, head TEXT, UNIQUE FTS_DOC_ID_INDEX (FTS_DOC_ID),
      FULLTEXT (body), FULLTEXT (head)); INSERT t SELECT 1000 - seq, seq, 'apple', 'pear' FROM seq_1_to_900`;
    const usual = await prepare(mariadb, target, { copied: "DO 0", logged: copied });
    await copyWith({ ...usual, name: "chunked", mode: "full", meta: null, dumper: { ...usual.dumper, rows: 100 } });
    expect(await target.sql("SELECT id FROM d.t WHERE MATCH (body) AGAINST ('apple' IN BOOLEAN MODE)")).toHaveLength(900);
  }
});
