import { expect, test } from "vitest";
import { Turns } from "./turns.ts";

test("a page's turn goes to one waiter at a time, in order, whatever happens to other pages", () => {
  const turns = new Turns<string>();
  expect([turns.take(7, "a"), turns.take(7, "b"), turns.take(8, "c"), turns.take(7, "d")]).toEqual([true, false, true, false]);
  expect(turns.waiters()).toEqual(["b", "d"]);
  expect([turns.end(8), turns.end(7)]).toEqual([undefined, "b"]);
  expect(turns.take(7, "e")).toBe(false);
  expect([turns.end(7), turns.end(7), turns.end(7)]).toEqual(["d", "e", undefined]);
  expect(turns.take(7, "f")).toBe(true);
});
