/** A way back keeps its checkpoints on the old side, which is the task's source again after a return. */
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { backSuffix } from "../../config/way-back-names.ts";
import type { TableFilter } from "./table-filter.ts";

export function withoutBackTables(filter: TableFilter, { name, metaSchema }: Pick<SubtaskConfig, "name" | "metaSchema">): TableFilter {
  const prefix = `${name}${backSuffix}_`;
  return {
    schemaAllowed: (schema) => filter.schemaAllowed(schema),
    tableAllowed: (schema, table) => !(schema === metaSchema && table.startsWith(prefix)) && filter.tableAllowed(schema, table),
  };
}
