import { inspect } from "node:util";
import { parseToml } from "@skein/base";
import { expect, test } from "vitest";
import { shownTask, taskFromYaml } from "../openapi/task-conversion.ts";
import { maskSecrets } from "./secrets.ts";
import { parseSource, sourceToYaml } from "./source-yaml.ts";
import { sourceFromToml, sourceToToml, subtaskToToml } from "./stored.ts";
import { makeSubtasks, parseTask, taskToYaml } from "./task-yaml.ts";

const key = Buffer.from("hush-key").toString("base64");
const server = `{host: h, user: u, password: hush-password, security: {ssl-ca-base64: Y2E=, ssl-key-base64: ${key}, cert-allowed-cn: [db]}}`;
const source = parseSource(`{source-id: s, from: ${server}}`);
const dir = "s3://b/p?access-key=k&secret-access-key=hush-a hush-b&session_token=hush-token&region=r";
const yaml = `{name: t, task-mode: dump, target-database: ${server}, mysql-instances: [{source-id: s, loader: {dir: "${dir}"}}]}`;
const subtasks = makeSubtasks(parseTask(yaml), new Map([["s", source]]), { decrypt: String });

test.each([
  ["a source", () => sourceToYaml(source, { mask: true })],
  ["a source in a log", () => inspect(source, { depth: null }) + JSON.stringify(source)],
  ["a task", () => taskToYaml(subtasks, { mask: true })],
  ["a stored subtask", () => JSON.stringify(subtasks.map((each) => maskSecrets(parseToml(subtaskToToml(each), ""))))],
  ["a task of the OpenAPI", () => JSON.stringify(shownTask({ ...taskFromYaml(yaml), task_config_file: yaml }))],
  ["a template with a broken file", () => JSON.stringify(shownTask({ ...taskFromYaml(yaml), task_config_file: `${yaml}]` }))],
])("%s shows no secret", (_, show) => {
  const shown = show();
  expect(shown).toContain("******");
  expect(shown).not.toMatch(new RegExp(`hush|${key}`));
});

test("a stored source keeps its key and common names", () => {
  const { tls } = sourceFromToml(sourceToToml(source)).from;
  expect([tls?.key?.reveal(), tls?.commonNames]).toEqual(["hush-key", ["db"]]);
});

test("a masked key is not taken for a key", () => {
  expect(() => parseSource(sourceToYaml(source, { mask: true }))).toThrow("ssl-key-base64 is masked");
});

test.each(["*hush", "!hush", "@hush", "|hush"])("the error for the unquoted password %s does not repeat it", (password) => {
  const parse = () => parseSource(`source-id: s\nfrom:\n  password: ${password}\n`);
  expect(parse).toThrow("put it in single quotes");
  expect(parse).not.toThrow("hush");
});
