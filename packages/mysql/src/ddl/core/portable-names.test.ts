import { expect, test } from "vitest";
import { withPortableNames } from "./portable-names.ts";

test.each([
  ["offset + system > 0", "`offset` + `system` > 0"],
  ["d.t.a > `t`.`b c` + t.order", "`a` > `b c` + `order`"],
])("%s becomes %s", (written, portable) => {
  expect(withPortableNames(written)).toBe(portable);
});

test.each([
  "concat('offset', 't.a', database())",
  "a * 1.5 between .5 and .7",
  "nextval(`d`.`s`)",
  "NEXT VALUE FOR d.s",
  "oracle_schema.concat(a, b)",
])("%s stays", (written) => {
  expect(withPortableNames(written)).toBe(written);
});
