import { expect, test } from "vitest";
import type { Metadata } from "../server/services.ts";
import { createIdAllocator } from "./id-allocator.ts";

/** Metadata that can be taken back to what it was. */
function metadata() {
  let kept: Uint8Array | null = null;
  const store = {
    get: async () => kept,
    put: async (_key: string, value: Uint8Array | string) => void (kept = value as Uint8Array),
    keyOf: (key: string) => key,
  } as unknown as Metadata;
  return { store, backUp: () => kept, restore: (backup: Uint8Array | null) => void (kept = backup) };
}

test("a new leader starts after its predecessor's window", async () => {
  const { store } = metadata();
  const ids = createIdAllocator(store);
  expect([await ids.alloc(), await ids.allocMany(3)]).toEqual([1, 4]);
  ids.heardOf(4);
  ids.drop();
  expect(await ids.alloc()).toBe(1001);
  ids.heardOf(1001);
  expect(await ids.alloc()).toBe(1002);
});

test("ids that the cluster has are not given again when the metadata was restored from a backup", async () => {
  const { store, backUp, restore } = metadata();
  const first = createIdAllocator(store);
  await first.alloc();
  const backup = backUp();
  first.drop();
  const given = await first.allocMany(5);
  restore(backup);
  const second = createIdAllocator(store);
  second.heardOf(given);
  const next = await second.alloc();
  expect(next).toBeGreaterThan(given);
  // Stores report one by one, and late reports count too.
  restore(backup);
  const third = createIdAllocator(store);
  expect(await third.alloc()).toBeLessThanOrEqual(given);
  third.heardOf(given);
  expect(await third.alloc()).toBeGreaterThan(given);
  third.heardOf(Number.MAX_SAFE_INTEGER);
  expect(await third.allocMany(2000)).toBeLessThan(2 ** 52);
});
