/** Values that dump files print alike, although the source tells them apart. */
import type { TableDefinition } from "@skein/mysql";
import { confusesMembers } from "../../target/core/twin-members.ts";

export function inexactValues(
  { columns }: TableDefinition,
  target: TableDefinition,
  isOwnDump: boolean,
): { readonly key: string; readonly reason: string }[] {
  const found = [];
  if (!isOwnDump && columns.some(({ type }) => type.name === "float" && type.decimals === undefined))
    found.push({ key: "digits", reason: "other tools dump only six digits of a FLOAT" });
  if (columns.some(({ type }) => type.members?.includes("") === true))
    found.push({ key: "members", reason: "a dump does not tell the member '' of an ENUM or SET from the error value or the empty set" });
  if (target.columns.some(({ type }) => confusesMembers(type)))
    found.push({ key: "twins", reason: "a dump names the members of an ENUM or SET, and their collation may take two of them for one" });
  return found;
}
