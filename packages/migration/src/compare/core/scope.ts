/** Which of a source's tables are compared, and with what. */
import { anyCase, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { whereOf } from "../../copy/core/extra-args.ts";
import { createEventFilter, rowEvents } from "../../filter/core/event-filter.ts";
import { createOnlineTables } from "../../filter/core/online-ddl.ts";
import type { Route } from "../../filter/core/router.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { isMetaTable } from "../../target/core/meta-tables.ts";

export interface Scope {
  includes(schema: string, table: string): boolean;
  route(schema: string, table: string): Route;
  /** The task omits some of its rows or changes, so it is meant to differ. */
  readonly isFiltered: (schema: string, table: string) => boolean;
  /** The same for a sequence, which is copied whole and logs only inserts. */
  readonly isSequenceFiltered: (schema: string, name: string) => boolean;
  /** The task omits some of these changes, and with them their cascades. */
  readonly omits: (schema: string, table: string, action: "update" | "delete") => boolean;
  /** Named like a table of gh-ost or pt-online-schema-change. */
  isToolName(table: string): boolean;
}

/** `ignoresSurplus`: for a comparison that allows the target more rows, so that filtered deletes leave nothing that is meant to differ. */
export function scopeOfTask(config: SubtaskConfig, { ignoresSurplus = false } = {}): Scope {
  const { filter: tables, router } = selectionOf(config);
  const events = createEventFilter(config.filters, config);
  const online = createOnlineTables(config.shadowTableRules, config.trashTableRules);
  const isSame = (a: string, b: string) => (config.caseSensitive ? a === b : anyCase(a) === anyCase(b));
  const isFor = (rule: { schema: string; table: string }, schema: string, table: string) =>
    isSame(rule.schema, schema) && isSame(rule.table, table);
  const isListed = (schema: string, table: string) =>
    config.filteredTables?.some((name) => isSame(name, quoteTable(schema, table))) === true;
  const copiesSome = whereOf(config) !== "";
  const rules = config.expressionFilters.filter(
    (rule) => !ignoresSurplus || rule.insertValueExpr + rule.updateOldValueExpr + rule.updateNewValueExpr !== "",
  );
  const changes = rowEvents.filter((type) => !ignoresSurplus || type !== "delete");
  return {
    includes: (schema, table) => !(schema === config.metaSchema && isMetaTable(table)) && tables.tableAllowed(schema, table),
    route: (schema, table) => router.route(schema, table),
    isFiltered: (schema, table) =>
      copiesSome ||
      isListed(schema, table) ||
      rules.some((rule) => isFor(rule, schema, table)) ||
      changes.some((eventType) => events.decide({ schema, table, eventType }) === "ignore"),
    isSequenceFiltered: (schema, table) =>
      isListed(schema, table) ||
      rules.some((rule) => isFor(rule, schema, table) && rule.insertValueExpr !== "") ||
      events.decide({ schema, table, eventType: "insert" }) === "ignore",
    omits: (schema, table, action) =>
      events.decide({ schema, table, eventType: action }) === "ignore" ||
      config.expressionFilters.some(
        (rule) =>
          isFor(rule, schema, table) &&
          (action === "delete" ? rule.deleteValueExpr : rule.updateOldValueExpr + rule.updateNewValueExpr) !== "",
      ),
    isToolName: (table) => config.onlineDdl && online.classify(table).kind !== "real",
  };
}

export function scopeOfSchemas(schemas: readonly string[]): Scope {
  return {
    includes: (schema) => schemas.includes(schema),
    route: (schema, table) => ({ schema, table, extracted: [] }),
    isFiltered: () => false,
    isSequenceFiltered: () => false,
    omits: () => false,
    isToolName: () => false,
  };
}
