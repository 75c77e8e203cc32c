import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { follow } from "./follow.ts";
import { openSession } from "./session.ts";
import { silentStore } from "./testing/silent-store.ts";

const world = nodeWorld();
/** Its pauses take no time. */
const hasty = { ...world, clock: { ...world.clock, sleep: async () => {} } };

test("a session closes while a keep-alive is pending", async () => {
  const asked = Promise.withResolvers<void>();
  const store = silentStore({
    grantLease: async (ttlSeconds) => ({ id: 1n, ttlSeconds }),
    keepAliveLease: () => {
      asked.resolve();
      return new Promise(() => {});
    },
  });
  const session = await openSession(hasty, store, { ttlSeconds: 60 });
  await asked.promise;
  await session.close();
  expect(session.lost.aborted).toBe(true);
});

test("an aborted caller waits neither for a lease nor for what it follows", async () => {
  const end = new AbortController();
  const opening = openSession(world, silentStore(), { ttlSeconds: 60, signal: end.signal });
  const following = follow(world, silentStore(), { key: "a" }, { signal: end.signal }).next();
  end.abort(new Error("the end"));
  await expect(opening).rejects.toThrow("the end");
  expect(await following).toEqual({ done: true, value: undefined });
});
