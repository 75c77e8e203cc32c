import { expect, test } from "vitest";
import { knownWords, typeProblemText, unknownKeys } from "./rule-file.ts";
import { JsonTypeProblem, readRules } from "./rule-json.ts";

const problemIn = (text: string): string => {
  const body: unknown = JSON.parse(text);
  try {
    readRules(body);
    return "";
  } catch (error) {
    return typeProblemText(error as JsonTypeProblem, body, text, "r.json");
  }
};

test("a value of a wrong type is named with its line, its rule and what to write", () => {
  expect(problemIn('[\n  {"group_id": "pd", "id": "größe",\n   "count": "3"}\n]')).toBe(
    'r.json:3: rule pd/größe: count: "3" is text; write 3 (json: cannot unmarshal string into Go struct field Rule.count of type int)',
  );
  expect(problemIn('[{"id": 7}]')).toMatch(/^r\.json:1: id: 7 is not a string; write "7" \(json: /);
  expect(problemIn('[{"id": "a"}, {"id": "b", "override": "true"}]')).toMatch(
    /^r\.json:1: rule b: override: "true" is text; write true \(/,
  );
  expect(problemIn('[{"id": "a",\n"label_constraints": [{"key": "zone",\n"values": "east"}]}]')).toMatch(
    /^r\.json:3: rule a: label_constraints\.values: "east" is refused \(json: /,
  );
  expect(problemIn("{}")).toMatch(/^json: cannot unmarshal object into Go value/);
});

test("unknown keys are found at every level; near matches count as typos", () => {
  const rule = {
    group_id: "pd",
    id: "a",
    label_constraint: [],
    labels: [],
    comment: "ours",
    Count: 3,
    label_constraints: [{ key: "zone", value: ["x"] }],
  };
  const found = (body: unknown, kind: "rule" | "bundle") =>
    unknownKeys(body, kind, JSON.stringify(body, null, 1), "r.json").map(({ text, isSlip }) => `${isSlip ? "slip" : "other"} ${text}`);
  expect(found([rule], "rule")).toEqual([
    "slip r.json:5: rule pd/a: label_constraint: unknown key; do you mean label_constraints?",
    "slip r.json:6: rule pd/a: labels: unknown key; do you mean label_constraints?",
    "other r.json:7: rule pd/a: comment: unknown key is ignored",
    "slip r.json:12: rule pd/a: value: unknown key; do you mean values?",
  ]);
  expect(found([{ group_id: "pd", group_indx: 3, rules: [{ id: "b", lable_constraints: [] }] }], "bundle")).toEqual([
    "slip r.json:4: group_indx: unknown key; do you mean group_index?",
    "slip r.json:8: rule b: lable_constraints: unknown key; do you mean label_constraints?",
  ]);
});

test("words are taken in any case; an unknown one is reported with the valid choices", () => {
  const text = `[{"group_id": "pd", "id": "a", "role": "Voter", "label_constraints": [{"key": "Zone", "op": "NOTIN", "values": ["In"]}]},
    {"id": "b", "role": "master"}, {"id": "c", "role": "", "label_constraints": [{"op": "is"}]}]`;
  const { value, problems } = knownWords(JSON.parse(text), text, "r.json");
  expect(value).toMatchObject([
    { id: "a", role: "voter", label_constraints: [{ key: "Zone", op: "notIn", values: ["In"] }] },
    { role: "master" },
    { role: "" },
  ]);
  expect(problems).toEqual([
    'r.json:2: rule b: role: "master" is not one of voter, leader, follower, learner',
    'r.json:2: rule c: op: "is" is not one of in, notIn, exists, notExists',
  ]);
  expect(unknownKeys([{ group_idx: 3 }], "bundle", '[{"group_idx": 3}]', "r.json")[0]?.text).toContain("do you mean group_index?");
});
