/** Parses TOML and records where each value is. Integers of any size are accepted; each key checks its own range. */

import { parse, TomlError } from "smol-toml";
import { type ConfigDocument, joinPath, type Place } from "./config-document.ts";
import { ConfigError } from "./core/config-problem.ts";
import { isRecord } from "./core/is-record.ts";
import { oddSignHint } from "./core/odd-signs.ts";

type Table = Record<string, unknown>;

export function tomlDocument(text: string, file: string): ConfigDocument {
  let places: ReadonlyMap<string, Place> | undefined;
  return { file, value: parseText(text, file), placeOf: (path) => (places ??= placesOf(text)).get(path) };
}

function parseText(text: string, file: string): Table {
  try {
    return parse(text, { integersAsBigInt: "asNeeded" });
  } catch (error) {
    const [message = ""] = (error instanceof Error ? error.message : String(error)).replace(/^Invalid TOML document: /, "").split("\n");
    const line = error instanceof TomlError ? { line: error.line } : {};
    const hint = error instanceof TomlError ? oddSignHint(text, error.line) || bareValueHint(text, error.line) : "";
    throw new ConfigError([{ file, ...line, path: "", kind: "syntax", message: `${message}${hint}` }]);
  }
}

/** The value itself is not repeated, since it may be a password. */
function bareValueHint(text: string, line: number): string {
  const statement = text.split("\n")[line - 1] ?? "";
  const key = /^\s*([\w.-]+)\s*=\s*[^\s"'[{#]/.exec(statement)?.[1];
  return key === undefined || attempt(statement) !== null ? "" : `; ${key} needs a number, true, false, or text in quotes`;
}

/**
 * The parser reports no positions. But every statement of a valid document is itself a valid document, so a statement ends at the first
 * line where it parses.
 */
function placesOf(text: string): ReadonlyMap<string, Place> {
  const places = new Map<string, Place>();
  const counts = new Map<string, number>();
  const lines = text.split("\n");
  let section = "";
  for (let first = 0; first < lines.length; first++) {
    let statement = lines[first] as string;
    if (/^\s*(#|$)/.test(statement)) continue;
    const line = first + 1;
    let parsed = attempt(statement);
    while (parsed === null && ++first < lines.length) {
      const next = lines[first] as string;
      statement += `\n${next}`;
      // only these can end a multi-line value
      if (/["'\]}]/.test(next)) parsed = attempt(statement);
    }
    if (parsed === null) break;
    if (statement.trimStart().startsWith("[")) {
      section = sectionOf(parsed, counts);
      places.set(section, { line });
      const list = section.replace(/\[\d+\]$/, "");
      if (!places.has(list)) places.set(list, { line });
    } else {
      const typed = /^(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^=#"'])*=\s*([^\s#"'[{][^#]*)/.exec(statement)?.[1]?.trim();
      note(places, parsed, section, typed === undefined ? { line } : { line, typed });
    }
  }
  return places;
}

function attempt(text: string): Table | null {
  try {
    return parse(text, { integersAsBigInt: "asNeeded" });
  } catch {
    return null;
  }
}

/** The path that a header opens; `counts` holds the current length of each array of tables. */
function sectionOf(header: Table, counts: Map<string, number>): string {
  let path = "";
  let at: unknown = header;
  while (isRecord(at) && Object.keys(at).length === 1) {
    const [[key, below]] = Object.entries(at) as [[string, unknown]];
    path = joinPath(path, key);
    if (Array.isArray(below)) counts.set(path, (counts.get(path) ?? 0) + 1);
    const count = counts.get(path);
    if (count !== undefined) path = joinPath(path, count - 1);
    at = Array.isArray(below) ? (below[0] as unknown) : below;
  }
  return path;
}

function note(places: Map<string, Place>, value: unknown, path: string, place: Place): void {
  if (isRecord(value)) for (const [key, each] of Object.entries(value)) note(places, each, joinPath(path, key), place);
  if (!places.has(path))
    places.set(path, isRecord(value) || typeof value === "string" || Array.isArray(value) ? { line: place.line } : place);
}
