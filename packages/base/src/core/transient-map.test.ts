import { expect, test } from "vitest";
import { TransientMap } from "./transient-map.ts";

test("keeps its entries, in the order of their arrival, however many come and go", () => {
  const map = new TransientMap<number, string>();
  for (let key = 0; key < 10_000; key++) {
    map.set(key, `value ${key}`);
    expect(map.delete(key - 2)).toBe(key >= 2);
  }
  expect([...map]).toEqual([
    [9998, "value 9998"],
    [9999, "value 9999"],
  ]);
});

test("an iteration sees the deletions and replacements that are made during it", () => {
  const map = new TransientMap<number, number>();
  for (let key = 0; key < 10_000; key++) map.set(key, 0);
  const seen: number[] = [];
  for (const [key] of map) {
    seen.push(key);
    map.set(key, 1);
    map.delete(key + 1);
  }
  expect(seen).toEqual(Array.from({ length: 5000 }, (_, at) => 2 * at));
  expect(new Set(map.values())).toEqual(new Set([1]));
});
