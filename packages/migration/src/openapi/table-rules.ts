/**
 * The OpenAPI form of a source's tables, routes and filters: one rule per allow-list entry, with the route and filters that share its
 * patterns. Settings that rules cannot express survive an update.
 */
import { isDeepStrictEqual } from "node:util";
import { checkShape } from "@skein/base";
import { type FilterShape, type RouteShape, routeKeys } from "../config/rule-keys.ts";
import type { InstanceShape, TaskShape } from "../config/task-keys.ts";
import type { ApiTask, BinlogFilterRule, TableMigrateRule } from "./api-task.ts";
import { changedList, emptyList, everyTable, type RulePattern } from "./changed-list.ts";

interface ShownRules {
  readonly rules: readonly TableMigrateRule[];
  /** Names of the routes and filters that they stand for. */
  readonly routes: ReadonlySet<string>;
  readonly filters: ReadonlySet<string>;
}

export function rulesOf(shape: TaskShape, instance: InstanceShape): ShownRules {
  const list = shape["block-allow-list"][instance["block-allow-list"]];
  const tables = [
    ...(list?.["do-tables"] ?? []).map((each) => ({ schema: each["db-name"], table: each["tbl-name"] })),
    ...(list?.["do-dbs"] ?? []).map((schema) => ({ schema, table: "" })),
  ];
  const routes = new Set<string>();
  const filters = new Set<string>();
  const rules = (tables.length === 0 ? [{ schema: "*", table: "" }] : tables).map((each): TableMigrateRule => {
    const [routeName] = sameTables(instance["route-rules"], shape.routes, each);
    const route = shape.routes[routeName ?? ""];
    if (routeName !== undefined) routes.add(routeName);
    const names = sameTables(instance["filter-rules"], shape.filters, each);
    for (const name of names) filters.add(name);
    return {
      source: { source_name: instance["source-id"], ...each },
      ...(route === undefined ? {} : { target: { schema: route["target-schema"], table: route["target-table"] } }),
      ...(names.length === 0 ? {} : { binlog_filter_rule: names }),
    };
  });
  return { rules, routes, filters };
}

/** The rules among `names` that are for exactly these patterns. */
function sameTables<T extends RouteShape | FilterShape>(
  names: readonly string[],
  blocks: Readonly<Record<string, T>>,
  { schema, table }: RulePattern,
): string[] {
  return names.filter((name) => {
    const rule = blocks[name];
    return rule?.["schema-pattern"] === schema && everyTable(rule["table-pattern"]) === everyTable(table);
  });
}

const noRoute = checkShape(routeKeys.schema, {}, "routes");

export const apiFilterOf = (filter: FilterShape): BinlogFilterRule => ({ ignore_event: filter.events, ignore_sql: filter["sql-pattern"] });

/** Takes over the rules of one source where they differ from those that were shown. Changes `shape`, which is the caller's own. */
export function changeRules(shape: TaskShape, instance: InstanceShape, task: ApiTask, isNew: boolean): InstanceShape {
  const source = instance["source-id"];
  const given = task.table_migrate_rule.filter((rule) => rule.source.source_name === source);
  const before = rulesOf(shape, instance);
  const withFilters = (rules: readonly TableMigrateRule[], filterOf: (name: string) => BinlogFilterRule | undefined) =>
    rules.map((rule) => ({ ...rule, binlog_filter_rule: (rule.binlog_filter_rule ?? []).map(filterOf) }));
  const isShown = isDeepStrictEqual(
    withFilters(given, (name) => task.binlog_filter_rule?.[name]),
    withFilters(before.rules, (name) => apiFilterOf(shape.filters[name] as FilterShape)),
  );
  if (isShown && !isNew) return instance;

  const routeNames = isNew ? [] : instance["route-rules"].filter((name) => !before.routes.has(name));
  const filterNames = isNew ? [] : instance["filter-rules"].filter((name) => !before.filters.has(name));
  for (const [index, { source: from, target, binlog_filter_rule = [] }] of given.entries()) {
    const pattern = { "schema-pattern": from.schema, "table-pattern": from.table };
    if (target !== undefined && `${target.schema ?? ""}${target.table ?? ""}` !== "") {
      const name = `${source} ${index}`;
      const [present = ""] = sameTables(instance["route-rules"], shape.routes, from);
      shape.routes[name] = {
        ...(shape.routes[present] ?? noRoute),
        ...pattern,
        "target-schema": target.schema ?? "",
        "target-table": target.table ?? "",
      };
      routeNames.push(name);
    }
    for (const wanted of binlog_filter_rule) {
      const filter = task.binlog_filter_rule?.[wanted];
      if (filter === undefined) throw new Error(`filter rule name ${wanted} not found.`);
      const name = `${source} ${index} ${wanted}`;
      const action = shape.filters[wanted]?.action ?? "Ignore";
      shape.filters[name] = { ...pattern, events: [...(filter.ignore_event ?? [])], "sql-pattern": [...(filter.ignore_sql ?? [])], action };
      filterNames.push(name);
    }
  }
  const list = shape["block-allow-list"][instance["block-allow-list"]] ?? emptyList;
  const listName = `of ${source}`;
  const patterns = given.map((rule) => rule.source);
  shape["block-allow-list"][listName] = changedList(list, patterns, source);
  return { ...instance, "route-rules": routeNames, "filter-rules": filterNames, "block-allow-list": listName };
}
