import { expect, test } from "vitest";
import { Backlog } from "./backlog.ts";

test("counts the writes after what the DR centre has acknowledged", () => {
  const backlog = new Backlog(10);
  backlog.add(10, 999, 0);
  backlog.add(11, 0, 500);
  backlog.add(12, 30, 1000);
  backlog.add(13, 40, 2000);
  expect(backlog.lag(7, 5000)).toEqual({ region_id: 7, entries: 2, bytes: 70, age_ms: 4000, is_partial: false });
  backlog.acknowledge(12);
  expect(backlog.lag(7, 5000)).toMatchObject({ entries: 1, bytes: 40, age_ms: 3000 });
});

test("a long backlog has an exact total, and is never understated while it shrinks", () => {
  const backlog = new Backlog(0);
  for (let index = 1; index <= 10_000; index++) backlog.add(index, 3, index);
  expect(backlog.lag(1, 10_001)).toMatchObject({ entries: 10_000, bytes: 30_000, age_ms: 10_000 });
  backlog.acknowledge(6000);
  expect(backlog.lag(1, 10_001).entries).toSatisfy((entries: number) => entries >= 4000 && entries < 4700);
});

test("entries that were not seen make the count partial until the DR centre has them", () => {
  const backlog = new Backlog(5);
  backlog.add(100, 8, 0);
  backlog.acknowledge(98);
  expect(backlog.lag(1, 0)).toMatchObject({ entries: 1, is_partial: true });
  backlog.acknowledge(99);
  expect(backlog.lag(1, 0)).toMatchObject({ entries: 1, is_partial: false });
});
