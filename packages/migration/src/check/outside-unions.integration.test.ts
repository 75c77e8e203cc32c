import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks name a MERGE table that is left out while its part is migrated", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const union = (name: string, parts: string) => `CREATE TABLE ${name} (a INT) ENGINE=MERGE UNION=(${parts});`;
  await source.sql(`CREATE DATABASE d; CREATE DATABASE o; CREATE TABLE d.t (a INT) ENGINE=MyISAM; CREATE TABLE o.t LIKE d.t;
    ${union("d.inside", "d.t")} ${union("o.mixed", "o.t, d.t")} ${union("o.apart", "o.t")} ${union("o.hollow", "")}`);
  const blockAllowList = { doDbs: ["d"], ignoreDbs: [], doTables: [], ignoreTables: [] };
  const { text } = await checkTask(world, [testSubtask(source, target, { mode: "all", blockAllowList })], {});
  expect(text.match(/MERGE table `.*? part `d`.`t`/g)).toEqual([
    "MERGE table `o`.`mixed` is not migrated, so changes through it do not reach its part `d`.`t`",
  ]);
});
