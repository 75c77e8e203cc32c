/** A parsed configuration file, with the line and source text of each key. */

export interface Place {
  /** From 1. */
  readonly line: number;
  /** An unquoted value, exactly as written in the file. */
  readonly typed?: string;
}

export interface ConfigDocument {
  readonly file: string;
  readonly value: unknown;
  /** The format has list syntax, so strings are never split at commas. */
  readonly hasLists?: boolean;
  /** Takes a path as in `ConfigProblem`. Undefined if the file has no such key. */
  placeOf(path: string): Place | undefined;
}

/** `mysql-instances[0]`, `purge.interval` */
export function joinPath(path: string, key: string | number): string {
  if (typeof key === "number") return `${path}[${key}]`;
  return path === "" ? key : `${path}.${key}`;
}

/** The line of a path, or of its closest existing parent. */
export function lineOfPath(document: ConfigDocument | undefined, path: string): number | undefined {
  for (let at = path; at !== ""; at = at.slice(0, Math.max(at.lastIndexOf("."), at.lastIndexOf("["), 0))) {
    const place = document?.placeOf(at);
    if (place !== undefined) return place.line;
  }
  return undefined;
}

/** Wraps a value that does not come from a file. */
export function withoutPlaces(value: unknown, file: string): ConfigDocument {
  return { file, value, placeOf: () => undefined };
}

export function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}
