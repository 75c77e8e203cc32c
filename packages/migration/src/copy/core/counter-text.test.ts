import { expect, test } from "vitest";
import { nextNumberOf, withoutNextNumber } from "./counter-text.ts";

const create = (options: string) => `CREATE TABLE t (\n  id int COMMENT 'a AUTO_INCREMENT=5'\n) ENGINE=InnoDB${options}`;

test.each([
  ["", 0n, ""],
  [" AUTO_INCREMENT=20 CHARSET=latin1", 20n, " CHARSET=latin1"],
  [" COMMENT='it''s AUTO_INCREMENT=77'", 0n, " COMMENT='it''s AUTO_INCREMENT=77'"],
  [" COMMENT='x AUTO_INCREMENT=77\\\\' AUTO_INCREMENT=20", 20n, " COMMENT='x AUTO_INCREMENT=77\\\\'"],
  [" UNION=(`a AUTO_INCREMENT=77`)", 0n, " UNION=(`a AUTO_INCREMENT=77`)"],
])("the counter of a table with the options [%s] is %s", (options, next, rest) => {
  expect(nextNumberOf(create(options))).toBe(next);
  expect(withoutNextNumber(create(options))).toBe(create(rest));
});
