/** However a batch merges the changes of a few rows, the target gets those rows, and a counter above every id that they had. */
import { seededRandom } from "@skein/base";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { nextNumberOf } from "../../copy/core/counter-text.ts";
import { catchUp, prepare } from "../testing/history.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let mysql: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb, mysql] = await Promise.all([startMariadb(world).then(own), startMysql(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

const layouts = [
  "PRIMARY KEY (id)",
  "PRIMARY KEY (id), UNIQUE (u)",
  "PRIMARY KEY (u), UNIQUE (id)",
  "PRIMARY KEY (u), KEY (id)",
  "PRIMARY KEY (u, id), KEY (id)",
  "KEY (id)",
];

describe.each([
  ["to MySQL", () => [mariadb, mysql] as const],
  ["to MariaDB", () => [mysql, mariadb] as const],
])("%s", (_name, pair) => {
  test.each(seeds({ fixed: 3, fresh: 0 }))("seed %i", async (seed) => {
    const random = seededRandom(seed);
    const [source, target] = pair();
    const tables = [...layouts, ...layouts].map((keys, at) => ({ name: `t${at}`, keys }));
    const change = (table: string) => {
      const [id, u, other] = [random.between(1, 9), random.below(3), random.below(3)];
      const statement = random.pick([
        `INSERT IGNORE ${table} VALUES (${id}, ${u}, 0)`,
        `REPLACE ${table} VALUES (${id}, ${u}, 1)`,
        `UPDATE IGNORE ${table} SET id = ${id} WHERE u = ${u}`,
        `UPDATE IGNORE ${table} SET u = ${other}, v = v + 1 WHERE u = ${u}`,
        `DELETE FROM ${table} WHERE u = ${u}`,
      ]);
      return `${statement}; INSERT seen SELECT '${table}', id FROM ${table};`;
    };
    const image = () => `SET binlog_row_image = ${random.pick(["FULL", "MINIMAL"])};`;
    const created = tables.map(
      ({ name, keys }) => `CREATE TABLE ${name} (id INT AUTO_INCREMENT, u INT NOT NULL, v INT, ${keys}); INSERT ${name} VALUES (1, 1, 0);`,
    );
    const changed = tables.map(({ name }) => `${image()} BEGIN; ${Array.from({ length: 10 }, () => change(name)).join("")} COMMIT;`);
    const config = await prepare(source, target, {
      copied: `${created.join("")} CREATE TABLE seen (name CHAR(3), id INT)`,
      logged: changed.join(""),
    });
    await catchUp(config);
    await expectEqual(source, target, "d");
    for (const { name, id } of await source.sql("SELECT name, MAX(id) AS id FROM d.seen GROUP BY name")) {
      const create = (await target.sql(`SHOW CREATE TABLE d.${name}`))[0]?.["Create Table"] ?? "";
      expect(nextNumberOf(create), create + changed[Number(name?.slice(1))]).toBeGreaterThan(Number(id));
    }
  });
});
