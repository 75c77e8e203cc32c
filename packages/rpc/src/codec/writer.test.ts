import { expect, test } from "vitest";
import { Writer } from "./writer.ts";

test("large messages keep their bytes while later ones are written", () => {
  const writer = new Writer();
  const bodies = [3, 2, 5, 0.01, 3].map((mib, at) => Buffer.alloc(Math.round(mib * 1024 * 1024), at + 1));
  const taken = bodies.map((body) => {
    writer.u32(7);
    writer.data(body);
    return writer.take();
  });
  expect(taken.map((bytes) => bytes[0])).toEqual([7, 7, 7, 7, 7]);
  expect(bodies.map((body, at) => taken[at]?.subarray(-body.length).equals(body))).toEqual([true, true, true, true, true]);
});
