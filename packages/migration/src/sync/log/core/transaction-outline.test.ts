import { expect, test } from "vitest";
import { TransactionOutline } from "./transaction-outline.ts";

/** Numbers are rows events; the rest are savepoint statements. */
function kept(steps: readonly string[]): number[] {
  const outline = new TransactionOutline();
  for (const step of steps) {
    if (step === "rows") outline.addRows();
    else outline.addSavepoint(step);
  }
  return Array.from({ length: outline.rowsEvents }, (_, at) => at + 1).filter((number) => outline.isKept(number));
}

test.each([
  [
    ["rows", "rows"],
    [1, 2],
  ],
  [
    ["rows", "SAVEPOINT `s`", "rows", "ROLLBACK TO `s`", "rows"],
    [1, 3],
  ],
  [["SAVEPOINT `a`", "rows", "SAVEPOINT `b`", "rows", "ROLLBACK TO `a`", "rows", "ROLLBACK TO `A`"], []],
  [["SAVEPOINT `s`", "rows", "SAVEPOINT `s`", "rows", "ROLLBACK TO `s`"], [1]],
  [
    ["rows", "SAVEPOINT `s`", "rows", "RELEASE SAVEPOINT `s`"],
    [1, 2],
  ],
  [["rows", 'SAVEPOINT "a""b"', "rows", 'ROLLBACK TO `a"b`'], [1]],
  [["rows", "SAVEPOINT `odd``name`", "rows", "ROLLBACK WORK TO SAVEPOINT `odd``name`"], [1]],
  [["rows", 'SAVEPOINT "é 1"', "rows", 'SAVEPOINT "é 2"', "rows", 'ROLLBACK TO "E 1"'], [1]],
  [["rows", "savepoint s", "rows", "rollback to s"], [1]],
])("of %j the rows %j count", (steps, expected) => {
  expect(kept(steps)).toEqual(expected);
});

test("a rollback to an unknown savepoint stops the task", () => {
  expect(() => kept(["rows", "SAVEPOINT `s`", "rows", "RELEASE SAVEPOINT `s`", "ROLLBACK TO `s`"])).toThrow(/names no savepoint/);
});

test("a rollback ends the later savepoints, and takes their rows with it", () => {
  const steps = ["rows", "SAVEPOINT a", "rows", "SAVEPOINT b", "rows", "ROLLBACK TO b", "rows", "ROLLBACK TO a", "rows"];
  expect(kept(steps)).toEqual([1, 5]);
  expect(() => kept([...steps, "ROLLBACK TO b"])).toThrow(/names no savepoint/);
});

test("an import sets a savepoint for each of 100,000 rows, and takes back every other row", () => {
  const numbers = Array.from({ length: 100_000 }, (_, at) => at + 1);
  const steps = numbers.flatMap((n) => [`SAVEPOINT s${n}`, "rows", ...(n % 2 === 0 ? [`ROLLBACK TO s${n}`] : [])]);
  expect(kept(steps).join()).toBe(numbers.filter((n) => n % 2 === 1).join());
});
