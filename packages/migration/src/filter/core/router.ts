/**
 * Routes: from a source's names to the target's. A table rule beats a schema rule; two table rules on one table are an error
 * (40080); of two schema rules the first applies. A rule without `target-table` keeps the table's name. extract-* adds columns whose values come from the names.
 */

import { mapUnionParts, type TableDefinition } from "@skein/mysql";
import type { RouteRule } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { compilePattern, isPlainName, safeRegExp } from "./name-pattern.ts";
import { memoizePair } from "./table-filter.ts";

export interface ExtractedValue {
  readonly column: string;
  readonly value: string;
}

export interface Route {
  readonly schema: string;
  readonly table: string;
  /** Columns at the end of the target table, with the value that each of this source table's rows gets. */
  readonly extracted: readonly ExtractedValue[];
}

export interface Router {
  /** Throws 40080 when more than one table rule matches. */
  route(schema: string, table: string): Route;
  /** The rule that `route` follows. */
  ruleOf(schema: string, table: string): RouteRule | null;
  /** For statements about the schema itself. Table rules play no part. */
  routeSchema(schema: string): string;
  /** Every schema of the target that a table of this one can go to. */
  schemasOf(schema: string): string[];
  /** Whether a table rule can send a table of this schema to `target`. `fold` spells a name as the target lists it. */
  mayFill(schema: string, target: Pick<Route, "schema" | "table">, fold?: (name: string) => string): boolean;
  /** The names in this schema that can end up as `target`. Those that a rule renames by a pattern cannot be listed. */
  sourcesOf(schema: string, target: Pick<Route, "schema" | "table">): { readonly names: readonly string[]; readonly isComplete: boolean };
}

/** Nothing tells where rows from before the task came from, unless the route extracts a value. One that names many tables suggests shards. */
export function suggestsEarlierShards(router: Router, schema: string, table: string): boolean {
  const rule = router.ruleOf(schema, table);
  if (rule === null || rule.targetTable === "" || router.route(schema, table).extracted.length > 0) return false;
  return !(isPlainName(rule.schemaPattern) && isPlainName(rule.tablePattern));
}

export function createRouter(rules: readonly RouteRule[], options: { readonly caseSensitive: boolean; readonly sourceId: string }): Router {
  const compiled = rules.map((rule) => {
    const extract = (part: RouteRule["extractTable"]) => (part === null ? null : { column: part.column, regexp: safeRegExp(part.regexp) });
    return {
      given: rule,
      schema: compilePattern(rule.schemaPattern, options.caseSensitive),
      table: rule.tablePattern === "" ? null : compilePattern(rule.tablePattern, options.caseSensitive),
      targetSchema: rule.targetSchema,
      targetTable: rule.targetTable,
      extractors: [
        { rule: extract(rule.extractTable), of: (_schema: string, table: string) => table },
        { rule: extract(rule.extractSchema), of: (schema: string) => schema },
        { rule: extract(rule.extractSource), of: () => options.sourceId },
      ],
    };
  });
  const tableRules = compiled.filter(({ table }) => table !== null);
  const schemaRules = compiled.filter(({ table }) => table === null);
  const routeSchema = (schema: string) => schemaRules.find((rule) => rule.schema.matches(schema))?.targetSchema || schema;
  const tableRulesOf = (schema: string) => tableRules.filter((rule) => rule.schema.matches(schema));

  const ruleOf = (schema: string, table: string) => {
    const matching = tableRulesOf(schema).filter((rule) => rule.table?.matches(table) === true);
    if (matching.length > 1) throw dmErrors.routeConflict([schema, table]);
    return matching[0] ?? schemaRules.find((candidate) => candidate.schema.matches(schema));
  };
  const decide = (schema: string, table: string): Route => {
    const rule = ruleOf(schema, table);
    if (rule === undefined) return { schema, table, extracted: [] };
    const extracted = rule.extractors.flatMap(({ rule: extractor, of }) => {
      if (extractor === null) return [];
      const match = extractor.regexp.exec(of(schema, table));
      return [{ column: extractor.column, value: match?.[1] ?? "" }];
    });
    return {
      schema: rule.targetSchema === "" ? schema : rule.targetSchema,
      table: rule.targetTable === "" ? table : rule.targetTable,
      extracted,
    };
  };
  return {
    route: memoizePair(decide),
    ruleOf: (schema, table) => ruleOf(schema, table)?.given ?? null,
    routeSchema,
    schemasOf: (schema) => [routeSchema(schema), ...tableRulesOf(schema).map((rule) => rule.targetSchema || schema)],
    mayFill: (schema, target, fold = (name) => name) =>
      tableRulesOf(schema).some(
        (rule) =>
          fold(rule.targetSchema || schema) === fold(target.schema) &&
          (rule.targetTable === "" ? rule.table?.matches(target.table) === true : fold(rule.targetTable) === fold(target.table)),
      ),
    sourcesOf: (schema, target) => {
      const patterns = tableRulesOf(schema)
        .filter((rule) => (rule.targetSchema || schema) === target.schema && rule.targetTable === target.table)
        .flatMap((rule) => rule.table?.text ?? []);
      const renamed = patterns.filter(isPlainName);
      const isRenamedAway = renamed.length > 0 && decide(schema, target.table).table !== target.table;
      return { names: [...new Set(isRenamedAway ? renamed : [...renamed, target.table])], isComplete: renamed.length === patterns.length };
    },
  };
}

/**
 * Undoes the routing of foreign keys, for a table that has its name from the source and its keys from the target. Many shards may be routed
 * to a parent, so those that `known` references come first, and then the one next to the table.
 */
export function withSourceKeys(
  table: TableDefinition,
  router: Router,
  known: TableDefinition | undefined,
  others: readonly TableDefinition[] = [],
): TableDefinition {
  const { schema } = table;
  const home = router.route(schema, table.name).schema;
  const parents = (known?.foreignKeys ?? []).map((key) => ({ schema: key.referencedSchema ?? schema, name: key.referencedTable }));
  const foreignKeys = table.foreignKeys.map((key) => {
    const candidates = [...parents, ...others.filter((other) => other.schema === schema), { schema, name: key.referencedTable }, ...others];
    const parent = candidates.find((each) => {
      const to = router.route(each.schema, each.name);
      return to.schema === (key.referencedSchema ?? home) && to.table === key.referencedTable;
    });
    return parent === undefined
      ? key
      : { ...key, referencedSchema: parent.schema === schema ? null : parent.schema, referencedTable: parent.name };
  });
  return { ...table, foreignKeys };
}

/** Points a source table's foreign keys, and a MERGE table's parts, at their names in the target. */
export function withRoutedReferences(table: TableDefinition, router: Router): TableDefinition {
  const foreignKeys = table.foreignKeys.map((key) => {
    const to = router.route(key.referencedSchema ?? table.schema, key.referencedTable);
    return { ...key, referencedSchema: to.schema, referencedTable: to.table };
  });
  return mapUnionParts({ ...table, foreignKeys }, ({ schema, name }) => {
    const to = router.route(schema, name);
    return { schema: to.schema, name: to.table };
  });
}
