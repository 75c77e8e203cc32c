import { expect, test } from "vitest";
import { backSourceId, forwardTaskOf } from "./way-back-names.ts";

const long = "orders-of-the-european-shops-2027";

test.each([
  ["shop-back", "shop-target", "shop"],
  [`${long}-back`, backSourceId(long), long],
  ["shop-back", "mysql-01", null],
  ["shop-next", "shop-target", null],
])("the task %s on the source %s is the way back of %s", (name, sourceId, forward) => {
  expect(forwardTaskOf({ name, sourceId })).toBe(forward);
});
