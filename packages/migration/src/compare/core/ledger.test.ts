import { expect, test } from "vitest";
import { Ledger } from "./ledger.ts";

const look = (round: number) => ({ round, passed: round - 1, nowMs: 0 });
const missing = (key: string) => ({ key, source: [{ row: [key], copies: 1, side: 0 }], target: [] });

test("a busy table was equal once each row that differed in its scan has been equal", () => {
  const ledger = new Ledger();
  expect(ledger.wasEqual).toBe(false);
  ledger.recordScan([missing("late")], look(1));
  ledger.change("late", "insert");
  expect(ledger.wasEqual).toBe(false);
  ledger.recordLookup(["late"], [], null, look(2));
  ledger.change("newer", "insert");
  expect([ledger.wasEqual, ledger.isEmpty]).toEqual([true, false]);
  ledger.recordLookup(["newer"], [missing("newer")], null, look(3));
  expect(ledger.wasEqual).toBe(false);
  ledger.changeAll();
  expect(ledger.wasEqual).toBe(false);
});
