import { silentLogger } from "@skein/base";
import { expect, test } from "vitest";
import { isResumable } from "../worker/core/auto-resume.ts";
import { untilJobsEnd } from "./ddl-jobs.ts";

test("a job that never ends pauses the task after ten minutes, with an error that it resumes from", async () => {
  let waitedMs = 0;
  const sleep = async (ms: number) => {
    waitedMs += ms;
  };
  const target = { isTiDB: true, query: async () => ({ columns: [], rows: [["1"]] }) };
  const waiting = untilJobsEnd({ clock: { sleep }, log: silentLogger, target }, [{ schema: "d", name: "t" }], new AbortController().signal);
  await expect(waiting).rejects.toThrow("a DDL job of the target on t has not ended");
  await expect(waiting).rejects.toSatisfy(isResumable);
  expect(waitedMs).toBe(600_000);
});
