/** Statements of the source that would take the values of a column that only the target has. */
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../../../config/subtask-config.ts";
import { catchUp, doubtsOf, prepare } from "../../testing/history.ts";
import { mariadb, other, useLeanServers } from "../../testing/lean-servers.ts";

const servers = useLeanServers("mariadb", "other", "mysql");

/** The task knows the source's table, and the user has added a column in the target. */
async function withNote(logged: string, target = other, shardMode: SubtaskConfig["shardMode"] = "") {
  const usual = await prepare(mariadb, target, {
    copied: "",
    logged: "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(9)) CHARSET utf8mb4 COLLATE utf8mb4_bin; INSERT t VALUES (1, 'a')",
  });
  const config = { ...usual, shardMode };
  await catchUp(config);
  await target.sql("ALTER TABLE d.t ADD note VARCHAR(9); UPDATE d.t SET note = '中'");
  await mariadb.sql(`USE d; ${logged}`);
  return config;
}

const rebuilt = "CREATE TABLE n (id INT PRIMARY KEY, v VARCHAR(9)); INSERT n SELECT * FROM t";

test.each([
  [`${rebuilt}; RENAME TABLE t TO o, n TO t; DROP TABLE o`, true],
  [`${rebuilt}; RENAME TABLE t TO o; ALTER TABLE n RENAME t`, true],
  [`${rebuilt}; DROP TABLE t; RENAME TABLE n TO t`, true],
  [`${rebuilt}; RENAME TABLE t TO o, n TO t, o TO n`, true],
  ["CREATE TABLE n LIKE t; INSERT n SELECT * FROM t; RENAME TABLE t TO o, n TO t; DROP TABLE o", true],
  ["CREATE TABLE n LIKE t; RENAME TABLE t TO o, n TO t", false],
  ["RENAME TABLE t TO o; RENAME TABLE o TO p; RENAME TABLE p TO t", false],
  ["RENAME TABLE t TO o, o TO t", false],
  [`${rebuilt}; DROP TABLE t; CREATE TABLE t LIKE n; RENAME TABLE t TO o, n TO t`, false],
])("%s is reported as a loss of the column: %s", async (logged, isLost) => {
  const warnings = (await doubtsOf(await withNote(logged))).filter(({ code }) => code === 36210).map(({ detail }) => detail);
  expect(warnings).toEqual(isLost ? ["`d`.`t` was replaced by `d`.`n`, which lacks the values of the target's own `note`"] : []);
});

const remade = "RENAME TABLE t TO o; CREATE TABLE t LIKE o";

test.each([
  ["", `${remade}; INSERT t SELECT * FROM o; DROP TABLE o`, ["a new table"]],
  ["", `${remade}; DROP TABLE o`, []],
  ["pessimistic", `${remade}; INSERT t SELECT * FROM o; DROP TABLE o`, ["a new table"]],
  ["pessimistic", `${rebuilt}; RENAME TABLE t TO o, n TO t; DROP TABLE o`, ["`d`.`n`"]],
  ["optimistic", `${rebuilt}; RENAME TABLE t TO o, n TO t; DROP TABLE o`, ["`d`.`n`"]],
] as const)("with shard-mode '%s', %s is reported as a replacement by %j", async (shardMode, logged, others) => {
  const warnings = (await doubtsOf(await withNote(logged, other, shardMode))).filter(({ code }) => code === 36210);
  expect(warnings.map(({ detail }) => /replaced by (.*), which/.exec(detail)?.[1])).toEqual(others);
});

test.each([
  ["RENAME TABLE t TO o", "CREATE TABLE t LIKE o; INSERT t SELECT * FROM o; DROP TABLE o"],
  [remade, "INSERT t SELECT * FROM o; DROP TABLE o"],
  [`${rebuilt}; DROP TABLE t`, "RENAME TABLE n TO t"],
])("a rebuild is reported also if the task restarts between %s and %s", async (first, second) => {
  const config = await withNote(first);
  await catchUp(config);
  await mariadb.sql(`USE d; ${second}`);
  expect((await doubtsOf(config)).map(({ code }) => code)).toContain(36210);
});

test.each(["t", ""])("a rebuild without a column that a filter for table '%s' is to keep is reported", async (tablePattern) => {
  const logged = `CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 7);
    CREATE TABLE n LIKE t; ALTER TABLE n DROP v; INSERT n SELECT id FROM t; RENAME TABLE t TO o, n TO t; DROP TABLE o`;
  const filters = [{ schemaPattern: "d", tablePattern, events: ["drop column"], sqlPatterns: [], action: "Ignore" as const }];
  const warnings = await doubtsOf({ ...(await prepare(mariadb, other, { copied: "", logged })), filters });
  expect(warnings).toContainEqual(expect.objectContaining({ code: 36210, detail: expect.stringMatching(/^`d`.`t` .* `v`$/) }));
});

test.each([
  ["CREATE TABLE n (id INT PRIMARY KEY); INSERT n SELECT id FROM t; RENAME TABLE t TO o, n TO t; DROP TABLE o", "t"],
  ["RENAME TABLE t TO o; CREATE TABLE t (id INT PRIMARY KEY); INSERT t SELECT id FROM o; DROP TABLE o", "o"],
])("a filter that is to stop at the table's DROP COLUMN also stops %s", async (rebuild, holder) => {
  const logged = `CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 7); ${rebuild}`;
  const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["drop column"], sqlPatterns: [], action: "Error" as const }];
  const config = await prepare(mariadb, other, { copied: "", logged });
  // A second try must not get through.
  for (let tries = 0; tries < 2; tries++) await expect(catchUp({ ...config, filters })).rejects.toThrow(/36015.*drop column/);
  expect(await other.sql(`SELECT v FROM d.${holder}`)).toEqual([{ v: "7" }]);
  await catchUp(config);
  expect(await other.sql("SELECT * FROM d.t")).toEqual([{ id: "1" }]);
});

test("a lenient conversion that would garble it stops the task", async () => {
  const config = await withNote("SET sql_mode = ''; ALTER TABLE t CONVERT TO CHARSET latin1");
  await expect(catchUp(config)).rejects.toThrow(/10006.*note/);
  expect(await other.sql("SELECT note FROM d.t")).toEqual([{ note: "中" }]);
});

const tool = (change: string) =>
  `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER /* gh-ost */ TABLE _t_gho ${change};
  INSERT _t_gho SELECT * FROM t; RENAME /* gh-ost */ TABLE t TO _t_del, _t_gho TO t`;

test.for(
  (["other", "mysql"] as const).flatMap((target) =>
    [
      ["ALTER TABLE t DROP COLUMN IF EXISTS note", "id,v,note"],
      ["ALTER TABLE t DROP IF EXISTS NOTE, DROP IF EXISTS v", "id,note"],
      ["ALTER TABLE t MODIFY IF EXISTS note INT", "id,v,note"],
      ["ALTER TABLE t CHANGE IF EXISTS note n INT, ADD w INT FIRST", "w,id,v,note"],
      ["ALTER TABLE t RENAME COLUMN IF EXISTS note TO n", "id,v,note"],
      [tool("DROP IF EXISTS note"), "id,v,note"],
    ].map(([logged = "", columns]) => ({ target, logged, columns })),
  ),
)("the clauses that found nothing in the source leave it alone in $target: $logged", async ({ target, logged, columns }) => {
  await catchUp(await withNote(`${logged}; UPDATE t SET id = 2`, servers[target]));
  const [row = {}] = await servers[target].sql("SELECT * FROM d.t");
  expect([Object.keys(row).join(), row["id"], row["note"]]).toEqual([columns, "2", "中"]);
});
