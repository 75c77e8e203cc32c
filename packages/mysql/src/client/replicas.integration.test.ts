import { Secret } from "@skein/base";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Connection, currentPosition, listReplicas, openBinlogStream, openConnection } from "../index.ts";
import { adminLogin, families, world } from "../testing/servers.ts";

describe.each(families)("replicas of %s", (_family, start) => {
  let server: Awaited<ReturnType<typeof start>>;
  let connection: Connection;

  beforeAll(async () => {
    server = await start({});
    connection = await openConnection(world, adminLogin(server), { mode: "text" });
  });
  afterAll(async () => {
    await connection?.close();
    await server?.[Symbol.asyncDispose]();
  });

  test("are listed with their ids, also those without a UUID; an account that may not see them gets null", async () => {
    expect(await listReplicas(connection)).toEqual([]);
    const position = { ...(await currentPosition(connection)), gtidSet: null };
    const stream = openBinlogStream(world, adminLogin(server), { serverId: 4711, start: position });
    await stream.next();
    expect((await listReplicas(connection))?.map(({ serverId }) => serverId)).toEqual([4711]);
    await connection.execute("CREATE USER reader IDENTIFIED BY 'secret'");
    await using reader = await openConnection(
      world,
      { ...adminLogin(server), user: "reader", password: new Secret("secret") },
      { mode: "text" },
    );
    expect(await listReplicas(reader)).toBeNull();
    expect(await reader.queryObjects("SELECT 1 AS one")).toEqual([{ one: "1" }]);
    await stream.return();
  });
});
