/** Filters judge one table and one kind of event at a time. Cascades and partitions remove rows in ways that they do not see, and a row without a key is found by its values. */

import type { CodedError } from "@skein/base";
import {
  anyCase,
  type ColumnType,
  findColumn,
  type IndexDefinition,
  ignoresForeignKeys,
  isUnique,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { disputedColumns, plainUseOf } from "../../expression/core/disputed-columns.ts";
import { mayReadColumn, ruleExpressions, ruleText } from "../../expression/core/rule-text.ts";
import { nearestCollation } from "../../expression/core/values.ts";
import { createEventFilter, type EventFilter, rowEvents } from "../../filter/core/event-filter.ts";
import type { PlaceName } from "../../sync/ddl/core/written-statement.ts";
import { isCascading } from "../../sync/rows/core/foreign-key-roles.ts";

/** `existing` is null if the target has no such table yet. */
export type FilterRisks = (source: TableDefinition, existing: TableDefinition | null, logsCascades: boolean) => CodedError[];

type Filters = Pick<SubtaskConfig, "filters" | "expressionFilters" | "caseSensitive"> & { readonly where?: string };
type Change = (typeof rowEvents)[number];

/** Searched in the text of an `sql-pattern`. After ON and OR these words belong to DDL. */
const verbs = { insert: /(?<!\bOR\W+)\b(?:INSERT|REPLACE)\b/i, update: /(?<!\bON\W+)\bUPDATE\b/i, delete: /(?<!\bON\W+)\bDELETE\b/i };

/** Functions on whose results a source may disagree with a filter. */
const disputed: readonly (readonly [RegExp, (filter: string) => string])[] = [
  // The servers find only text that has as many bytes as the text they look for.
  [
    /\b(?:INSTR|LOCATE|POSITION)\s*\(/i,
    (filter) => `the search in filter ${filter} ignores accents where the collation does, unlike the source's; LIKE agrees with the source`,
  ],
  [
    /\bJSON_VALUE\s*\([^()]*\)\s*IS\b/i,
    (filter) =>
      `JSON_VALUE in filter ${filter} is NULL for arrays and objects, unlike in MySQL 8.0; JSON_EXTRACT tells whether a member exists`,
  ],
];
const readsBytes = /\b(?:(?:(?:OCTET_|BIT_)?LENGTH|CRC32|MD5|SHA[12]?|HEX|ASCII|ORD|TO_BASE64)\s*\(|BINARY\b)/i;

/** A collation that filters lack is replaced by one of UTF-8. */
function keepsBytes({ charset, collation }: ColumnType): boolean {
  if (charset === "latin1") return nearestCollation(collation ?? "").startsWith("latin1");
  return /^(?:utf8\w*|ascii|binary)$/.test(charset ?? "binary");
}

export function createFilterRisks(config: Filters, isMigrated: (schema: string, table: string) => boolean): FilterRisks {
  const events = createEventFilter(config.filters, config);
  const fold = (name: string) => (config.caseSensitive ? name : anyCase(name));
  const rowRules = ({ schema, name }: PlaceName) =>
    config.expressionFilters.filter((rule) => fold(rule.schema) === fold(schema) && fold(rule.table) === fold(name));
  const heldBack = ({ schema, name }: PlaceName, change: Change): "all" | "some" | "none" => {
    if (events.decide({ schema, table: name, eventType: change }) !== "do") return "all";
    const expressions = rowRules({ schema, name }).map(
      (rule) =>
        ({ insert: rule.insertValueExpr, update: rule.updateOldValueExpr + rule.updateNewValueExpr, delete: rule.deleteValueExpr })[change],
    );
    return expressions.some((text) => text !== "") ? "some" : "none";
  };
  const cascadeGaps: (...args: Parameters<FilterRisks>) => string[] = (source, existing, logsCascades) =>
    cascadesOf(source).flatMap(({ parent, cause, effect, columns }) => {
      if (!isMigrated(parent.schema, parent.name)) return [];
      const [ofParent, ofChild] = [heldBack(parent, cause), heldBack(source, effect)];
      const parentName = quoteTable(parent.schema, parent.name);
      if (logsCascades) {
        return ofParent !== "none" && ofChild !== "all"
          ? `the source logs the cascades of filtered ${cause}s in ${parentName} as ${effect}s in this table`
          : [];
      }
      if (heldBack(parent, "insert") !== "none" && heldBack(source, "insert") !== "all")
        return `inserts into ${parentName} are filtered, and a parent row that the target lacks cascades nothing`;
      if ((config.where ?? "") !== "")
        return `\`where\` may leave out rows of ${parentName}, and a parent row that the target lacks cascades nothing`;
      const isRepeated = cascadesOf(existing ?? source).some((there) => there.cause === cause && there.columns === columns);
      if (
        isRepeated &&
        ofChild === "none" &&
        ofParent !== "all" &&
        heldBack(source, "update") !== "none" &&
        heldBack(source, "insert") !== "all"
      )
        return `its updates are filtered, so the target's foreign key cascades the ${cause}s in ${parentName} by outdated values`;
      return isRepeated && ofChild !== "none" && ofParent !== "all"
        ? `its ${effect}s are filtered, but the target's foreign key cascades the ${cause}s in ${parentName}`
        : [];
    });
  const keyGaps = (source: TableDefinition) => {
    const isFoundLater = heldBack(source, "update") === "some" || heldBack(source, "delete") !== "all";
    if (heldBack(source, "update") === "none" || heldBack(source, "insert") === "all") return [];
    const moved =
      source.partitioning === undefined ? [] : ["a filtered update leaves its row in the former partition, to be dropped with that"];
    if (!isFoundLater) return moved;
    if (!hasRowKey(source)) return ["it has no key, so after a filtered update, later changes do not find the row", ...moved];
    const isCounted = source.columns.some(({ autoIncrement }) => autoIncrement === true);
    return isCounted ? moved : ["after a filtered update of its key, later changes miss the row or hit another", ...moved];
  };
  const uniqueGaps = (source: TableDefinition, there: TableDefinition) => {
    const cause = (["delete", "update"] as const).find((change) => heldBack(source, change) !== "none");
    // `keyGaps` covers the key by which rows are found.
    const isAtRisk = mayReuseKey(there, source) && (cause === "delete" || there.indexes.filter(isUnique).length > 1);
    return cause !== undefined && isAtRisk && heldBack(source, "insert") !== "all"
      ? [`its ${cause}s are filtered, so a new row can take a unique value of a kept one, which stops the task or replaces that row`]
      : [];
  };
  const twinGaps = (source: TableDefinition) =>
    heldBack(source, "insert") === "some" &&
    !hasRowKey(source) &&
    rowEvents.some((change) => change !== "insert" && heldBack(source, change) !== "all")
      ? ["it has no key, so a change of a filtered row can hit a replicated one with the same values"]
      : [];
  const replaceGaps = (source: TableDefinition) =>
    heldBack(source, "insert") !== "none" && source.indexes.filter(isUnique).length > 1 && heldBack(source, "delete") !== "all"
      ? ["its inserts are filtered, so a REPLACE that the source logs as a delete and an insert only deletes the row"]
      : [];
  const explicit = createEventFilter(
    config.filters.filter(({ action }) => action !== "Do"),
    config,
  );
  const namingRules = (change: Change) =>
    createEventFilter(
      config.filters.filter(
        ({ action, sqlPatterns }) => action !== "Do" && sqlPatterns.some((pattern) => verbs[change].test(pattern.replaceAll(/\\./g, " "))),
      ),
      config,
    );
  const patternsFor = { insert: namingRules("insert"), update: namingRules("update"), delete: namingRules("delete") };
  const ruleGaps = ({ schema, name }: PlaceName) => {
    const passing = (filter: EventFilter) => rowEvents.filter((eventType) => filter.decide({ schema, table: name, eventType }) === "do");
    if (passing(events).length === 0 && passing(explicit).length > 0)
      return ['its Do rules name no change of rows, so all are ignored; add "all dml"'];
    return passing(events)
      .filter((change) => patternsFor[change].hasRulesFor(schema, name))
      .map((change) => `an sql-pattern never matches the ${change}s of a row binlog; name "${change}" in events`);
  };
  const functionGaps = (source: TableDefinition) =>
    rowRules(source).flatMap((rule) => {
      const text = ruleText(rule);
      const recoded = readsBytes.test(text)
        ? source.columns.filter(({ name, type }) => !keepsBytes(type) && mayReadColumn(rule, name))
        : [];
      return [
        ...disputed.filter(([pattern]) => pattern.test(text)).map(([, gap]) => gap(rule.name)),
        ...recoded.map(({ name, type }) => `filter ${rule.name} sees the bytes of column ${name} in UTF-8, not in ${type.charset}`),
        ...ruleExpressions(rule)
          .flatMap((each) => disputedColumns(each, source.columns))
          .map(
            ({ name, type }) =>
              `filter ${rule.name} may judge the ${type.name.toUpperCase()} column ${name} differently than the source; ${plainUseOf(type)}`,
          ),
      ];
    });
  return (source, existing, logsCascades) =>
    [
      ...new Set([
        ...cascadeGaps(source, existing, logsCascades),
        ...partitionGaps(events, source),
        ...keyGaps(source),
        ...uniqueGaps(source, existing ?? source),
        ...twinGaps(source),
        ...replaceGaps(source),
        ...ruleGaps(source),
        ...functionGaps(source),
      ]),
    ].map((gap) => dmErrors.filterGap([quoteTable(source.schema, source.name), gap]));
}

/** Numbers of a counter are not given out again. */
function mayReuseKey({ indexes }: TableDefinition, { columns }: TableDefinition): boolean {
  const isCounted = ({ parts }: IndexDefinition) => parts.some(({ column }) => findColumn(columns, column ?? "")?.autoIncrement === true);
  return !indexes.filter(isUnique).every(isCounted);
}

function hasRowKey({ indexes, columns }: TableDefinition): boolean {
  const isNotNull = (name: string | null) => findColumn(columns, name ?? "")?.nullable === false;
  return indexes.filter(isUnique).some(({ parts }) => parts.every(({ column }) => isNotNull(column)));
}

function cascadesOf(table: TableDefinition) {
  return (ignoresForeignKeys(table) ? [] : table.foreignKeys).flatMap((key) => {
    const parent = { schema: key.referencedSchema ?? table.schema, name: key.referencedTable };
    const causes = (["delete", "update"] as const).filter((cause) => isCascading([cause === "delete" ? key.onDelete : key.onUpdate]));
    return causes.map((cause) => {
      const effect: Change = key.onDelete === "CASCADE" ? cause : "update";
      return { parent, cause, effect, columns: key.columns.join().toLowerCase() };
    });
  });
}

function partitionGaps(events: EventFilter, { schema, name, partitioning }: TableDefinition): string[] {
  if (partitioning === undefined) return [];
  const passes = (sql: string, ...eventTypes: string[]) =>
    events.decideStatement({ schema, table: name, eventTypes, sql }).decision === "do";
  const table = quoteTable(schema, name);
  // Only partitions with values can be dropped.
  return (/\bVALUES\b/i.test(partitioning) ? ["truncate", "drop"] : ["truncate"])
    .filter((verb) => !passes(`${verb} table ${table}`, `${verb} table`))
    .filter((verb) => passes(`alter table ${table} ${verb} partition p`, "alter table", `${verb} table partition`))
    .map((verb) => `"${verb} table" is filtered, but "${verb} table partition" is not`);
}
