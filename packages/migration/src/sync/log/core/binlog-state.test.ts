import { expect, test } from "vitest";
import { beyondBinlogState } from "./binlog-state.ts";

test("a higher number of another server does not stand for a transaction", () => {
  expect(beyondBinlogState("0-1-10,1-1-4,2-1-1", "0-1-9,0-2-11,1-1-4")).toEqual(["0-1-10", "2-1-1"]);
});
