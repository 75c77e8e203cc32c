import { Secret } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks name triggers whose work the binlog may misstate", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-image": "MINIMAL" } });
  await using target = await startMariadb(world);
  await source.sql(`CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE);
    CREATE TRIGGER unchecked BEFORE DELETE ON t FOR EACH ROW SET foreign_key_checks = 0;
    CREATE TRIGGER detach BEFORE UPDATE ON t FOR EACH ROW SET NEW.p = NULL;
    CREATE TRIGGER harmless BEFORE INSERT ON t FOR EACH ROW SET NEW.p = NULL`);
  const { text } = await checkTask(world, [testSubtask(source, target, { mode: "all" })], {});
  expect(text).toContain("`d`.`unchecked` sets foreign_key_checks");
  expect(text).toContain("`d`.`detach` sets during INSERT");
  expect(text).not.toMatch(/harmless|cannot see/);

  await source.sql("CREATE USER reader IDENTIFIED BY 'x'; GRANT SELECT, REPLICATION SLAVE, BINLOG MONITOR, LOCK TABLES ON *.* TO reader");
  const usual = testSubtask(source, target, { mode: "all" });
  const asReader = async () =>
    (await checkTask(world, [{ ...usual, from: { ...usual.from, user: "reader", password: new Secret("x") } }], {})).text;
  expect(await asReader()).toContain("cannot see whether tables such as `d`.`t` have one");
  await source.sql("GRANT TRIGGER ON d.* TO reader");
  expect((await asReader()).match(/cannot see|`detach` sets/g)).toEqual(["`detach` sets"]);
});
