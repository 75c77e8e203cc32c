import { describe, expect, test } from "vitest";
import { admitTask } from "./admit-task.ts";
import { exportedFiles, startsOf } from "./exported-tasks.ts";
import { parseSource } from "./source-yaml.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { makeSubtasks, parseTask } from "./task-yaml.ts";

function subtask(sourceId: string, port: number, schema = "d"): SubtaskConfig {
  const source = parseSource(`source-id: ${sourceId}\nfrom: { host: h, port: 1, user: u }`);
  const task = parseTask(`name: t
task-mode: all
target-database: { host: h, port: ${port}, user: u }
mysql-instances: [{ source-id: ${sourceId}, block-allow-list: l }]
block-allow-list: { l: { do-dbs: [${schema}] } }`);
  return makeSubtasks(task, new Map([[sourceId, source]]))[0] as SubtaskConfig;
}

test("a task whose sources all run has one plain file", () => {
  const files = exportedFiles([subtask("a", 1), subtask("b", 1, "other")], () => false, {});
  expect(files.map(([name, yaml]) => [name, parseTask(yaml).sourceIds, startsOf(yaml)])).toEqual([["t", ["a", "b"], [{}]]]);
});

test("ends and pauses come back for each source", () => {
  const files = exportedFiles([{ ...subtask("a", 1), until: "bin.000001:4" }, subtask("b", 1)], (id) => id === "b", {});
  expect(files.flatMap(([, yaml]) => startsOf(yaml))).toEqual([
    { sources: ["a"], until: "bin.000001:4", createOnly: false },
    { sources: ["b"], until: "", createOnly: true },
  ]);
});

test("a source that was started with another target keeps it", () => {
  const files = exportedFiles([subtask("a", 1), subtask("b", 2), subtask("c", 1)], () => false, {});
  expect(files.map(([name, yaml]) => [name, parseTask(yaml).sourceIds, parseTask(yaml).shape["target-database"]?.port])).toEqual([
    ["t", ["a", "c"], 1],
    ["t@b", ["b"], 2],
  ]);
});

describe("what a cutover has told a way back", () => {
  const facts = { filteredTables: ["`d`.`a\nb`"], formerCollations: ["utf8mb4_uca1400_ai_ci"] };
  const yaml = exportedFiles([{ ...subtask("t-target", 1), name: "t-back", ...facts }], () => false, {})[0]?.[1] ?? "";
  const sources = new Map([["t-target", parseSource("source-id: t-target\nfrom: { host: h, port: 1, user: u }")]]);
  const admit = (text: string) => admitTask(text, sources, { decrypt: (password) => password });

  test.each(["\n", "\r\n"])("comes back from a file whose lines end with %j", (end) => {
    expect(admit(yaml.replaceAll("\n", end))).toMatchObject({ stored: [facts], ready: [facts] });
  });

  test("does not pass to another task that is made from its file", () => {
    expect(admit(yaml.replace("name: t-back", "name: other")).stored[0]?.filteredTables).toBeUndefined();
  });

  test.each(["{", '{"filteredTables":"t"}', '{"name":"other"}'])("is refused as %s", (damaged) => {
    expect(() => admit(yaml.replace(/(?<=^# way-back: ).*/m, damaged))).toThrow(/20003.*way-back/);
  });
});
