/**
 * Foreign keys need names that are unique in their schema, so pt-online-schema-change adds or removes leading underscores when it
 * copies a table. The target's table is altered in place and keeps the old names.
 */
import type { AlterTable, TableDefinition } from "@skein/mysql";

/** Returns the same object if no name changes. */
export function withKnownKeyNames(alter: AlterTable, { foreignKeys, checks, indexes }: TableDefinition): AlterTable {
  const stem = (name: string) => name.replace(/^_+/, "").toLowerCase();
  const changes = alter.changes.map((change) => {
    if ((change.kind !== "dropForeignKey" && change.kind !== "dropConstraint") || change.ifExists) return change;
    const candidates = change.kind === "dropConstraint" ? [...foreignKeys, ...checks, ...indexes] : foreignKeys;
    if (candidates.some(({ name }) => name.toLowerCase() === change.name.toLowerCase())) return change;
    const known = foreignKeys.find(({ name }) => stem(name) === stem(change.name));
    return known === undefined ? change : { ...change, name: known.name };
  });
  return changes.every((change, at) => change === alter.changes[at]) ? alter : { ...alter, changes };
}
