import { expect, test } from "vitest";
import { RequestTimes } from "./request-times.ts";

test("it counts all requests, and keeps the hundred slowest", () => {
  const times = new RequestTimes();
  for (let page = 0; page < 200; page++) times.add(page, 1 + ((page * 7) % 200));
  expect(times).toMatchObject({ count: 200, totalMs: 20_100, minMs: 1 });
  expect(times.slowest.map(({ ms }) => ms)).toEqual(Array.from({ length: 100 }, (_, index) => 200 - index));
  expect(times.slowest[0]?.page).toBe(57);
});
