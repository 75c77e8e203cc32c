/** The rule for the keys of a configuration file: a key works, or is known to be harmless when ignored, or is refused by name. */
import { type ConfigDocument, joinPath, lineOfPath } from "./config-document.ts";
import { ConfigError, type ConfigProblem } from "./core/config-problem.ts";
import { isSecretKey, previewValue, takeBoolean, takeList, takeText, ValueRefusal } from "./core/config-values.ts";
import { isRecord } from "./core/is-record.ts";
import { nearestWord } from "./core/nearest.ts";

/** A program's keys, by their dotted paths. */
export interface KeyTable {
  /** The program reads these, and checks their values itself. */
  readonly known: readonly string[];
  /** Keys and whole sections of the original that tune what does not exist here. Never one that protects data or changes a result. */
  readonly harmless?: readonly string[];
  readonly unsupported?: Readonly<Record<string, UnsupportedKey>>;
}

/** A feature of the original that is missing here. */
export interface UnsupportedKey {
  /** The value that does not ask for the feature, and is accepted. */
  readonly off: boolean | number | string | readonly [];
  /** What to do instead. */
  readonly advice?: string;
}

/** The dotted paths of `names`, which are separated by white space. */
export function keysIn(section: string, names: string): string[] {
  return names.split(/\s+/).map((name) => joinPath(section, name));
}

/** Returns the harmless keys and sections that the document has. Throws a `ConfigError` with every key that is refused. */
export function checkKeys(document: ConfigDocument, { known, harmless = [], unsupported = {} }: KeyTable): string[] {
  const significant = [...known, ...Object.keys(unsupported)];
  const listed = [...significant, ...harmless];
  const ignored: string[] = [];
  const problems: ConfigProblem[] = [];
  const refuse = (path: string, kind: ConfigProblem["kind"], message: string) => {
    const line = lineOfPath(document, path);
    problems.push({ file: document.file, ...(line !== undefined && { line }), path, kind, message });
  };
  const refuseUnknown = (path: string, meant: string | undefined) =>
    refuse(path, "unknown-key", meant === undefined ? "unknown key; remove it" : `unknown key; do you mean \`${meant}\`?`);

  /** A line that is added at the end of a file belongs to the last section, even if that one is ignored. */
  const findStrays = (table: unknown, section: string) => {
    for (const [name, value] of Object.entries(isRecord(table) ? table : {})) {
      const path = joinPath(section, name);
      const plain = name.toLowerCase().replaceAll("_", "-");
      // Names of one word, such as `capacity`, occur in many sections.
      const meant = significant.find((key) => key === plain || (plain.includes("-") && key.endsWith(`.${plain}`)));
      if (meant !== undefined && !harmless.includes(path)) refuseUnknown(path, meant);
      else findStrays(value, path);
    }
  };
  const visit = (table: unknown, section: string) => {
    for (const [name, value] of Object.entries(isRecord(table) ? table : {})) {
      const path = joinPath(section, name);
      const missing = Object.hasOwn(unsupported, path) ? unsupported[path] : undefined;
      const member = listed.find((key) => key.startsWith(`${path}.`));
      if (name.includes(".")) refuse(path, "unknown-key", "in quotes, the dots are part of one name; write the key without quotes");
      else if (missing !== undefined) {
        const shown = isSecretKey(path) ? "this value" : previewValue(value);
        if (!isOff(value, missing.off)) refuse(path, "value", `${shown} is not supported; ${missing.advice ?? "remove the key"}`);
      } else if (known.includes(path)) continue;
      else if (harmless.includes(path)) {
        ignored.push(isRecord(value) ? `[${path}]` : path);
        findStrays(value, path);
      } else if (member === undefined) refuseUnknown(path, meantBy(path, listed));
      else if (isRecord(value)) visit(value, path);
      else refuse(path, "type", `is a table of keys, such as ${member}`);
    }
  };
  visit(document.value, "");
  if (problems.length > 0) throw new ConfigError(problems);
  return ignored;
}

function isOff(value: unknown, off: UnsupportedKey["off"]): boolean {
  try {
    if (typeof off === "boolean") return takeBoolean({ value }) === off;
    if (typeof off === "string") return ["", off.toLowerCase()].includes(takeText({ value }).trim().toLowerCase());
    return typeof off === "number" ? value === off : takeList({ value }).length === 0;
  } catch (error) {
    if (error instanceof ValueRefusal) return false;
    throw error;
  }
}

/** A key or section with the same name elsewhere, or with a similar one, first among its siblings. */
function meantBy(path: string, listed: readonly string[]): string | undefined {
  const nameOf = (key: string) => key.slice(key.lastIndexOf(".") + 1);
  const sectionOf = (key: string) => key.slice(0, key.lastIndexOf(".") + 1);
  const all = listed.flatMap((key) => key.split(".").map((_part, at, parts) => parts.slice(0, at + 1).join(".")));
  const nearestIn = (keys: readonly string[], editsMax?: number) => {
    const name = nearestWord(nameOf(path), keys.map(nameOf), editsMax);
    return keys.find((key) => nameOf(key) === name);
  };
  const siblings = all.filter((key) => sectionOf(key) === sectionOf(path));
  return nearestIn(siblings, 1) ?? nearestIn(all, 0) ?? nearestIn(siblings) ?? nearestIn(all);
}
