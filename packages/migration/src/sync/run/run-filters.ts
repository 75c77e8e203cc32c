/** The task's event and expression filters, as one run applies them. */

import { scopeOfTask } from "../../compare/core/scope.ts";
import { createExpressionFilter } from "../../expression/core/expression-filter.ts";
import { concernsRows, createEventFilter } from "../../filter/core/event-filter.ts";
import { FilterEffects } from "../ddl/core/filter-effects.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { defaultZone } from "../ddl/time-zones.ts";
import { Omissions } from "../omissions.ts";
import type { Run } from "./open-run.ts";
import type { UnitParts } from "./unit-parts.ts";

export type RunFilters = Readonly<Awaited<ReturnType<typeof createRunFilters>>>;

export async function createRunFilters({ world, config, copy, guards }: UnitParts, run: Run, signal: AbortSignal) {
  const { stored, store, earlierCopy, target, flavor } = run;
  const { caseSensitive, filters, expressionFilters, timezone } = config;
  const wereIdle = stored.global === null ? (copy ?? earlierCopy) !== null : stored.global.areFiltersIdle === true;
  const filterEffects = new FilterEffects(config, wereIdle, (areFiltersIdle) => store.keep({ areFiltersIdle }));
  const omissions = new Omissions(target, config);
  await omissions.load(signal);
  omissions.inherit(config.filteredTables ?? []);
  const eventFilter = filterEffects.watch(createEventFilter(filters, { caseSensitive }));
  const { isFiltered, isSequenceFiltered } = scopeOfTask(config);
  const filterZone = timezone !== "" || expressionFilters.length === 0 ? timezone : await defaultZone(target, signal);
  return {
    filterEffects,
    eventFilter,
    operatorFilter: createEventFilter(
      filters.filter(({ action }) => action !== "Error"),
      { caseSensitive },
    ),
    expressionFilter: createExpressionFilter(expressionFilters, {
      caseSensitive,
      timezone: filterZone,
      judged: guards.filters?.judged,
      nowMs: () => world.clock.nowMs(),
      isMariadb: flavor === "mariadb",
    }),
    filterZone,
    isFiltered,
    isSequenceFiltered,
    omitsCascades: filters.some(concernsRows) || expressionFilters.some(({ deleteValueExpr }) => deleteValueExpr !== ""),
    omissions,
    isMeantToKeepRows: ({ schema, name }: PlaceName) =>
      isFiltered(schema, name) ||
      (!filterEffects.areIdle && eventFilter.hasRulesFor(schema, name)) ||
      omissions.causesOf({ schema, name }).includes("inherited"),
  };
}
