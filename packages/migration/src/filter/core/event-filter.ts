/**
 * Binlog event filters: which changes are carried out, ignored, or stop the task. Among the rules that match,
 * Ignore beats Error beats Do; where only Do rules exist for a table they are an allow list.
 *
 * A row event has no statement, so a rule with only `sql-pattern` never matches one.
 */
import type { EventFilterRule } from "../../config/subtask-config.ts";
import { compilePattern, safeRegExp } from "./name-pattern.ts";
import { spellingsFor } from "./spellings.ts";

export type FilterDecision = "do" | "ignore" | "error";

export interface FilteredEvent {
  readonly schema: string;
  readonly table: string;
  /** A name of the lists below: `insert`, `drop column` … */
  readonly eventType: string;
  /** The statement, for DDL. */
  readonly sql?: string;
}

export interface FilteredStatement {
  readonly schema: string;
  readonly table: string;
  /** All names that the statement answers to: `["alter table", "drop column"]`. */
  readonly eventTypes: readonly string[];
  readonly sql: string;
}

export interface EventFilter {
  decide(event: FilteredEvent): FilterDecision;
  /** Judges the whole statement: a Do rule for `alter table` includes ADD COLUMN. `eventType` is the type that decided. */
  decideStatement(statement: FilteredStatement): { readonly decision: FilterDecision; readonly eventType: string };
  /** Whether the `sql-pattern` of an Ignore rule matches. No other rule can show that a change logged as text is unwanted. */
  ignoresText(schema: string, table: string, sql: string): boolean;
  /** Whether the table's inserts, updates and deletes are all ignored. */
  ignoresAllRows(schema: string, table: string): boolean;
  /** Whether a rule for only some tables of the schema may decide on such a statement. */
  dependsOnTable(schema: string, eventTypes: readonly string[]): boolean;
  hasRulesFor(schema: string, table: string): boolean;
  readonly isEmpty: boolean;
}

export const rowEvents = ["insert", "update", "delete"] as const;

/** DDL that loses data, or that a target or an older application may not take. */
const incompatible = [
  "drop database",
  "drop table",
  "truncate table",
  "rename table",
  "drop index",
  "value range decrease",
  "precision decrease",
  "modify column",
  "rename column",
  "rename index",
  "drop column",
  "drop primary key",
  "drop unique key",
  "modify default value",
  "modify constraint",
  "modify columns order",
  "modify charset",
  "modify collation",
  "remove auto increment",
  "modify storage engine",
  "drop table partition",
  "truncate table partition",
  "reorganize table partition",
  "rebuild table partition",
  "coalesce table partition",
  "split table partition",
  "exchange table partition",
] as const;

const ddl = [
  "create database",
  "alter database",
  "create schema",
  "drop schema",
  "alter schema",
  "create table",
  "alter table",
  "create index",
  "create view",
  "drop view",
  "add table partition",
  "add foreign key",
  "drop foreign key",
  "add column",
  "add primary key",
  "set default value",
  "rebase auto id",
  "modify schema charset and collate",
  "modify table charset and collate",
  "modify table comment",
  "recover table",
  "alter table partitioning",
  "remove table partitioning",
  "alter index visibility",
  "alter ttl info",
  "alter ttl remove",
  "multi schema change",
  ...incompatible,
] as const;

const groups: Readonly<Record<string, readonly string[]>> = {
  all: [...rowEvents, ...ddl],
  "all dml": rowEvents,
  "all ddl": ddl,
  "incompatible ddl changes": incompatible,
  "incompatible ddl change": incompatible,
  none: [],
  "none dml": [],
  "none ddl": [],
};

const aliases: Readonly<Record<string, string>> = {
  "create schema": "create database",
  "drop schema": "drop database",
  "alter schema": "alter database",
};

export const eventNames: ReadonlySet<string> = new Set([...rowEvents, ...ddl, ...Object.keys(groups)]);

