import { startMariadb } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { open, readSource } from "./source-facts.ts";

test("a table that is dropped right after it was listed is no problem", async () => {
  await using source = await startMariadb(world);
  await source.sql("CREATE DATABASE d; CREATE TABLE d.kept (a INT); CREATE TABLE d.dropped (a INT)");
  const subtask = testSubtask(source, source);
  await using connection = await open(world, subtask.from, "upstream", never);
  const query = connection.query.bind(connection);
  vi.spyOn(connection, "query").mockImplementationOnce(async (sql) => {
    const listed = await query(sql);
    await source.sql("DROP TABLE d.dropped");
    return listed;
  });
  expect((await readSource(subtask, connection, never)).tables).toMatchObject([{ table: "kept", problem: "" }]);
});
