/** Why a table of the target may be meant to have rows that no source has. The target may hold their only copy. */
import { anyCase, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { isPlainName } from "../../filter/core/name-pattern.ts";
import { isByFilter, type Omission } from "../../target/core/omission.ts";
import type { TablePlace } from "../catalog.ts";

export type TableName = Pick<TablePlace, "schema" | "name">;

/** Null if such rows are plain differences. */
export type KeptRows = (pairing: { readonly sources: readonly TableName[]; readonly target: TableName }) => string | null;

/** `departed`: the sources that have written to the target, but are no longer in the task. */
export function keptRowsOf(subtasks: readonly SubtaskConfig[], departed: readonly string[], omissions: readonly Omission[]): KeptRows {
  // Kept rows leave the filtered table when it is renamed, and stay in its children when their keys are dropped.
  const hasFilters = subtasks.some(
    ({ filters, expressionFilters, filteredTables = [] }) => filters.length + expressionFilters.length + filteredTables.length > 0,
  );
  const hadFilters = omissions.some(isByFilter);
  const omitted = new Set(omissions.map(({ table }) => anyCase(table)));
  const isOmitted = ({ schema, name }: TableName) => [name, ""].some((each) => omitted.has(anyCase(quoteTable(schema, each))));
  const routes = subtasks.flatMap((config) => (onlyRenamesSchemas(config) ? [] : config.routes));
  const fits = (routed: string, name: string) => routed === "" || anyCase(routed) === anyCase(name);
  return ({ sources, target }) => {
    if (departed.length > 0) return `they may be those of source ${departed.join(" or ")}, which has left the task`;
    if (hasFilters) return "a filter may have kept them";
    if (hadFilters) return "a former filter may have kept them";
    if (sources.some(isOmitted)) return "`binlog skip` or `binlog replace` may have kept them";
    const isRouteTarget = routes.some(
      ({ targetSchema, targetTable }) => fits(targetSchema, target.schema) && fits(targetTable, target.name),
    );
    return subtasks.length > 1 || sources.length > 1 || isRouteTarget ? "they may be those of a shard that is gone" : null;
  };
}

export function onlyRenamesSchemas({ routes }: SubtaskConfig): boolean {
  return routes.every(
    ({ schemaPattern, targetSchema, targetTable }) =>
      targetTable === "" &&
      isPlainName(schemaPattern) &&
      routes.every((other) => other.targetSchema !== targetSchema || other.schemaPattern === schemaPattern),
  );
}
