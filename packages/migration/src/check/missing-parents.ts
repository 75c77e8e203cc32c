/** Replication writes without checking foreign keys, so a parent that the target lacks shows only when the application writes there. */
import type { CodedError } from "@skein/base";
import { type Connection, type ForeignKeyDefinition, quoteTable, quoteText, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { textLiteral } from "../target/core/meta-tables.ts";

/** `keys` are those of the source's table `own` whose parents may not have been migrated. */
export async function missingParentRisks(
  target: Pick<Connection, "mode" | "query">,
  own: TableDefinition,
  keys: readonly ForeignKeyDefinition[],
  there: TableDefinition,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const columnsOf = ({ columns }: ForeignKeyDefinition) => columns.join().toLowerCase();
  const literal = target.mode === "bytes" ? textLiteral : quoteText;
  const parts: string[] = [];
  for (const key of there.foreignKeys.filter((each) => keys.some((one) => columnsOf(one) === columnsOf(each)))) {
    const [schema, name] = [key.referencedSchema ?? there.schema, key.referencedTable];
    const sql = `SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${literal(schema)} AND TABLE_NAME = ${literal(name)}`;
    if ((await target.query(sql, signal)).rows.length === 0)
      parts.push(`foreign key ${key.name} refuses them, since ${quoteTable(schema, name)} is neither migrated nor in the target`);
  }
  return parts.length === 0 ? [] : [dmErrors.writesMayDiffer([quoteTable(own.schema, own.name), parts.join("; ")])];
}
