import { expect, test } from "vitest";
import { behind, encodeKey } from "./keys.ts";

test("computing a key's successor does not modify it, even if it is an engine's Buffer", () => {
  const key = Buffer.from(encodeKey(Buffer.from("k")));
  expect(Buffer.compare(behind(key), key)).toBe(1);
  expect(key).toEqual(Buffer.from(encodeKey(Buffer.from("k"))));
});
