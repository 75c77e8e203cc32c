import { expect, test } from "vitest";
import { doubtsOf, prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";

const servers = useLeanServers("mariadb", "other");
const partitioned = "PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN MAXVALUE)";

test.each([
  ["CREATE TABLE fresh LIKE t; RENAME TABLE t TO old, fresh TO t", ["old"]],
  ["CREATE TABLE u LIKE t; RENAME TABLE t TO swap, u TO t, swap TO u", ["u"]],
  ["ALTER TABLE t RENAME old", ["old"]],
  [`CREATE TABLE years (id INT, v INT) ${partitioned}; ALTER TABLE years EXCHANGE PARTITION p WITH TABLE t`, ["years"]],
  ["RENAME TABLE t TO away, away TO t", []],
  ["CREATE TABLE u LIKE t; RENAME TABLE u TO w", []],
])("after %s, rows in doubt have a warning in %j", async (move, names) => {
  const table = "CREATE TABLE t (id INT, v INT); INSERT t VALUES (1, 1)";
  const warnings = await doubtsOf(
    await prepare(servers.mariadb, servers.other, { prepared: table, duplicates: "replace", copied: table, logged: move }),
  );
  expect(warnings.map(({ detail }) => detail).filter((detail) => detail.includes("they come from"))).toEqual(
    names.map((name) => `rows of \`d\`.\`${name}\` may differ in the target: they come from \`d\`.\`t\`, which had warning 26113`),
  );
});
