import { expect, test } from "vitest";
import { checkTask } from "../../../check/check-task.ts";
import { testSubtask } from "../../../testing/subtask.ts";
import { catchUp, copyWith, prepare } from "../../testing/history.ts";
import { mysql, other, mariadb as source, useLeanServers } from "../../testing/lean-servers.ts";
import { expectEqual, world } from "../../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql");

test("a view in the place of a new table stops the task until it is dropped", async () => {
  const view = "CREATE VIEW v AS SELECT 1 id";
  for (const target of [other, mysql]) {
    const config = await prepare(source, target, {
      prepared: view,
      copied: view,
      logged: "CREATE TABLE IF NOT EXISTS v (a INT); DROP VIEW v; CREATE TABLE v (id INT PRIMARY KEY); INSERT v VALUES (2)",
    });
    await expect(catchUp(config)).rejects.toMatchObject({ code: 36207, detail: expect.stringContaining("`d`.`v`") });
    const copy = testSubtask(source, target, { mode: "full", name: "copy" });
    expect(await checkTask(world, [copy])).toMatchObject({ passed: false, text: expect.stringContaining("code=36207") });
    await expect(copyWith(copy)).rejects.toMatchObject({ code: 36207 });
    await target.sql("DROP VIEW d.v");
    await catchUp(config);
    expect(await expectEqual(source, target, "d")).toBe(1);
  }
});
