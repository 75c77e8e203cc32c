/** The key of a table that the user made may be one that two rows of the source share for a moment. It alone would mix them up. */
import { findColumn, type IndexDefinition, isUnique, type TableDefinition } from "@skein/mysql";

/**
 * The columns to compare besides `key`, in lower case: none if it includes a key of the source. Null if the source has no key among the
 * `written` columns.
 */
export function tellingColumns(source: TableDefinition, key: IndexDefinition, written: { has(name: string): boolean }): string[] | null {
  const namesOf = ({ parts }: IndexDefinition) => parts.map(({ column }) => column?.toLowerCase() ?? "");
  const compared = new Set(namesOf(key));
  const lacking = source.indexes
    .filter(isUnique)
    .map((index) => namesOf(index).filter((name) => !compared.has(name)))
    .sort((a, b) => a.length - b.length);
  return lacking.find((names) => names.every((name) => written.has(name) && findColumn(source.columns, name)?.nullable === false)) ?? null;
}
