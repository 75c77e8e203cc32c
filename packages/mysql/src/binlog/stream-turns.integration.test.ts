import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { currentPosition, openBinlogStream, openConnection } from "../index.ts";
import { adminLogin, world } from "../testing/servers.ts";

test("a reader that never waits does not keep the event loop to itself during a backlog", async () => {
  await using server = await startMariadb(world);
  await server.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, c CHAR(200))");
  await using connection = await openConnection(world, adminLogin(server), { mode: "text" });
  const start = await currentPosition(connection);
  await server.sql("INSERT INTO d.t SELECT seq, REPEAT('x', 200) FROM d.seq_1_to_50000");
  const turnBytes: number[] = [];
  let bytes = 0;
  const endTurn = () => {
    turnBytes.push(bytes);
    bytes = 0;
  };
  for await (const events of openBinlogStream(world, adminLogin(server), { serverId: 0, start, untilEnd: true })) {
    if (bytes === 0) world.clock.afterTurn(endTurn);
    for (const { sizeBytes } of events) bytes += sizeBytes;
  }
  endTurn();
  expect(turnBytes.reduce((sum, each) => sum + each)).toBeGreaterThan(10_000_000);
  expect(Math.max(...turnBytes)).toBeLessThan(256 * 1024);
});
