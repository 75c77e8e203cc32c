/** Reads the target's parents of a table whose route extracts values. */
import type { TableDefinition } from "@skein/mysql";
import { tableName } from "../shard/core/group.ts";
import type { DdlHandlerOptions } from "../sync/ddl/ddl-options.ts";
import { withExtractedColumns } from "./core/columns.ts";
import { type ExtractedReference, extractedReference } from "./core/references.ts";

/** `table` is the source's. */
export async function readExtractedReferences(
  { router, tables }: Pick<DdlHandlerOptions, "router" | "tables">,
  table: TableDefinition,
  signal: AbortSignal,
): Promise<ExtractedReference[]> {
  const child = router.route(table.schema, table.name);
  const references: ExtractedReference[] = [];
  for (const key of child.extracted.length === 0 ? [] : table.foreignKeys) {
    const parent = router.route(key.referencedSchema ?? table.schema, key.referencedTable);
    // A table that is being created may be its own parent.
    const created = tableName(parent) === tableName(child) ? withExtractedColumns(table, child) : null;
    const there = (await tables.targetDefinition(parent.schema, parent.table, signal)) ?? created;
    const reference = there && extractedReference(key, { child, parent }, there);
    if (reference !== null) references.push(reference);
  }
  return references;
}
