import { valueErrors } from "../errors.ts";
import { type Json, jsonDepthMax, parseJson, sortedEntries } from "../values/json.ts";
import { encodeUtf8 } from "../values/value.ts";

/** Negative positions count from the end: -1 is `last`. */
export type ExactStep = { readonly kind: "member"; readonly key: string } | { readonly kind: "cell"; readonly position: number };
type WildStep =
  { readonly kind: "members" | "cells" | "descendants" } | { readonly kind: "range"; readonly from: number; readonly to: number };
export type JsonPath = readonly (ExactStep | WildStep)[];

export interface Match {
  readonly value: Json;
  /** The path that leads to it, without wildcards. */
  readonly place: string;
}

const name = "[\\p{L}_$][\\p{L}\\p{M}\\p{N}_$]*";
const position = "\\d+|last(?:\\s*-\\s*\\d+)?";
const memberStep = `\\.\\s*(?<key>\\*|${name}|"(?:[^"\\\\]|\\\\.)*")`;
const cellStep = `\\[\\s*(?:(?<all>\\*)|(?<from>${position})(?:\\s+to\\s+(?<to>${position}))?)\\s*\\]`;
const stepPattern = new RegExp(`^\\s*(?:${memberStep}|${cellStep}|\\*\\*(?=\\s*[.[]))`, "u");
const plainKey = new RegExp(`^${name}$`, "u");
const pathLengthMax = 65_536;

const parsePosition = (text: string): number => (text.startsWith("last") ? -1 - Number(text.replace(/\D/g, "")) : Number(text));
export const indexAt = (position: number, length: number): number => (position < 0 ? length + position : position);
export const isExactPath = (path: JsonPath): path is readonly ExactStep[] => path.every(({ kind }) => kind === "member" || kind === "cell");
export const asArray = (json: Json): Json[] => (Array.isArray(json) ? json : [json]);

export function parseJsonPath(input: string): JsonPath {
  const text = input.trim();
  if (!text.startsWith("$") || text.length > pathLengthMax) throw valueErrors.invalidJsonPath(1);
  const steps: JsonPath[number][] = [];
  for (let at = 1; at < text.length;) {
    const match = stepPattern.exec(text.slice(at));
    const step = match && stepOf(match.groups ?? {});
    if (match === null || step === null || steps.length > jsonDepthMax) throw valueErrors.invalidJsonPath(at);
    steps.push(step);
    at += match[0].length;
  }
  return steps;
}

function stepOf({ key, all, from, to }: Partial<Record<string, string>>): JsonPath[number] | null {
  if (key === "*") return { kind: "members" };
  if (key !== undefined) {
    const unquoted = key.startsWith('"') ? parseJson(encodeUtf8(key)) : key;
    return typeof unquoted === "string" ? { kind: "member", key: unquoted } : null;
  }
  if (from === undefined) return { kind: all === undefined ? "descendants" : "cells" };
  return to === undefined
    ? { kind: "cell", position: parsePosition(from) }
    : { kind: "range", from: parsePosition(from), to: parsePosition(to) };
}

/** A value that is not an array counts as an array of one. */
export function childAt(json: Json | undefined, step: ExactStep): Json | undefined {
  if (json === undefined) return undefined;
  if (step.kind === "cell") return asArray(json).at(step.position);
  return json instanceof Map ? json.get(step.key) : undefined;
}

export const valueAt = (root: Json, path: readonly ExactStep[]): Json | undefined => path.reduce<Json | undefined>(childAt, root);

export function findMatches(root: Json, path: JsonPath): Match[] {
  return path.reduce<Match[]>((matches, step) => distinct(matches.flatMap((match) => follow(match, step))), [{ value: root, place: "$" }]);
}

export const distinct = (matches: readonly Match[]): Match[] => [...new Map(matches.map((match) => [match.place, match])).values()];

const placeOfMember = (parent: string, key: string): string => `${parent}.${plainKey.test(key) ? key : JSON.stringify(key)}`;

function childrenOf({ value, place }: Match): Match[] {
  if (Array.isArray(value)) return value.map((item, at) => ({ value: item, place: `${place}[${at}]` }));
  return value instanceof Map ? sortedEntries(value).map(([key, item]) => ({ value: item, place: placeOfMember(place, key) })) : [];
}

function follow(match: Match, step: JsonPath[number]): Match[] {
  const { value, place } = match;
  switch (step.kind) {
    case "member": {
      const child = childAt(value, step);
      return child === undefined ? [] : [{ value: child, place: placeOfMember(place, step.key) }];
    }
    case "cell":
      return follow(match, { kind: "range", from: step.position, to: step.position });
    case "range": {
      const cells = Array.isArray(value) ? childrenOf(match) : [match];
      return cells.filter((_, at) => at >= indexAt(step.from, cells.length) && at <= indexAt(step.to, cells.length));
    }
    case "members":
      return value instanceof Map ? childrenOf(match) : [];
    case "cells":
      return Array.isArray(value) ? childrenOf(match) : [];
    case "descendants":
      return [match, ...childrenOf(match).flatMap((child) => follow(child, step))];
  }
}
