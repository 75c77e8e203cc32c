import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { doubtsOf, prepare } from "./testing/history.ts";
import { world } from "./testing/running-unit.ts";

test.each([
  [{ "binlog-ignore-db": "d" }, [36173]],
  [{ "binlog-ignore-db": "D" }, []],
  // The second spelling repeats the option, for the schema by which tests see that a task has caught up.
  [{ "binlog-do-db": "D", binlog_do_db: "skein_mark" }, [36173]],
  [{ "binlog-ignore-db": "other" }, []],
])("a source with %j has the warnings %j", async (settings, codes) => {
  await using source = await startMariadb(world, { settings });
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  expect((await doubtsOf(config)).map(({ code }) => code)).toEqual(codes);
});
