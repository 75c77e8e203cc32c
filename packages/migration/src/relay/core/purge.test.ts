import { expect, test } from "vitest";
import { filesToPurge, type PurgeRule } from "./purge.ts";

const files = ["a.000001/log.9", "b.000002/log.1", "b.000002/log.2", "b.000002/log.3"].map((path, modifiedMs) => {
  const [segment = "", name = ""] = path.split("/");
  return { segment, name, modifiedMs, sizeBytes: 10 };
});

test.each<[PurgeRule, string, number]>([
  [{ kind: "before", segment: "", name: "log.3" }, "log.3", 3],
  [{ kind: "before", segment: "2", name: "log.3" }, "log.2", 2],
  [{ kind: "before", segment: "a.000001", name: "log.9" }, "log.3", 0],
  [{ kind: "limits", modifiedBeforeMs: 0, missingBytes: 0 }, "log.3", 0],
  [{ kind: "limits", modifiedBeforeMs: 1, missingBytes: -5 }, "log.3", 1],
  [{ kind: "limits", modifiedBeforeMs: 0, missingBytes: 11 }, "log.3", 2],
  [{ kind: "limits", modifiedBeforeMs: 99, missingBytes: 99 }, "log.1", 1],
])("%j with %s needed removes %i files", (rule, needed, count) => {
  expect(filesToPurge(files, rule, "b.000002", [needed])).toEqual(files.slice(0, count));
});

test("a mistyped name removes nothing", () => {
  expect(() => filesToPurge(files, { kind: "before", segment: "", name: "log.9" }, "b.000002", [])).toThrow("code=30103");
});
