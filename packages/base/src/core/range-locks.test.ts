import { expect, test } from "vitest";
import { seededRandom } from "./random.ts";
import { RangeSet, rangeOfKey } from "./range-locks.ts";

test("a set of ranges has exactly the keys that were added", () => {
  const random = seededRandom(1);
  const keyOf = (number: number) => String(number).padStart(4, "0");
  const numbers = Array.from({ length: 1000 }, (_, number) => number);
  const set = new RangeSet();
  const model = new Set<number>();
  for (let round = 0; round < 100; round++) {
    const ranges = Array.from({ length: random.between(0, 4) }, () => {
      const start = random.pick(numbers);
      const end = start + random.between(0, 5);
      for (let number = start; number < end; number++) model.add(number);
      return { start: keyOf(start), end: keyOf(end) };
    });
    set.add(ranges);
    expect(numbers.filter((number) => set.meets([rangeOfKey(keyOf(number))]))).toEqual(numbers.filter((number) => model.has(number)));
  }
});
