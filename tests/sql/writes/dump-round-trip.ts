/** A database travels from MariaDB to tidb-server and back through a dump tool, and must arrive unchanged. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { makePrivateFolder, type SqlEndpoint, sql, startMariadb } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";
import { expect } from "vitest";

const world = nodeWorld();

/** Copies the database `shop`, with `path` for its files. */
export type DumpTool = (from: SqlEndpoint, to: SqlEndpoint, path: string) => Promise<void>;

const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)).toString("hex");

const view = "CREATE VIEW totals AS SELECT product, SUM(`order`) total FROM line GROUP BY product";

const shop = `
  CREATE DATABASE shop COLLATE utf8mb4_general_ci; USE shop; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
  CREATE TABLE product (
    id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(40) NOT NULL DEFAULT 'it''s' UNIQUE COMMENT 'größe', old TEXT CHARSET latin1,
    picture BLOB, flags BIT(9), price DECIMAL(30,10) CHECK (price <> 0), weight DOUBLE, big BIGINT UNSIGNED, size ENUM('s','ä'),
    tags SET('a','b'), born DATE, took TIME(2), made YEAR, seen TIMESTAMP(3) NULL DEFAULT NOW(3) ON UPDATE NOW(3),
    token CHAR(36) DEFAULT UUID(), details JSON, note TEXT DEFAULT '', posted DATETIME NOT NULL DEFAULT 0, KEY (note(191)));
  CREATE TABLE line (product INT, \`order\` INT, FOREIGN KEY (product) REFERENCES product (id) ON DELETE CASCADE);
  ${view};
  INSERT INTO product VALUES (0, '🦢\\n\\\\"'';', 'café €', 0x${everyByte}, 300, -12345678901234567890.0123456789, 1e-300,
    18446744073709551615, 'ä', 'a,b', '0000-00-00', '-838:59:58.99', 2155, '2024-02-29 12:00:00.123', DEFAULT, '[1]', '', 0);
  INSERT INTO product () VALUES ();
  INSERT INTO line SELECT seq % 2, seq DIV 3 FROM seq_1_to_3000`;

const contentOf = (server: SqlEndpoint) =>
  Promise.all(["product", "line", "totals"].map((table) => sql(server, `SELECT * FROM shop.${table} ORDER BY 1, 2`)));

export async function expectRoundTrip(copy: DumpTool, { dumpsOurViews = true } = {}): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await makePrivateFolder(world, "dump"), (path) => world.disk.remove(path, { recursive: true }));
  await using mariadb = await startMariadb(world, { settings: { "default-time-zone": "+00:00" } });
  const startOurs = async () => {
    const server = { host: "127.0.0.1", port: await cleanup.use(await openDatabase()).listen(), user: "root", password: "secret" };
    await sql(
      { ...server, password: "" },
      `SET PASSWORD = 'secret'; CREATE USER IF NOT EXISTS ${mariadb.user}; GRANT ALL ON *.* TO ${mariadb.user}`,
    );
    return server;
  };
  const ours = await startOurs();
  await mariadb.sql(shop);
  const original = await contentOf(mariadb);
  expect(original.map((rows) => rows.length)).toEqual([2, 3000, 2]);

  await copy(mariadb, ours, join(folder, "there"));
  expect(await contentOf(ours)).toEqual(original);
  await sql(ours, "ADMIN CHECK TABLE shop.product, shop.line");

  const restored = await startOurs();
  await copy(ours, restored, join(folder, "restore"));
  if (!dumpsOurViews) await sql(restored, view, { database: "shop" });
  expect(await contentOf(restored)).toEqual(original);

  // As with MySQL 8, a dumped view names a collation that MariaDB 10 lacks. MariaDB keeps its own view instead.
  await sql(ours, "DROP VIEW shop.totals");
  await mariadb.sql("DROP TABLE shop.line, shop.product");
  await copy(ours, mariadb, join(folder, "back"));
  expect(await contentOf(mariadb)).toEqual(original);
}

export async function runTool(program: string, { host, port, user, password }: SqlEndpoint, args: readonly string[]): Promise<void> {
  const { code, stderr } = await world.processes.run(program, [
    `--host=${host}`,
    `--port=${port}`,
    `--user=${user}`,
    `--password=${password}`,
    ...args,
  ]);
  expect(stderr).not.toMatch(/error|critical/i);
  expect(code, stderr).toBe(0);
}
