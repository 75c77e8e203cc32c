import { expect, test } from "vitest";
import { currentPosition, openBinlogStream, openConnection, type RowsEvent } from "../index.ts";
import { adminLogin, families, world } from "../testing/servers.ts";

test.each(families)("%s: a source that shuts down cleanly interrupts the stream and does not end it", async (_family, start) => {
  await using server = await start({ gtid: true });
  await server.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)");
  await using connection = await openConnection(world, adminLogin(server), { mode: "text" });
  const stop = new AbortController();
  const events = openBinlogStream(world, adminLogin(server), {
    serverId: 4713,
    start: await currentPosition(connection),
    signal: stop.signal,
  });
  const nextRows = async (): Promise<RowsEvent | undefined> => {
    for (;;) {
      const { value, done } = await events.next();
      if (done === true) return undefined;
      const rows = value.find((event): event is RowsEvent => event.kind === "rows");
      if (rows !== undefined) return rows;
    }
  };
  await server.sql("INSERT INTO d.t VALUES (1)");
  expect((await nextRows())?.action).toBe("insert");
  const next = nextRows();
  await server.restart();
  await server.sql("DELETE FROM d.t");
  expect((await next)?.action).toBe("delete");
  stop.abort();
  await events.return();
});
