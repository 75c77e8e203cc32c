/** A MERGE table in the target has the parts that it has in the source, under their routed names. */
import { describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { copyWith, doubtsOf, prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";

const started = useLeanServers("mariadb", "other", "mysql8");

const extracts = { extractTable: null, extractSchema: null, extractSource: null };
const routes = [{ schemaPattern: "d", tablePattern: "part", targetSchema: "there", targetTable: "piece", ...extracts }];
const columns = "(id INT PRIMARY KEY)";
const parts = `CREATE DATABASE e; CREATE TABLE d.part ${columns} ENGINE=MyISAM; CREATE TABLE e.part LIKE d.part`;
const merge = `${columns} ENGINE=MERGE INSERT_METHOD=LAST`;

describe.each([
  ["mariadb", "other"],
  ["mariadb", "mysql8"],
  ["mysql8", "other"],
] as const)("%s to %s", (from, to) => {
  async function cleanPair() {
    const pair = [started[from], started[to]] as const;
    for (const server of pair) await server.sql("DROP DATABASE IF EXISTS e; DROP DATABASE IF EXISTS there");
    return pair;
  }
  const differences = async (config: Parameters<typeof doubtsOf>[0]) =>
    (await doubtsOf(config)).filter(({ code }) => code === 26107).map(({ detail }) => detail);

  describe.each([
    ["d.part", []],
    ["there.piece", routes],
  ])("with the part in %s", (part, rules) => {
    test.each([
      `CREATE TABLE e.m ${merge} UNION=(part)`,
      `CREATE TABLE e.m ${merge} UNION=(e.part, d.part)`,
      `CREATE TABLE e.m ${merge} UNION=(e.part); ALTER TABLE e.m UNION=(part)`,
      `SET SESSION sql_mode = 'ANSI_QUOTES'; CREATE TABLE e.m ${merge} UNION=("part"); SET SESSION sql_mode = DEFAULT`,
    ])("replicates %s", async (statement) => {
      const [source, target] = await cleanPair();
      const config = await prepare(source, target, { copied: "DO 0", logged: `${parts}; ${statement}; INSERT e.m VALUES (2)` });
      expect(await differences({ ...config, routes: rules })).toEqual([]);
      expect([await target.sql(`SELECT id FROM ${part}`), await target.sql("SELECT id FROM e.part")]).toEqual([[{ id: "2" }], []]);
    });

    test("copies it", async () => {
      const [source, target] = await cleanPair();
      const logged = `${parts}; CREATE TABLE m ${merge} UNION=(e.part, part); INSERT m VALUES (2); INSERT e.part VALUES (1)`;
      await prepare(source, target, { copied: "DO 0", logged });
      await target.sql("DROP DATABASE dm_meta");
      await copyWith(testSubtask(source, target, { mode: "full", routes: rules }));
      expect(await target.sql("SELECT id FROM d.m ORDER BY id")).toEqual([{ id: "1" }, { id: "2" }]);
    });
  });

  test("reports other parts in the target", async () => {
    const [source, target] = await cleanPair();
    const config = await prepare(source, target, { copied: `${parts}; CREATE TABLE e.m ${merge} UNION=(d.part)`, logged: "DO 0" });
    await target.sql("ALTER TABLE e.m UNION=(e.part)");
    expect(await differences(config)).toEqual([expect.stringContaining("its UNION has `e`.`part` in the target instead of `d`.`part`")]);
  });
});
