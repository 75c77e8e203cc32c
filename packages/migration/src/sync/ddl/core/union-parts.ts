import { type Connection, outlineStatement, type StatementOutline } from "@skein/mysql";

/** The tables that a MERGE table's option `UNION=(…)` names. */
export function unionParts(option: string, flavor: Connection["flavor"]): StatementOutline["names"] {
  return outlineStatement(`ALTER TABLE t ${option}`, { flavor })?.names.filter(({ role }) => role === "member") ?? [];
}
