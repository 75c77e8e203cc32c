/** A statement is logged in the charset of its client, and must be read as the server has read it. */
import { decodeText, openConnection } from "@skein/mysql";
import { expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { catchUp, prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { world } from "../testing/running-unit.ts";

const servers = useLeanServers("mariadb", "other", "mysql8");

test.each(["other", "mysql8"] as const)("a table with an umlaut is changed from a Windows console, to %s", async (name) => {
  const [source, target] = [servers.mariadb, servers[name]];
  const config = await prepare(source, target, { copied: "CREATE TABLE aufträge (id INT PRIMARY KEY, v INT)", logged: "DO 0" });
  await using session = await openConnection(world, endpointOf(config.from), { mode: "bytes" });
  await session.executeAll(["SET NAMES cp850", "ALTER TABLE d.auftr\u0084ge MODIFY v INT FIRST"]);
  await source.sql("INSERT d.aufträge (id, v) VALUES (3, 30)");
  await catchUp(config);
  expect(await target.sql("SELECT id, v FROM d.aufträge")).toEqual([{ id: "3", v: "30" }]);
});

test("a name that is logged with the wrong charset stops the task", async () => {
  const config = await prepare(servers.mariadb, servers.other, { copied: "CREATE TABLE aufträge SELECT 1 id", logged: "DO 0" });
  await using session = await openConnection(world, endpointOf(config.from), { mode: "bytes" });
  await session.executeAll(["SET NAMES latin1", "PREPARE s FROM 'TRUNCATE d.auftr\u00e4ge'", "SET NAMES utf8mb4", "EXECUTE s"]);
  await expect(catchUp(config)).rejects.toThrow(/36061.*cannot be read in the charset/);
});

test.each(["mariadb", "mysql8"] as const)("characters of up to two bytes are decoded as %s converts them", async (name) => {
  const server = servers[name];
  const bytes = Array.from({ length: 256 }, (_, byte) => `(CHAR(${byte}))`);
  await server.sql(`CREATE DATABASE codes; USE codes; CREATE TABLE one (b VARBINARY(2)); INSERT one VALUES ${bytes.join()};
    CREATE TABLE two SELECT CONCAT(x.b, y.b) b FROM one x, one y WHERE x.b >= 0x81 AND y.b >= 0x40 UNION SELECT b FROM one`);
  const wrong: string[] = [];
  for (const { Charset: charset = null, Maxlen: length } of await server.sql("SHOW CHARSET")) {
    // swe7 has letters in the places of SQL's punctuation.
    if (/^(?:utf|ucs|binary|swe7)/.test(String(charset))) continue;
    const converted = `HEX(CONVERT(CONVERT(b USING ${charset}) USING utf8mb4))`;
    for (const { code, text } of await server.sql(`SELECT HEX(b) code, ${converted} text FROM codes.two WHERE LENGTH(b) <= ${length}`)) {
      const meant = Buffer.from(text ?? "", "hex").toString();
      const isAssigned = /^[^?\ufffd\p{Private_Use}]$/u.test(meant);
      if (isAssigned && decodeText(Buffer.from(code ?? "", "hex"), charset) !== meant) wrong.push(`${charset} ${code}`);
    }
  }
  // As a backslash, it would escape what follows it in a statement.
  expect(wrong.sort()).toEqual(["sjis 815F", "ujis A1C0"]);
});
