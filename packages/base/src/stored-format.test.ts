import { expect, test } from "vitest";
import { checkFormat, storedFormats } from "./stored-format.ts";

const current = storedFormats.dump;

test("data without a mark, or with an older one, is read but is not current", () => {
  expect([null, undefined, current - 1, current, `${current}\n`].map((mark) => checkFormat("dump", "/d", mark))).toEqual([
    false,
    false,
    false,
    true,
    true,
  ]);
});

test.each([current + 1, "10", "3.1", "v2"])("the mark %j is refused by name", (mark) => {
  expect(() => checkFormat("dump", "/d", mark)).toThrow(`the dump /d has format ${mark}, this version reads up to ${current}`);
});
