import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { doubtsOf, prepare } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";

test("a target that ignores letter case goes on numbering the constraints of a table with capitals", async () => {
  await using target = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const create = (name: string) => `CREATE TABLE ${name} (a INT, b INT, FOREIGN KEY (a) REFERENCES Teams (id))`;
  const addKey = (name: string) => `ALTER TABLE ${name} ADD FOREIGN KEY (b) REFERENCES Teams (id)`;
  for (const startSource of [startMariadb, startMysql]) {
    await using source = await startSource(world);
    const config = await prepare(source, target, {
      copied: `CREATE TABLE Teams (id INT PRIMARY KEY); ${create("Tasks")}`,
      logged: [addKey("Tasks"), "RENAME TABLE Tasks TO Todos", create("Tasks"), addKey("Tasks")].join(";"),
    });
    expect(await doubtsOf(config)).toEqual([]);
    const keys = await target.sql("SELECT CONSTRAINT_NAME name FROM information_schema.REFERENTIAL_CONSTRAINTS ORDER BY 1");
    expect(keys.map(({ name }) => name)).toEqual(["tasks_ibfk_1", "tasks_ibfk_2", "todos_ibfk_1", "todos_ibfk_2"]);
  }
});
