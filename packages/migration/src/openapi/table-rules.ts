/**
 * The OpenAPI form of a source's tables, routes and filters: one rule per allow-list entry, with the route and filters that share its
 * patterns. Settings that rules cannot express survive an update.
 */
import { isDeepStrictEqual } from "node:util";
import { checkShape } from "@skein/base";
import { type FilterShape, type RouteShape, routeKeys } from "../config/rule-keys.ts";
import type { InstanceShape, TaskShape } from "../config/task-keys.ts";
import { dmErrors } from "../errors.ts";
import { isPlainName } from "../filter/core/name-pattern.ts";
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
    const routeNames = sameTables(instance["route-rules"], shape.routes, each);
    const route = decidingRoute(shape, routeNames);
    for (const name of routeNames) routes.add(name);
    const names = ignoringFilters(shape, instance, each);
    for (const name of names) filters.add(name);
    return {
      source: { source_name: instance["source-id"], ...each },
      ...(route === undefined ? {} : { target: { schema: route["target-schema"], table: route["target-table"] } }),
      ...(names.length === 0 ? {} : { binlog_filter_rule: names }),
    };
  });
  return { rules, routes, filters };
}

/** A task file often has a route for a database and one for all its tables. The second decides where rows go. */
function decidingRoute(shape: TaskShape, names: readonly string[]): RouteShape | undefined {
  const routes = names.map((name) => shape.routes[name] as RouteShape);
  return routes.find((route) => route["table-pattern"] !== "") ?? routes[0];
}

/** A rule can only say what to ignore. */
function ignoringFilters(shape: TaskShape, instance: InstanceShape, pattern: RulePattern): string[] {
  return sameTables(instance["filter-rules"], shape.filters, pattern).filter((name) => shape.filters[name]?.action === "Ignore");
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

/** Throws 49001 for a rule that would have no effect, and so leave its tables behind. */
export function checkRuleSources(task: ApiTask, former: ApiTask["source_config"]["source_conf"]): void {
  const known = new Set([...task.source_config.source_conf, ...former].map(({ source_name }) => source_name));
  const stray = task.table_migrate_rule.find(({ source }) => !known.has(source.source_name));
  if (stray !== undefined)
    throw dmErrors.openapiCommon([
      `\`table_migrate_rule\` has a rule for source ${stray.source.source_name}, which is not in \`source_conf\`; add the source there, or correct the rule`,
    ]);
}

/** Warnings for the filters that apply to no table, since no rule names them. */
export function idleFilters({ binlog_filter_rule = {}, table_migrate_rule }: ApiTask): string[] {
  const named = new Set(table_migrate_rule.flatMap((rule) => rule.binlog_filter_rule ?? []));
  return Object.keys(binlog_filter_rule)
    .filter((name) => !named.has(name))
    .map((name) => `filter ${name} has no effect, since no \`table_migrate_rule\` names it in its \`binlog_filter_rule\``);
}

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

  const list = shape["block-allow-list"][instance["block-allow-list"]] ?? emptyList;
  const listName = `of ${source}`;
  const patterns = given.map((rule) => rule.source);
  shape["block-allow-list"][listName] = changedList(list, patterns, source);
  const own = isNew ? { ...instance, "route-rules": [], "filter-rules": [] } : instance;
  return {
    ...instance,
    "route-rules": changeRoutes(shape, own, before.routes, given),
    "filter-rules": changeFilters(shape, own, before.filters, given, task),
    "block-allow-list": listName,
  };
}

const patternOf = ({ schema, table }: RulePattern) => ({ "schema-pattern": schema, "table-pattern": table });

/** Routes keep their patterns and their order, since a table's route beats a database's, and of two for a database the first applies. */
function changeRoutes(shape: TaskShape, instance: InstanceShape, shown: ReadonlySet<string>, given: readonly TableMigrateRule[]): string[] {
  const present = instance["route-rules"];
  const successors = new Map(present.filter((name) => !shown.has(name)).map((name) => [name, name]));
  const exceptions: string[] = [];
  const added: string[] = [];
  const claimed = new Set<string>();
  for (const [index, { source, target: { schema = "", table = "" } = {} }] of given.entries()) {
    if (schema + table === "") continue;
    const name = `${instance["source-id"]} ${index}`;
    const own = sameTables(present, shape.routes, source);
    const deciding = decidingRoute(shape, own);
    const isKept = deciding?.["target-schema"] === schema && deciding["target-table"] === table;
    const free = own.filter((each) => !claimed.has(each));
    for (const each of free) {
      const route = shape.routes[each] as RouteShape;
      const targetTable = route === deciding ? table : route["target-table"];
      shape.routes[`${name} ${each}`] = isKept ? route : { ...route, "target-schema": schema, "target-table": targetTable };
      successors.set(each, `${name} ${each}`);
      claimed.add(each);
    }
    if (free.length > 0 || isKept) continue;
    shape.routes[name] = { ...noRoute, ...patternOf(source), "target-schema": schema, "target-table": table };
    // A route for one database would never apply behind a pattern that covers it.
    (present.length > 0 && source.table === "" && isPlainName(source.schema) ? exceptions : added).push(name);
  }
  return [...exceptions, ...present.flatMap((name) => successors.get(name) ?? []), ...added];
}

function changeFilters(
  shape: TaskShape,
  instance: InstanceShape,
  shown: ReadonlySet<string>,
  given: readonly TableMigrateRule[],
  task: ApiTask,
): string[] {
  const names = given.flatMap(({ source, binlog_filter_rule = [] }, index) =>
    binlog_filter_rule.map((wanted) => {
      const filter = task.binlog_filter_rule?.[wanted];
      if (filter === undefined) throw new Error(`filter rule name ${wanted} not found.`);
      const name = `${instance["source-id"]} ${index} ${wanted}`;
      // A rule shows "" and "*" alike, but only the first covers statements about the database itself.
      const present = ignoringFilters(shape, instance, source).includes(wanted) ? shape.filters[wanted] : undefined;
      const lists = { events: [...(filter.ignore_event ?? [])], "sql-pattern": [...(filter.ignore_sql ?? [])] };
      shape.filters[name] = { ...(present ?? patternOf(source)), ...lists, action: "Ignore" };
      return name;
    }),
  );
  return [...instance["filter-rules"].filter((name) => !shown.has(name)), ...names];
}
