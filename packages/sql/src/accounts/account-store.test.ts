import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { createMemoryDatabase, createMemoryEngine } from "../engine/memory/memory-engine.ts";
import { openDatabase } from "../testing/index.ts";
import { openAccountStore } from "./account-store.ts";
import { accountFor } from "./patterns.ts";

const world = nodeWorld();
const options = { isRescueMode: false } as const;

test("concurrent grants on two servers are both kept, and reach both", async () => {
  const cluster = createMemoryDatabase(world);
  await using first = await openDatabase({ engine: cluster.connect() });
  await using second = await openDatabase({ engine: cluster.connect() });
  const [a, b] = [await first.connect(), await second.connect()];
  await a.execute("CREATE USER ann");
  await Promise.all([a.execute("GRANT SELECT ON *.* TO ann"), b.execute("GRANT INSERT ON *.* TO ann")]);
  for (const session of [a, b])
    await expect
      .poll(() => session.query("SHOW GRANTS FOR ann"), { timeout: 50_000 })
      .toEqual([["GRANT SELECT, INSERT ON *.* TO `ann`@`%`"]]);
});

test("after the accounts are lost, root can log in only locally", async () => {
  await using engine = createMemoryEngine(world);
  await using before = await openAccountStore(world, engine, options);
  await before.update((accounts) => accounts.clear());
  await using after = await openAccountStore(world, engine, options);
  expect([...after.current().values()]).toMatchObject([{ user: "root", host: "localhost" }]);
});

test("rescue mode waives root's password only locally, and stores nothing", async () => {
  await using database = await openDatabase();
  const root = await database.connect();
  await root.execute("ALTER USER root IDENTIFIED BY 'forgotten'");
  await using rescue = await openAccountStore(world, database.service.engine, { ...options, isRescueMode: true });
  expect(accountFor(rescue.current(), "root", "127.0.0.1")?.hash).toBe("");
  expect(accountFor(rescue.current(), "root", "192.0.2.1")?.hash).toMatch(/^\*/);
  await rescue.update(() => {});
  expect(await root.query("FLUSH PRIVILEGES; SELECT host FROM mysql.user")).toEqual([["%"]]);
});