/** Whether the rule can keep an insert, update or delete from the target. */
export function concernsRows({ action, events }: Pick<EventFilterRule, "action" | "events">): boolean {
  const named = events.flatMap((event) => expand(event));
  return action === "Do" || (action === "Ignore" && rowEvents.some((change) => named.includes(change)));
}

/** Names that do not exist; the configuration that has them is refused. */
export function unknownEvents(events: readonly string[]): string[] {
  return events.filter((event) => !eventNames.has(event.toLowerCase().trim()));
}

export function createEventFilter(rules: readonly EventFilterRule[], options: { readonly caseSensitive: boolean }): EventFilter {
  const compiled = rules.map((rule) => ({
    schema: compilePattern(rule.schemaPattern === "" ? "*" : rule.schemaPattern, options.caseSensitive),
    table: compilePattern(rule.tablePattern === "" ? "*" : rule.tablePattern, options.caseSensitive),
    isSchemaRule: rule.tablePattern === "",
    events: new Set(rule.events.flatMap((event) => expand(event))),
    hasEvents: rule.events.length > 0,
    sqlPatterns: rule.sqlPatterns.map(compileSqlPattern),
    action: rule.action,
  }));
  const covers = (rule: (typeof compiled)[number], schema: string, table: string) =>
    rule.schema.matches(schema) && (rule.isSchemaRule || rule.table.matches(table));
  const decideStatement = (place: { readonly schema: string; readonly table: string }, names: readonly string[], sql?: string) => {
    const types = names.map((name) => aliases[name] ?? name);
    let hasDoRules = false;
    let isDone = false;
    let errorType: string | null = null;
    for (const rule of compiled) {
      if (!covers(rule, place.schema, place.table)) continue;
      const type = types.find((each) => rule.events.has(each));
      const isSqlHit = sql !== undefined && rule.sqlPatterns.some((matches) => matches(sql, place.schema, place.table));
      if (rule.action === "Do") {
        hasDoRules ||= rule.hasEvents || rule.sqlPatterns.length > 0;
        // Where a rule has both, a statement must be named by both.
        const needsSql = sql !== undefined && rule.sqlPatterns.length > 0;
        if (rule.hasEvents ? type !== undefined && (!needsSql || isSqlHit) : isSqlHit) isDone = true;
        continue;
      }
      if (type === undefined && !isSqlHit) continue;
      if (rule.action === "Ignore") return { decision: "ignore", eventType: type ?? types[0] ?? "" } as const;
      errorType ??= type ?? types[0] ?? "";
    }
    if (errorType !== null) return { decision: "error", eventType: errorType } as const;
    return { decision: hasDoRules && !isDone ? "ignore" : "do", eventType: types[0] ?? "" } as const;
  };
  return {
    isEmpty: compiled.length === 0,
    hasRulesFor: (schema, table) => compiled.some((rule) => covers(rule, schema, table)),
    ignoresText: (schema, table, sql) =>
      compiled.some(
        (rule) =>
          rule.action === "Ignore" && covers(rule, schema, table) && rule.sqlPatterns.some((matches) => matches(sql, schema, table)),
      ),
    ignoresAllRows: (schema, table) => rowEvents.every((type) => decideStatement({ schema, table }, [type]).decision === "ignore"),
    dependsOnTable: (schema, eventTypes) =>
      compiled.some((rule) => {
        if (!rule.schema.matches(schema) || rule.table.text === "*") return false;
        return rule.action === "Do" || rule.sqlPatterns.length > 0 || eventTypes.some((type) => rule.events.has(type));
      }),
    decide: (event) => decideStatement(event, [event.eventType], event.sql).decision,
    decideStatement: (statement) => decideStatement(statement, statement.eventTypes, statement.sql),
  };
}

function compileSqlPattern(pattern: string): (sql: string, schema: string, table: string) => boolean {
  const regExp = safeRegExp(pattern, "is");
  return (sql, schema, table) => [...spellingsFor(pattern, sql, schema, table)].some((text) => regExp.test(text));
}

function expand(event: string): readonly string[] {
  const name = event.toLowerCase().trim();
  return groups[name] ?? [aliases[name] ?? name];
}
