import { Secret } from "@skein/base";
import { startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { doubtsOf, prepare } from "../testing/history.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

test("a key that the target generates for a new table is not taken for the source's", async () => {
  await using source = await startMysql(world);
  await using target = await startMysql(world);
  const config = await prepare(source, target, {
    copied: "",
    logged: "CREATE TABLE t (v INT); INSERT t VALUES (1), (2); ALTER TABLE t ADD w INT; RENAME TABLE t TO u; UPDATE u SET w = v",
  });
  await target.sql(`CREATE USER limited IDENTIFIED BY 'secret'; GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, ALTER ON *.* TO limited;
    SET GLOBAL sql_generate_invisible_primary_key = ON`);
  const warnings = await doubtsOf({ ...config, to: { ...config.to, user: "limited", password: new Secret("secret") } });
  expect(warnings).toMatchObject([{ code: 26107, detail: expect.stringContaining("my_row_id") }]);
  expect(await expectEqual(source, target, "d")).toBe(2);
});
