import { expect, test } from "vitest";
import { goProgram, javaProgram, passedChecks } from "./programs.ts";

test("go-sql-driver", async () => {
  expect(await passedChecks(await goProgram())).toEqual(["key", "delete", "values", "error"]);
});

test.each(["rewriteBatchedStatements=true", "useCursorFetch=true&defaultFetchSize=2&useInformationSchema=true"])(
  "Connector/J with %s",
  async (options) => {
    const checks = ["keys", "values", "savepoint", "tables", "columns", "indexes", "references", "timeout"];
    expect(await passedChecks(await javaProgram(), options)).toEqual(checks);
  },
);
