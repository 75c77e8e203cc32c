/** The collation of the session that defines an expression decides how it compares from then on. */
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { catchUp, prepare, warningsOf } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

const inSession = (collation: string, sql: string) => `SET collation_connection = ${collation}; ${sql}; SET NAMES utf8mb4`;
const table = "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9), KEY k (s)) CHARSET utf8mb4; INSERT t VALUES (1, 'a')";
const key = "UNIQUE u ((CAST(s AS CHAR(9))))";
const differences = async (config: SubtaskConfig) =>
  (await warningsOf(config)).flatMap(({ code, detail }) => (code === 26107 ? detail : []));

/** The filter has an ALTER that also drops an index taken apart. */
function keepingIndexes(config: SubtaskConfig): SubtaskConfig {
  return { ...config, filters: [{ schemaPattern: "d", tablePattern: "", events: ["drop index"], sqlPatterns: [], action: "Ignore" }] };
}

test.each([
  ["utf8mb4_bin", "c INT AS (CAST(s AS CHAR) = 'A') STORED"],
  ["latin1_swedish_ci", "c INT AS (LENGTH('é')) STORED"],
])("a rewritten ALTER runs with %s for %s", async (collation, column) => {
  const logged = inSession(collation, `ALTER TABLE t DROP INDEX k, ADD ${column}`);
  await catchUp(keepingIndexes(await prepare(mariadb, other, { copied: table, logged })));
  expect(await expectEqual(mariadb, other, "d")).toBe(1);
});

test("a rewritten ALTER makes a key that refuses the same rows", async () => {
  const logged = inSession("utf8mb4_unicode_ci", `ALTER TABLE t DROP INDEX k, ADD ${key}`);
  await catchUp(keepingIndexes(await prepare(mysql8, mysql, { copied: table, logged })));
  for (const server of [mysql8, mysql]) await expect(server.sql("INSERT d.t VALUES (2, 'a ')")).rejects.toMatchObject({ errno: 1062 });
});

test.each([
  ["the session", "utf8mb4_unicode_ci", inSession("utf8mb4_unicode_ci", `ALTER TABLE t ADD ${key}`)],
  ["the session, and is not unique", "utf8mb4_bin", inSession("utf8mb4_bin", "ALTER TABLE t ADD KEY u ((CAST(s AS CHAR(9))))")],
  [
    "an earlier form of its column",
    "utf8mb4_bin",
    "ALTER TABLE t MODIFY s CHAR(9) COLLATE utf8mb4_bin; ALTER TABLE t ADD UNIQUE u ((TRIM(s))); ALTER TABLE t MODIFY s CHAR(9)",
  ],
])("a copied key that has the collation of %s is reported until it is made again", async (_, collation, alter) => {
  const config = await prepare(mysql8, mysql, { copied: `${table}; ${alter}`, logged: "DO 0" });
  expect(await differences(config)).toEqual([expect.stringContaining(`compare by ${collation} in the source and by utf8mb4_0900_ai_ci`)]);
  const again = `ALTER TABLE d.t DROP INDEX u; ${inSession(collation, `ALTER TABLE d.t ADD ${key}`)}`;
  await mysql8.sql(again);
  expect(await differences(config)).toEqual([]);
});

test("keys on expressions with the usual collation are not reported", async () => {
  const others = "ADD UNIQUE n ((id + 1)), ADD j JSON, ADD KEY p ((CAST(j AS CHAR(5) ARRAY))), ADD KEY l ((LOWER(s)))";
  const copied = `${table}; ${inSession("utf8mb4_0900_ai_ci", `ALTER TABLE t ADD ${key}, ${others}`)}`;
  expect(await differences(await prepare(mysql8, mysql, { copied, logged: "ALTER TABLE t RENAME INDEX p TO z" }))).toEqual([]);
});

test("a cast that is binary on one side only is reported", async () => {
  const add = "ALTER TABLE d.t ADD c INT AS (CAST(s AS CHAR) = 'A')";
  const config = await prepare(mariadb, other, { copied: `${table}; ${inSession("utf8mb4_bin", add)}`, logged: "DO 0" });
  expect(await differences(config)).toEqual([]);
  await other.sql(`ALTER TABLE d.t DROP c; ${inSession("utf8mb4_general_ci", add)}`);
  expect(await differences(config)).toEqual([expect.stringContaining("charset utf8mb4 binary")]);
});
