/** Validates a file's rules when it is read, rather than when the task runs. */

import { nearestWord } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { compileExpression } from "../expression/core/compile.ts";
import { ExpressionError } from "../expression/core/parse.ts";
import { createEventFilter, eventNames, unknownEvents } from "../filter/core/event-filter.ts";
import { PatternError, safeRegExp } from "../filter/core/name-pattern.ts";
import { createRouter } from "../filter/core/router.ts";
import { createTableFilter } from "../filter/core/table-filter.ts";
import { at } from "./place.ts";
import type { EventFilterRule, ExpressionFilterRule, RouteRule, TableFilterRules } from "./subtask-config.ts";

export function checkEventFilter(rule: EventFilterRule, where: string): void {
  at(`${where}.events`, () => {
    const [unknown] = unknownEvents(rule.events);
    if (unknown === undefined) return;
    const meant = nearestWord(unknown, eventNames);
    const hint = meant === null ? `use one of: ${[...eventNames].join(", ")}` : `did you mean "${meant}"?`;
    throw new RangeError(`${JSON.stringify(unknown)} is not an event name; ${hint}`);
  });
  withPatterns(where, () => createEventFilter([rule], { caseSensitive: false }));
}

export function checkRoute(rule: RouteRule, where: string): void {
  for (const [name, value] of [
    ["schema-pattern", rule.schemaPattern],
    ["target-schema", rule.targetSchema],
  ] as const)
    at(`${where}.${name}`, () => {
      if (value === "") throw new RangeError("is required");
    });
  withPatterns(where, () => createRouter([rule], { caseSensitive: false, sourceId: "" }));
  for (const [name, extraction] of [
    ["extract-table", rule.extractTable],
    ["extract-schema", rule.extractSchema],
    ["extract-source", rule.extractSource],
  ] as const)
    at(`${where}.${name}`, () => {
      if (extraction !== null && safeRegExp(extraction.regexp).groupCount === 0)
        throw new RangeError(`${JSON.stringify(extraction.regexp)} has no group; put the part that is the value in parentheses`);
    });
}

export function checkAllowList(rules: TableFilterRules, where: string): void {
  for (const [key, entries] of [
    ["do-tables", rules.doTables],
    ["ignore-tables", rules.ignoreTables],
  ] as const)
    for (const [index, { schema }] of entries.entries())
      at(`${where}.${key}[${index}]`, () => {
        if (schema === "") throw new RangeError('`db-name` is required; "*" stands for all databases');
      });
  withPatterns(where, () => createTableFilter(rules, { caseSensitive: false }));
}

export function checkExpression({ name, ...rule }: ExpressionFilterRule): void {
  if (rule.schema === "") throw dmErrors.expressionTable([name, "schema"]);
  if (rule.table === "") throw dmErrors.expressionTable([name, "table"]);
  const kinds = [
    ["insert-value-expr", rule.insertValueExpr !== ""],
    ["update-old-value-expr/update-new-value-expr", rule.updateOldValueExpr !== "" || rule.updateNewValueExpr !== ""],
    ["delete-value-expr", rule.deleteValueExpr !== ""],
  ] as const;
  const set = kinds.filter(([, isSet]) => isSet).map(([field]) => field);
  if (set.length > 1) throw dmErrors.expressionKinds([name, set]);
  for (const text of [rule.insertValueExpr, rule.updateOldValueExpr, rule.updateNewValueExpr, rule.deleteValueExpr]) {
    try {
      if (text !== "") compileExpression(text, null, (utc) => utc);
    } catch (error) {
      if (error instanceof ExpressionError) throw dmErrors.expressionGrammar([name, text, error.message]);
      throw error;
    }
  }
}

function withPatterns(where: string, compile: () => unknown): void {
  at(where, () => {
    try {
      compile();
    } catch (error) {
      if (error instanceof PatternError) throw new RangeError(error.message, { cause: error });
      throw error;
    }
  });
}
