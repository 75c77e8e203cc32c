import { expect, test } from "vitest";
import { passedChecks, pythonProgram } from "./programs.ts";

test("PyMySQL and SQLAlchemy", async () => {
  expect(await passedChecks(await pythonProgram("client", "requirements.txt"))).toEqual([
    "batch",
    "values",
    "join",
    "json",
    "savepoint",
    "cascade",
    "reflection",
  ]);
});
