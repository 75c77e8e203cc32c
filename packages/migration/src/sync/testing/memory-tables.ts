/** The real `Tables` for a source and a target in memory, whose events hold rows and not bytes. */
import { createSchemaTracker, type RowDecoder, type TableDefinition } from "@skein/mysql";
import { emptyTableFilter } from "../../config/subtask-config.ts";
import { createExpressionFilter } from "../../expression/core/expression-filter.ts";
import { createEventFilter } from "../../filter/core/event-filter.ts";
import { createRouter } from "../../filter/core/router.ts";
import { createTableFilter } from "../../filter/core/table-filter.ts";
import type { Target } from "../../target/target.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import type { LogReaderOptions } from "../log/log-reader.ts";
import { foreignKeyRoles } from "../rows/core/foreign-key-roles.ts";
import { type CopyWatermarks, type TableState, Tables } from "../tables/tables.ts";
import { TargetDefinitions } from "../tables/target-definitions.ts";
import type { MemoryRowsEvent } from "./memory-source.ts";

const decode: RowDecoder["decode"] = (event) => [...(event as MemoryRowsEvent).rows];
const decoder: RowDecoder = { columnNames: null, decode, decodePartial: decode, isComplete: () => true };
const withDecoder = (state: TableState): TableState => ({ ...state, rows: state.rows && { ...state.rows, decoder } });
const unused = () => Promise.reject(new Error("the copy has every table's definition"));

/** The target's tables are defined as the copy found the source's. */
export function memoryTables(
  target: Target,
  order: LogOrder,
  copy: CopyWatermarks,
  definitions: readonly TableDefinition[],
): LogReaderOptions["tables"] {
  const names = { caseSensitive: true, sourceId: target.sourceId };
  const roles = foreignKeyRoles(
    definitions.flatMap(({ name, foreignKeys }) =>
      foreignKeys.map(({ referencedTable, onDelete = "", onUpdate = "" }) => ({
        child: name,
        parent: referencedTable,
        onDelete,
        onUpdate,
      })),
    ),
  );
  const targets = new (class extends TargetDefinitions {
    override refresh = async (_schema: string, table: string) => definitions.find(({ name }) => name === table) ?? null;
    override role = async (_schema: string, table: string) => roles.get(table) ?? "none";
  })({ target, foldName: (name) => name });
  const tracker = createSchemaTracker({ flavor: "mariadb" });
  for (const { schema, charset, collation } of definitions) tracker.setSchema({ name: schema, charset, collation });
  const tables = new Tables({
    order,
    copy,
    tracker,
    target,
    targets,
    source: unused,
    readPattern: unused,
    pending: { list: unused },
    sourceFlavor: "mariadb",
    filter: createTableFilter(emptyTableFilter, names),
    router: createRouter([], names),
    eventFilter: createEventFilter([], names),
    expressionFilter: createExpressionFilter([], { ...names, timezone: "+00:00", nowMs: () => 0 }),
    online: null,
    saved: new Map(),
    shards: null,
  });
  tables.repeatCascades();
  return {
    repeatsCascades: true,
    repeatCascades: () => tables.repeatCascades(),
    isCopied: (...args) => tables.isCopied(...args),
    cached: (map, at) => {
      const state = tables.cached(map, at);
      return state && withDecoder(state);
    },
    resolve: async (...args) => withDecoder(await tables.resolve(...args)),
  };
}
