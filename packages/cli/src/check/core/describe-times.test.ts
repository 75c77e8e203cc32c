import { expect, test } from "vitest";
import { describeTimes } from "./describe-times.ts";

const suites = [
  { name: "types", ms: 1500 },
  { name: "unit", ms: 60_000 },
];
const suiteLines = ["time of each suite:", "     1.5 s  types", "    60.0 s  unit", "    61.5 s  in all"];

test("lists the 20 slowest files, and then the suites with their sum", () => {
  const files = Array.from({ length: 30 }, (_, index) => ({ name: `file ${index}`, ms: index * 1000 }));
  const lines = describeTimes(suites, files);
  expect(lines.slice(0, 2)).toEqual(["slowest files:", "    29.0 s  file 29"]);
  expect(lines.slice(20)).toEqual(["    10.0 s  file 10", ...suiteLines]);
});

test("a run without test files has only suites", () => {
  expect(describeTimes(suites, [])).toEqual(suiteLines);
});
