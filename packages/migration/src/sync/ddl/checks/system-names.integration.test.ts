import { expect, test } from "vitest";
import { prepare, warningsOf } from "../../testing/history.ts";
import { useLeanServers } from "../../testing/lean-servers.ts";

const servers = useLeanServers("mariadb", "other");

test("a new table in a database that is only named like a system database is reported as left out", async () => {
  const logged = `CREATE DATABASE MYSQL; CREATE TABLE MYSQL.users (id INT); CREATE TABLE MYSQL.roles (id INT);
    CREATE TABLE mysql.notes (id INT); CREATE DATABASE Sys; DROP TABLE IF EXISTS Sys.gone`;
  const warnings = await warningsOf(await prepare(servers.mariadb, servers.other, { copied: "DO 0", logged }));
  expect(warnings).toMatchObject([{ code: 26168, detail: "`MYSQL` has the name of a system database, so it is not migrated" }]);
});
