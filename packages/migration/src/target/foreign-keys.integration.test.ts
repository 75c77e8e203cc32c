import { Secret } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { catchUp, prepare } from "../sync/testing/history.ts";
import { expectEqual, world } from "../sync/testing/running-unit.ts";

test("an account with rights on single tables of MariaDB repeats their cascades", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, {
    copied: `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2), (3);
      CREATE TABLE cä (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE) SELECT id p FROM p`,
    logged: "DELETE FROM p WHERE id = 1; UPDATE p SET id = 20 WHERE id = 2",
  });
  const rights = ["ALL ON d.p", "ALL ON d.cä", "ALL ON dm_meta.*", "ALL ON skein_mark.*"];
  await target.sql(`CREATE USER few IDENTIFIED BY 'x'; ${rights.map((each) => `GRANT ${each} TO few;`).join("")}`);
  await catchUp({ ...config, to: { ...config.to, user: "few", password: new Secret("x") } });
  expect(await expectEqual(source, target, "d")).toBe(4);
});
