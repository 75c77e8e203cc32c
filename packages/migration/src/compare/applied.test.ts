import { expect, test } from "vitest";
import { stallReason } from "./applied.ts";

test("a stall names the merged table whose schema change is open", () => {
  const group = { target: "`shop`.`orders`", ddls: [], firstLocation: "", synced: [], unsynced: [] };
  expect(stallReason({ unresolvedGroups: [group] }, 60)).toContain("not all shards of `shop`.`orders` have run its schema change");
  expect(stallReason({ unresolvedGroups: [] }, 60)).toBe("it has not advanced for 60 s");
});
