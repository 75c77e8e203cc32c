/** Routes that are valid, but do not do what they seem to say for the tables at hand. */
import { quoteTable } from "@skein/mysql";
import type { RouteRule } from "../../config/subtask-config.ts";
import { compilePattern, safeRegExp } from "../../filter/core/name-pattern.ts";
import { createRouter } from "../../filter/core/router.ts";
import type { Scope } from "../../filter/core/table-selection.ts";

type Tables = readonly { readonly schema: string; readonly table: string }[];

export function routeRisks(scope: Pick<Scope, "routes" | "caseSensitive" | "sourceId">, tables: Tables): string[] {
  const router = createRouter(scope.routes, scope);
  const byRule = Map.groupBy(tables, ({ schema, table }) => router.ruleOf(schema, table));
  return scope.routes.flatMap((rule) => [
    ...overruled(rule, byRule, scope.caseSensitive),
    ...groupReferences(rule),
    ...extractionRisks(rule, byRule.get(rule) ?? [], scope.sourceId),
  ]);
}

/** An exception that stands before the general rule is meant to win. */
function overruled(rule: RouteRule, byRule: ReadonlyMap<RouteRule | null, Tables>, caseSensitive: boolean): string[] {
  if (rule.tablePattern !== "") return [];
  const pattern = compilePattern(rule.schemaPattern, caseSensitive);
  return [...byRule].flatMap(([earlier, tables]) => {
    if (earlier?.tablePattern !== "" || earlier.targetSchema === rule.targetSchema) return [];
    const taken = tables.find(({ schema }) => pattern.matches(schema));
    const isException = tables.every(({ schema }) => pattern.matches(schema)) && byRule.has(rule);
    if (taken === undefined || isException) return [];
    return `routes: "${earlier.schemaPattern}" and "${rule.schemaPattern}" both match ${taken.schema}, which goes to ${earlier.targetSchema}; the first in route-rules applies, so put exceptions first`;
  });
}

function groupReferences({ schemaPattern, tablePattern, targetSchema, targetTable }: RouteRule): string[] {
  if (![schemaPattern, tablePattern].some((pattern) => /^~.*\(|\*/.test(pattern))) return [];
  return [targetSchema, targetTable]
    .filter((name) => /[$\\]\{?\d|\*/.test(name))
    .map(
      (name) =>
        `routes: the target "${name}" is taken literally, since nothing of the pattern can be put into it; write one route per name`,
    );
}

function extractionRisks(rule: RouteRule, tables: Tables, sourceId: string): string[] {
  const extractions = [
    ["extract-table", rule.extractTable, ({ table }: Tables[number]) => table],
    ["extract-schema", rule.extractSchema, ({ schema }: Tables[number]) => schema],
    ["extract-source", rule.extractSource, () => sourceId],
  ] as const;
  return extractions.flatMap(([key, extraction, nameOf]) => {
    if (extraction === null) return [];
    const regexp = safeRegExp(extraction.regexp);
    const matches = tables.map((each) => ({ name: quoteTable(each.schema, each.table), match: regexp.exec(nameOf(each)) }));
    const missed = matches.find(({ match }) => match === null);
    const cut = matches.find(({ match }) => match?.slice(2).some(Boolean));
    const about = `${key}: "${extraction.regexp}"`;
    return [
      missed && `${about} does not match for ${missed.name}, whose rows get an empty ${extraction.column}; letter case counts`,
      cut &&
        `${about} gives ${cut.name} the value "${cut.match?.[1] ?? ""}": only the first group counts, whereas TiDB DM joins all; put the whole value in one group, and write others as (?:…)`,
    ].filter((message) => message !== undefined);
  });
}
