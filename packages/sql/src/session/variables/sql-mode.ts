import { notSupported } from "@skein/expression";
import { sqlModeNames } from "@skein/mysql";
import { sessionErrors } from "../errors.ts";

export const defaultSqlMode =
  "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION";

/** In the order in which MySQL prints them. */
const knownModes = sqlModeNames(-1n, "mysql");

const combinations = new Map([
  ["ANSI", ["REAL_AS_FLOAT", "PIPES_AS_CONCAT", "ANSI_QUOTES", "IGNORE_SPACE", "ONLY_FULL_GROUP_BY"]],
  [
    "TRADITIONAL",
    ["STRICT_TRANS_TABLES", "STRICT_ALL_TABLES", "NO_ZERO_IN_DATE", "NO_ZERO_DATE", "ERROR_FOR_DIVISION_BY_ZERO", "NO_ENGINE_SUBSTITUTION"],
  ],
]);

const supportedModes = new Set([
  ...[...combinations].flat(2),
  "NO_AUTO_VALUE_ON_ZERO",
  "NO_BACKSLASH_ESCAPES",
  "NO_AUTO_CREATE_USER",
  "NO_DIR_IN_CREATE",
  "ALLOW_INVALID_DATES",
]);

export function normalizeSqlMode(value: string): string {
  const given = value === "0" ? [] : (value.toUpperCase().match(/[^,\s]+/g) ?? []);
  for (const mode of given) {
    if (!knownModes.includes(mode)) throw sessionErrors.wrongValue("sql_mode", mode);
    if (!supportedModes.has(mode)) throw notSupported(`the SQL mode ${mode}`);
  }
  const modes = new Set(given.flatMap((mode) => [mode, ...(combinations.get(mode) ?? [])]));
  return knownModes.filter((mode) => modes.has(mode)).join(",");
}
