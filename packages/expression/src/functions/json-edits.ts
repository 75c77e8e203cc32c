/** Functions that build JSON documents. An edit copies the containers on its path and shares the rest. */
import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { type Json, readJson, writeJson } from "../values/json.ts";
import { jsonType } from "../values/sql-type.ts";
import type { Evaluator } from "./expression.ts";
import { asArray, childAt, type ExactStep, indexAt, valueAt } from "./json-path.ts";
import { asDocument, asExactPath, asJsonMember, asJsonText, type Document } from "./json-readers.ts";
import { joined } from "./result-size.ts";
import { argument, type FunctionTable, type Operand, type SqlFunction, type TypeRule, variadic, withRest } from "./sql-function.ts";

type Path = readonly ExactStep[];
type Edit = (root: Json, path: Path, value: Json) => Json;

/** Changes the value at a path, if there is one. */
function update(json: Json, [step, ...rest]: Path, change: (found: Json) => Json): Json {
  if (step === undefined) return change(json);
  const child = childAt(json, step);
  if (child === undefined) return json;
  const changed = update(child, rest, change);
  if (step.kind === "member") return new Map(json as Map<string, Json>).set(step.key, changed);
  return Array.isArray(json) ? json.with(step.position, changed) : changed;
}

const insertCell = (cells: Json[], position: number, value: Json): Json[] =>
  cells.toSpliced(Math.max(indexAt(position, cells.length), 0), 0, value);

const replace: Edit = (root, path, value) => update(root, path, () => value);

const insert: Edit = (root, path, value) => {
  const last = path.at(-1);
  if (last === undefined || valueAt(root, path) !== undefined) return root;
  return update(root, path.slice(0, -1), (parent) => {
    if (last.kind === "cell") return insertCell(asArray(parent), last.position, value);
    return parent instanceof Map ? new Map(parent).set(last.key, value) : parent;
  });
};

const insertIntoArray: Edit = (root, path, value) => {
  const last = path.at(-1);
  if (last?.kind !== "cell") throw valueErrors.jsonNotCell();
  return update(root, path.slice(0, -1), (parent) => (Array.isArray(parent) ? insertCell(parent, last.position, value) : parent));
};

function remove(root: Json, path: Path): Json {
  const last = path.at(-1);
  if (last === undefined) throw valueErrors.jsonRootPath();
  return update(root, path.slice(0, -1), (parent) => {
    if (last.kind === "member") return parent instanceof Map ? new Map(parent.entries().filter(([key]) => key !== last.key)) : parent;
    return Array.isArray(parent) ? parent.filter((_, at) => at !== indexAt(last.position, parent.length)) : parent;
  });
}

function mergePreserving(a: Json, b: Json): Json {
  if (!(a instanceof Map && b instanceof Map)) return [...asArray(a), ...asArray(b)];
  const merged = new Map(a);
  for (const [key, value] of b) merged.set(key, a.has(key) ? mergePreserving(a.get(key) ?? null, value) : value);
  return merged;
}

/** RFC 7396. */
function mergePatch(target: Json, patch: Json): Json {
  if (!(patch instanceof Map)) return patch;
  const merged = new Map(target instanceof Map ? target : []);
  for (const [key, value] of patch) {
    if (value === null) merged.delete(key);
    else merged.set(key, mergePatch(merged.get(key) ?? null, value));
  }
  return merged;
}

/** A patch that is not an object replaces its target, even an unknown one. */
function patchDocument(target: Document | null, patch: Document | null): Document | null {
  if (patch === null || !(patch.root instanceof Map)) return patch;
  return target && { root: mergePatch(target.root, patch.root) };
}

function pairsAfter(leading: number): TypeRule {
  return (args, name) => {
    if ((args.length - leading) % 2 !== 0) throw valueErrors.argumentCount(name);
    return jsonType;
  };
}

function mapPairs<T>(args: readonly Operand[], read: (first: Operand, second: Operand) => T): T[] {
  return Array.from({ length: args.length / 2 }, (_, at) => read(argument(args, 2 * at), argument(args, 2 * at + 1)));
}

/** The arguments are a document, then paths and values in turn. */
function editing(edit: Edit): SqlFunction {
  return {
    arity: [3, Infinity],
    type: pairsAfter(1),
    compile(args) {
      const input = asDocument(argument(args, 0));
      const changes = mapPairs(args.slice(1), (path, value) => ({ readPath: asExactPath(path), readValue: asJsonText(value) }));
      return (row, context) => {
        let root = input(row, context)?.root;
        if (root === undefined) return null;
        for (const { readPath, readValue } of changes) {
          const path = readPath(row, context);
          if (path === null) return null;
          root = edit(root, path, readJson(readValue(row, context)));
        }
        return writeJson(root);
      };
    },
  };
}

function container(open: string, items: readonly Evaluator<ByteString>[], close: string): Evaluator {
  return (row, context) => {
    const text = joined(
      items.map((item) => item(row, context)),
      ",",
      context,
    );
    return text === null ? null : writeJson(readJson(open + text + close));
  };
}

export const jsonEditFunctions: FunctionTable = {
  json_array: { arity: [0, Infinity], type: jsonType, compile: (args) => container("[", args.map(asJsonText), "]") },
  json_object: { arity: [0, Infinity], type: pairsAfter(0), compile: (args) => container("{", mapPairs(args, asJsonMember), "}") },
  json_set: editing((root, path, value) => (valueAt(root, path) === undefined ? insert : replace)(root, path, value)),
  json_insert: editing(insert),
  json_replace: editing(replace),
  json_array_append: editing((root, path, value) => update(root, path, (found) => [...asArray(found), value])),
  json_array_insert: editing(insertIntoArray),
  json_remove: withRest([asDocument], asExactPath, jsonType, ([{ root }, ...paths]) => writeJson(paths.reduce(remove, root))),
  json_merge_preserve: variadic(2, asDocument, jsonType, (documents) =>
    writeJson(documents.map(({ root }) => root).reduce(mergePreserving)),
  ),
  json_merge_patch: {
    arity: [2, Infinity],
    type: jsonType,
    compile(args) {
      const inputs = args.map(asDocument);
      return (row, context) => {
        const merged = inputs.map((input) => input(row, context)).reduce(patchDocument);
        return merged && writeJson(merged.root);
      };
    },
  },
};
