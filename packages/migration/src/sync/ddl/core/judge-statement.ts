/** Asks the event filter about a schema change. */
import {
  type AlterChange,
  type AlterTable,
  type DdlStatement,
  ddlEventTypes,
  quoteTable,
  type SchemaTracker,
  type StatementOutline,
  statementSchema,
  statementTables,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import type { EventFilter, FilterDecision } from "../../../filter/core/event-filter.ts";
import { retiredBy } from "../../../shard/core/change.ts";
import { concernedNames, type PlaceName } from "./written-statement.ts";

interface Judges {
  readonly eventFilter: EventFilter;
  readonly tracker: Pick<SchemaTracker, "table" | "defaultCollation">;
}

interface Logged {
  readonly schema: string;
  readonly sql: string;
}

export interface Judgement {
  readonly decision: FilterDecision;
  readonly eventType: string;
  readonly place: PlaceName;
}

/** For one table's part of a statement. An ALTER passes only if each of its clauses does. */
export function judgeStatement(judges: Judges, statement: DdlStatement, event: Logged, before?: TableDefinition): Judgement {
  const clauses = statement.kind === "alterTable" ? clausesOf(statement).map((one) => only(statement, [one])) : [];
  const parts = clauses.length > 1 ? clauses : [statement];
  return strictestOf(parts.map((part) => judgeClause(judges, part, event, before)));
}

/** What runs of the statement, and what does not; null for nothing. Clauses that pass a name from one to the other stay together. */
export function filterClauses(
  judges: Judges,
  statement: DdlStatement,
  event: Logged,
  before?: TableDefinition,
): { readonly passing: DdlStatement | null; readonly withheld: DdlStatement | null } {
  const passes = (part: DdlStatement) => judgeStatement(judges, part, event, before).decision === "do";
  if (passes(statement)) return { passing: statement, withheld: null };
  const changes = statement.kind === "alterTable" ? clausesOf(statement) : [];
  if (statement.kind !== "alterTable" || changes.length < 2) return { passing: null, withheld: statement };
  const withheld = new Set(changes.filter((change) => !passes(only(statement, [change]))));
  for (const one of withheld) for (const other of changes) if (takesName(one, other) || takesName(other, one)) withheld.add(other);
  const passing = changes.filter((change) => !withheld.has(change));
  return { passing: passing.length === 0 ? null : only(statement, passing), withheld: only(statement, [...withheld]) };
}

/** Options count one by one, with or without commas between them. A charset stays with its collation. */
function clausesOf({ changes }: AlterTable): AlterChange[] {
  return changes.flatMap((change): AlterChange[] => {
    if (change.kind !== "options") return [change];
    const groups = Map.groupBy(change.options, ({ name }) => (name === "COLLATE" ? "CHARACTER SET" : name));
    return [...groups.values()].map((options) => ({ ...change, options }));
  });
}

function only(alter: AlterTable, changes: readonly AlterChange[]): AlterTable {
  return { ...alter, changes, ...(alter.changes.length > 1 ? { isPart: true } : {}) };
}

/** Whether it gives a column or a key the name that the `former` clause sets free. */
function takesName(change: AlterChange, former: AlterChange): boolean {
  const column = change.kind === "renameColumn" ? change.to : "column" in change ? change.column.name : null;
  if (column !== null && retiredBy(former).includes(column.toLowerCase())) return true;
  const freed = former.kind === "dropIndex" ? former.name : former.kind === "renameIndex" ? former.from : null;
  return freed !== null && keyNameOf(change)?.toLowerCase() === freed.toLowerCase();
}

function keyNameOf(change: AlterChange): string | undefined {
  if (change.kind === "renameIndex") return change.to;
  if (change.kind === "addIndex")
    return change.index.kind === "primary" ? "PRIMARY" : (change.index.name ?? change.index.parts[0]?.column ?? undefined);
  return "column" in change && change.column.keys?.includes("primary") === true ? "PRIMARY" : undefined;
}

/** An exchange of rows concerns the filters of both tables. */
function judgeClause({ eventFilter, tracker }: Judges, statement: DdlStatement, event: Logged, before?: TableDefinition): Judgement {
  const named = statementTables(statement).map(({ schema = event.schema, name }) => ({ schema, name }));
  const [first = { schema: statementSchema(statement) ?? event.schema, name: "" }, ...others] = named;
  const exchanged = statement.kind === "alterTable" && statement.changes.every(({ kind }) => kind !== "renameTable") ? others : [];
  const eventTypes = ddlEventTypes(statement, before ?? tracker.table(first.schema, first.name), tracker);
  // CREATE OR REPLACE, DROP DATABASE and a rename out of the task drop a table without saying so.
  const isImplied = statement.kind === "dropTables" && !/^DROP (?:TABLE|SEQUENCE) /i.test(event.sql);
  const sql =
    isImplied && !eventFilter.ignoresText(first.schema, first.name, event.sql)
      ? `DROP TABLE ${quoteTable(first.schema, first.name)}`
      : event.sql;
  return strictest(eventFilter, [first, ...exchanged], eventTypes, sql);
}

/** Filters have no names for them, so they count as tables. Null for other statements. */
export function judgeSequences({ eventFilter }: Judges, outline: StatementOutline, event: Logged): Judgement | null {
  const [first, ...others] = outline.what.endsWith(" sequence") ? concernedNames(outline, event.schema) : [];
  if (first === undefined) return null;
  const eventTypes = [outline.what.replace("sequence", "table"), ...(outline.orReplace ? ["drop table"] : [])];
  return strictest(eventFilter, [first, ...others], eventTypes, event.sql);
}

/** For a statement that may come later, and has no text yet. */
export function wouldPass(filter: EventFilter, place: PlaceName, eventTypes: readonly string[]): boolean {
  return strictest(filter, [place], eventTypes, "").decision === "do";
}

/** Throws 36015 if the filter is to stop the task. */
export function isIgnored({ decision, eventType, place }: Judgement): boolean {
  if (decision === "error") throw dmErrors.eventFilter([eventType, quoteTable(place.schema, place.name)]);
  return decision === "ignore";
}

function strictest(
  filter: EventFilter,
  places: readonly [PlaceName, ...PlaceName[]],
  eventTypes: readonly string[],
  sql: string,
): Judgement {
  return strictestOf(
    places.map((place) => ({ ...filter.decideStatement({ schema: place.schema, table: place.name, eventTypes, sql }), place })),
  );
}

function strictestOf(all: readonly Judgement[]): Judgement {
  return all.find(({ decision }) => decision === "error") ?? all.find(({ decision }) => decision === "ignore") ?? (all[0] as Judgement);
}
