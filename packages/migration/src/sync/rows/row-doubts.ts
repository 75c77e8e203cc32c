/** Warnings for changes of rows that may not have had the effect that they had in the source. Cheap enough to call for every event. */

import { quoteTable, type RowsEvent, type TableMap } from "@skein/mysql";
import { type Scope, scopeOfTask } from "../../compare/core/scope.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { tableKind } from "../../copy/core/row-rules.ts";
import { dmErrors } from "../../errors.ts";
import { comparedKey, surplusKey } from "../../target/row-warning-store.ts";
import type { ComparisonQueue } from "../guards/core/altered-tables.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import type { EventPlace } from "../log/core/log-order.ts";
import type { CopyWatermarks, Tables } from "../tables/tables.ts";
import { CopiedApart } from "./core/copied-apart.ts";
import type { TablePlan } from "./core/table-plan.ts";

export interface RowDoubtsOptions {
  readonly config: SubtaskConfig;
  readonly warnings: RowWarnings;
  /** Null if the tables are meant to differ. */
  readonly altered: ComparisonQueue | null;
  readonly copy: CopyWatermarks | null;
  readonly tables: Pick<Tables, "isCopied" | "isWanted">;
}

export class RowDoubts {
  readonly #options: RowDoubtsOptions;
  readonly #scope: Scope;
  readonly #apart: CopiedApart;
  /** A table gets a new map when it is created or truncated. */
  readonly #bulkLoaded = new WeakSet<TableMap>();

  constructor(options: RowDoubtsOptions) {
    this.#options = options;
    this.#scope = scopeOfTask(options.config);
    this.#apart = new CopiedApart(copiedTables(options.copy));
  }

  /** Call when replication first follows a copy. Its samples would take long to reach every row of a large table. */
  compareCopied(isOtherVersion: boolean): void {
    const { copy, altered, warnings } = this.#options;
    for (const { definition } of copiedTables(copy)) {
      const { schema, name, columns, indexes } = definition;
      const route = this.#scope.route(schema, name);
      const isInDoubt = warnings.get(comparedKey(quoteTable(route.schema, route.table))) !== null;
      const isComputed = columns.some(({ generated }) => generated !== undefined && (generated.stored || isOtherVersion));
      if (isInDoubt || isComputed) altered?.add([{ schema, name }], isInDoubt || indexes.some(({ kind }) => kind === "primary"));
    }
  }

  /** For every event, whether it is applied or not. A cascade is right only if all its tables' copies have it, or none has. */
  read({ table: map, action, foreignKeyChecks, uniqueChecks, hasCascades }: RowsEvent, { end, gtid }: EventPlace): void {
    const { schema, table } = map;
    if (action === "insert" && !foreignKeyChecks && !uniqueChecks) this.#sampleBulkLoad(map);
    if (action === "insert" || !foreignKeyChecks || hasCascades === true) return;
    const { tables } = this.#options;
    for (const child of this.#apart.below(schema, table)) {
      if (tables.isCopied(child.schema, child.name, end, gtid) === tables.isCopied(schema, table, end, gtid)) continue;
      if (tables.isWanted(schema, table) && tables.isWanted(child.schema, child.name))
        this.#warn(child.schema, child.name, `${quoteTable(schema, table)} cascades into it, and changed between the copies of the two`);
    }
  }

  /** An update or delete by one of these plans, all for one table of the target, found no row. */
  missed(plans: readonly TablePlan[]): void {
    const [plan] = plans;
    if (plan === undefined || this.#options.altered === null) return;
    if (plans.some(({ sourceSchema, sourceTable }) => this.#scope.isFiltered(sourceSchema, sourceTable))) return;
    this.#untilCompared(plan, "an update or delete did not find its row there");
  }

  raced(plan: TablePlan): void {
    this.#untilCompared(plan, "a delete met equal rows that another source or task was writing, and could not be rolled back");
  }

  /** The table's copy may already hold this change. */
  replayed(plan: TablePlan, action: RowsEvent["action"]): void {
    this.#mayBeRepeated(plan, action, "it was changed during a copy that was not a snapshot");
  }

  /** The task was started in safe mode after this change was logged, as when the position of the target's rows is not known exactly. */
  overlapped(plan: TablePlan, action: RowsEvent["action"]): void {
    this.#mayBeRepeated(plan, action, "the target may have had a change before the task started in safe mode");
  }

  /** An earlier run may have been interrupted in this change. Safe mode repairs only whole rows with a key. */
  interrupted(plan: TablePlan, isPartial: boolean): void {
    if (plan.isTransactional || plan.isSequence || (plan.key !== null && !isPartial)) return;
    this.#untilCompared(plan, "the task was interrupted, and without transactions a change may be applied twice");
  }

  /** A change is left out because it precedes the table's copy. */
  skipped(schema: string, table: string): void {
    const definition = this.#options.copy?.table(schema, table)?.definition;
    if (definition != null && tableKind(definition) === "merge")
      this.#warn(schema, table, "it was written to while the parts of this MERGE table were copied");
  }

  /** When such a load into an empty table fails, MariaDB undoes all of it, but may log its rows. */
  #sampleBulkLoad(map: TableMap): void {
    const { tables, altered } = this.#options;
    if (this.#bulkLoaded.has(map)) return;
    this.#bulkLoaded.add(map);
    if (tables.isWanted(map.schema, map.table)) altered?.addRoutine([{ schema: map.schema, name: map.table }]);
  }

  #mayBeRepeated(plan: TablePlan, action: RowsEvent["action"], cause: string): void {
    if (plan.cascades && action !== "insert")
      this.#warn(plan.sourceSchema, plan.sourceTable, `${cause}, so the tables that cascades join to it may differ too`);
    if (plan.key === null && !plan.isSequence) this.#untilCompared(plan, `${cause}, and without a key the change may be applied twice`);
  }

  #untilCompared({ sourceSchema: schema, sourceTable: name }: TablePlan, reason: string): void {
    const { warnings, altered } = this.#options;
    const route = this.#scope.route(schema, name);
    const id = quoteTable(route.schema, route.table);
    // Each further change would start the comparison again.
    if (warnings.get(surplusKey(id)) !== null || dmErrors.comparedRowsDiffer.is(warnings.get(comparedKey(id)))) return;
    warnings.raise(surplusKey(id), () => dmErrors.rowsInDoubt([id, reason]));
    altered?.add([{ schema, name }], true);
  }

  #warn(schema: string, table: string, reason: string): void {
    const name = quoteTable(schema, table);
    this.#options.warnings.raise(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  }
}

function copiedTables(copy: CopyWatermarks | null) {
  const copied = (copy?.tables ?? []).flatMap(({ schema, table }) => copy?.table(schema, table) ?? []);
  return copied.flatMap(({ definition, low }) => (definition === null ? [] : { definition, low }));
}
