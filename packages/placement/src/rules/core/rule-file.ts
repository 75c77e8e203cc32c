/** Hand-written rule files: errors name the line and rule, and misspelt keys are caught. */
import { isRecord, nearestWord, previewValue } from "@skein/base";
import { constraintOps, ruleRoles } from "./rule.ts";
import { type JsonTypeProblem, offsetOf } from "./rule-json.ts";

type Path = readonly (string | number)[];
type Shape = Readonly<Record<string, string | null>>;

/** Keys and, for records within, the shape of those. */
const shapes: Readonly<Record<string, Shape>> = {
  constraint: { key: null, op: null, values: null },
  rule: {
    group_id: null,
    id: null,
    index: null,
    override: null,
    start_key: null,
    end_key: null,
    role: null,
    is_witness: null,
    count: null,
    label_constraints: "constraint",
    location_labels: null,
    isolation_level: null,
    version: null,
    create_timestamp: null,
  },
  bundle: { group_id: null, group_index: null, group_override: null, rules: "rule" },
};
/** Common synonyms that edit distance would not find. */
const otherWords: Readonly<Record<string, string>> = {
  constraints: "label_constraints",
  labels: "label_constraints",
  replicas: "count",
  group: "group_id",
  name: "id",
  group_idx: "group_index",
};
/** Keys whose values are words of a list. */
const wordLists: Readonly<Record<string, readonly string[]>> = { role: ruleRoles, op: constraintOps };

export interface UnknownKey {
  readonly text: string;
  /** The key is probably a misspelling of a known one, which the rule would then lack. */
  readonly isSlip: boolean;
}

/** Keys that are ignored. Upstream PD gives no warning for them. */
export function unknownKeys(body: unknown, kind: "rule" | "bundle", text: string, file: string): readonly UnknownKey[] {
  return strayKeys(body, kind).map(({ path, advice, isSlip }) => ({ text: `${placeOf(text, file, path)}: ${advice}`, isSlip }));
}

/** Finds only one line, since each takes a pass over the text. */
export function firstSlip(body: unknown, kind: "rule" | "bundle", text: string, file: string): string | undefined {
  const slip = strayKeys(body, kind).find(({ isSlip }) => isSlip);
  return slip && `${placeOf(text, file, slip.path)}: ${slip.advice}`;
}

function strayKeys(body: unknown, kind: "rule" | "bundle") {
  const found: { readonly path: Path; readonly advice: string; readonly isSlip: boolean }[] = [];
  const visit = (value: unknown, shapeName: string, path: Path, rule: string) => {
    if (Array.isArray(value)) {
      for (const [index, item] of value.entries()) visit(item, shapeName, [...path, index], rule);
      return;
    }
    if (typeof value !== "object" || value === null) return;
    const shape = shapes[shapeName] as Shape;
    const name = shapeName === "rule" ? nameOf(value) : rule;
    for (const [key, member] of Object.entries(value)) {
      const below = own(shape, key.toLowerCase());
      if (below === undefined) {
        const meant = own(otherWords, key.toLowerCase()) ?? nearestWord(key, Object.keys(shape));
        // Beside an id, `name` is the writer's own note.
        const isSlip = meant !== null && meant in shape && !(meant === "id" && "id" in value);
        found.push({
          path: [...path, key],
          advice: `${name}${key}: unknown key${isSlip ? `; do you mean ${meant}?` : " is ignored"}`,
          isSlip,
        });
      } else if (below !== null) visit(member, below, [...path, key], name);
    }
  };
  visit(body, kind, [], "");
  return found;
}

/** Normalises the spelling of enumerated values, and reports invalid ones. */
export function knownWords(body: unknown, text: string, file: string): { readonly value: unknown; readonly problems: readonly string[] } {
  const problems: string[] = [];
  const visit = (value: unknown, path: Path, rule: string): unknown => {
    if (Array.isArray(value)) return value.map((item, index) => visit(item, [...path, index], rule));
    if (!isRecord(value)) return value;
    const name = nameOf(value) || rule;
    return Object.fromEntries(
      Object.entries(value).map(([key, member]) => {
        const words = own(wordLists, key.toLowerCase());
        // The placement driver reports a missing value.
        if (words === undefined || typeof member !== "string" || member === "") return [key, visit(member, [...path, key], name)];
        const word = words.find((each) => each.toLowerCase() === member.trim().toLowerCase());
        if (word === undefined)
          problems.push(`${placeOf(text, file, [...path, key])}: ${name}${key}: ${previewValue(member)} is not one of ${words.join(", ")}`);
        return [key, word ?? member];
      }),
    );
  };
  return { value: visit(body, [], ""), problems };
}

/** `rules.json:8: rule pd/default: count: "3" is text; write 3 (json: cannot unmarshal …)`: scripts may look for upstream PD's wording. */
export function typeProblemText(problem: JsonTypeProblem, body: unknown, text: string, file: string): string {
  if (problem.path.length === 0) return problem.message;
  const along = problem.path.map((_step, index) => at(body, problem.path.slice(0, index)));
  const rule = along.findLast((value) => isRecord(value) && ("id" in value || "group_id" in value));
  const value = at(body, problem.path);
  const keys = problem.path.filter((step) => typeof step === "string").join(".");
  return `${placeOf(text, file, problem.path)}: ${nameOf(rule)}${keys}: ${previewValue(value)} ${whatIsRight(value, problem.type)} (${problem.message})`;
}

function whatIsRight(value: unknown, type: string): string {
  if (type === "string")
    return typeof value === "number" || typeof value === "boolean" ? `is not a string; write "${value}"` : "is refused";
  const plain = typeof value === "string" ? value.trim().toLowerCase() : "";
  const isMeant = type === "bool" ? /^(true|false)$/.test(plain) : /^u?int/.test(type) && /^-?\d+$/.test(plain);
  return isMeant ? `is text; write ${plain}` : "is refused";
}

/** `offset` in characters. */
export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}

function placeOf(text: string, file: string, path: Path): string {
  const before = Buffer.from(text).subarray(0, offsetOf(text, path)).toString("utf8");
  return `${file}:${lineAt(before, before.length)}`;
}

/** A key such as `constructor` must not find the prototype's. */
function own<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

function nameOf(rule: unknown): string {
  if (!isRecord(rule)) return "";
  const parts = [rule["group_id"], rule["id"]].filter((part) => typeof part === "string" && part !== "");
  return parts.length === 0 ? "" : `rule ${parts.join("/")}: `;
}

function at(body: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (value, step) => (isRecord(value) || Array.isArray(value) ? (value as Record<string | number, unknown>)[step] : undefined),
    body,
  );
}
