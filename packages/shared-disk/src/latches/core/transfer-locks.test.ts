import { expect, test } from "vitest";
import { TransferLocks } from "./transfer-locks.ts";

test("a page's lock goes to one waiter at a time, in order, whatever happens to other pages", () => {
  const locks = new TransferLocks<string>();
  expect([locks.take(7, "a"), locks.take(7, "b"), locks.take(8, "c"), locks.take(7, "d")]).toEqual([true, false, true, false]);
  expect(locks.waiters()).toEqual(["b", "d"]);
  expect([locks.end(8), locks.end(7)]).toEqual([undefined, "b"]);
  expect(locks.take(7, "e")).toBe(false);
  expect([locks.end(7), locks.end(7), locks.end(7)]).toEqual(["d", "e", undefined]);
  expect(locks.take(7, "f")).toBe(true);
});
