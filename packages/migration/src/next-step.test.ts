import { binlogErrors, MysqlConnectionError, MysqlServerError } from "@skein/mysql";
import { describe, expect, test } from "vitest";
import { asCodedError, dmErrors } from "./errors.ts";
import { withNextStep } from "./next-step.ts";
import { isResumable } from "./worker/core/auto-resume.ts";

const refused = (errno: number, text: string) => new MysqlServerError(errno, "HY000", text);

describe("the next step after a server's refusal", () => {
  test("a full disk, a lacking privilege and a refused password each name their remedy, also deep in a chain", () => {
    const full = dmErrors.databaseExecute(["INSERT"], new Error("batch", { cause: refused(1114, "The table 't' is full") }));
    expect(withNextStep(full)).toMatchObject({ code: 10006, workaround: expect.stringContaining("room"), rawCause: "batch" });
    const noSpace = refused(3, "Error writing file './t.MAD' (Errcode: 28 \"No space left on device\")");
    expect(withNextStep(dmErrors.databaseExecute(["x"], noSpace)).workaround).toContain("room");
    expect(withNextStep(dmErrors.databaseExecute(["x"], refused(1142, "denied"))).workaround).toContain("grant");
    expect(withNextStep(dmErrors.databaseDriver([], refused(1045, "denied"))).workaround).toContain("password");
  });
  test("purged logs say how to start over; other errors of the dump thread keep the code's advice", () => {
    const error = (text: string) => withNextStep(dmErrors.binlogEvent([text], refused(1236, text)));
    expect(error("Could not find first log file name in binary log index file").workaround).toContain("--remove-meta");
    expect(error("bogus data in log event").workaround).toContain("mysqlbinlog");
  });
  test("an unreachable server always gets the same code and a note that the worker retries", () => {
    const gone = new MysqlConnectionError("ECONNREFUSED", { host: "h", port: 1 }, "connect ECONNREFUSED h:1");
    const closing = refused(1053, "Server shutdown in progress");
    for (const [error, scope] of [
      [asCodedError(gone), "not-set"],
      [dmErrors.databaseExecute(["INSERT"], gone), "downstream"],
      [dmErrors.databaseExecute(["INSERT"], closing), "downstream"],
      [binlogErrors.getEvent(["connect ECONNREFUSED"], gone), "upstream"],
    ] as const)
      expect(withNextStep(error.with({ scope }))).toMatchObject({
        code: 10001,
        class: "database",
        scope,
        workaround: expect.stringContaining("retries automatically"),
      });
  });
  test("an unknown server error gets a next step, and other errors are unchanged", () => {
    expect(withNextStep(dmErrors.databaseExecute(["x"], refused(1999, "?"))).workaround).toContain("resume-task");
    const own = dmErrors.databaseBadConnection([]);
    expect(withNextStep(own)).toBe(own);
  });
});

test("a copy that loses its source resumes automatically, unlike other failed copies", () => {
  const cut = new MysqlConnectionError("CLOSED", { host: "h", port: 1 }, "the server closed the connection");
  expect(isResumable(withNextStep(dmErrors.dumpRun([cut.message], cut)))).toBe(true);
  expect(isResumable(withNextStep(dmErrors.dumpRun(["unknown flag"])))).toBe(false);
});

test("a target that is past its end is left paused", () => {
  expect(isResumable(dmErrors.untilPassed(["2026-01-31 18:00:00", "(bin.000002, 4)"]))).toBe(false);
});
