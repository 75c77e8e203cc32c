/** The families may give one name to collations that take other characters for equal. A copy by REPLACE would then lose rows. */
import { parseCreateTable } from "@skein/mysql";
import type { DatabaseServer } from "@skein/servers";
import { expect, test } from "vitest";
import { mariadb, mysql, useLeanServers } from "../sync/testing/lean-servers.ts";
import { hasStricterKey } from "./core/stricter-keys.ts";

useLeanServers("mariadb", "mysql");

const listCollations = async (server: DatabaseServer) =>
  (await server.sql("SELECT COLLATION_NAME name FROM information_schema.COLLATIONS")).map(({ name }) => name ?? "");

/** Changes if other characters are equal. MySQL's GROUP BY sets a space apart from its equals, although its keys do not. */
function classesOf(server: DatabaseServer, collation: string): Promise<unknown> {
  const characters = `d.${collation.replace(/_.*/, "")} WHERE c COLLATE ${collation} <> ' '`;
  return server.sql(
    `SELECT COUNT(*) count, SUM(first) sum FROM (SELECT MIN(n) first FROM ${characters} GROUP BY c COLLATE ${collation}) classes`,
  );
}

/** Every character of one or two bytes, or of Unicode's first plane. */
async function createCharacters(server: DatabaseServer, charset: string): Promise<void> {
  const [bytes, valid] =
    charset === "utf8mb4"
      ? ["CHAR(n USING ucs2)", "n NOT BETWEEN 0xd800 AND 0xdfff"]
      : ["CHAR(n)", charset === "ascii" ? "n < 128" : "TRUE"];
  await server.sql(`SET sql_mode = ''; CREATE TABLE d.${charset} (n INT, c VARCHAR(2) CHARSET ${charset});
    INSERT d.${charset} SELECT n, CONVERT(${bytes} USING ${charset}) FROM d.numbers WHERE ${valid};
    DELETE FROM d.${charset} WHERE c IS NULL OR CHAR_LENGTH(c) <> 1 OR HEX(c) = '3F'`);
}

test("a key counts as stricter wherever the families compare single characters differently", async () => {
  const [own, others] = await Promise.all([listCollations(mariadb), listCollations(mysql)]);
  // The other encodings of Unicode share the rules of utf8mb4, and its languages those of `unicode`.
  const shared = own.filter((name) => others.includes(name) && !/^(?:utf(?!8mb4_(?:general|unicode))|ucs2|binary)|_bin$/.test(name));
  const digits = Array.from({ length: 256 }, (_, digit) => `(${digit})`).join();
  const numbers = `CREATE DATABASE d; CREATE TABLE d.digits (n INT); INSERT d.digits VALUES ${digits};
    CREATE TABLE d.numbers SELECT high.n * 256 + low.n n FROM d.digits high, d.digits low`;
  await Promise.all([mariadb, mysql].map((server) => server.sql(numbers)));
  const unnoticed: string[] = [];
  for (const [charset, collations] of Map.groupBy(shared, (name) => name.replace(/_.*/, ""))) {
    await Promise.all([mariadb, mysql].map((server) => createCharacters(server, charset)));
    for (const collation of collations) {
      const [one, other] = await Promise.all([mariadb, mysql].map((server) => classesOf(server, collation)));
      const table = parseCreateTable(`CREATE TABLE t (c VARCHAR(9) COLLATE ${collation} PRIMARY KEY)`, { flavor: "mysql", schema: "d" });
      const isKnown = hasStricterKey(table, table, { source: "mariadb", target: "mysql" });
      if (JSON.stringify(one) !== JSON.stringify(other) && !isKnown) unnoticed.push(`${collation} ${JSON.stringify([one, other])}`);
    }
  }
  expect(shared.length).toBeGreaterThan(40);
  expect(unnoticed).toEqual([]);
});
