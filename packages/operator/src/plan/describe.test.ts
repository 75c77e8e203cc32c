import { expect, test } from "vitest";
import { describeBatch } from "./describe.ts";
import { shell } from "./plan.ts";

test("a slow batch is not blamed on its first step", () => {
  const [quick, slow] = [shell("create a folder", "true"), { ...shell("unpack", "true"), costMs: 900 }];
  expect(describeBatch([quick, slow, quick])).toBe("3 steps, including: unpack");
  expect(describeBatch([quick])).toBe("create a folder");
});
