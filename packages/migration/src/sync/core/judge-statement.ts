/** Asks the event filter about a schema change. */
import {
  type DdlStatement,
  ddlEventTypes,
  quoteTable,
  type SchemaTracker,
  type StatementOutline,
  statementSchema,
  statementTables,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { EventFilter, FilterDecision } from "../../filter/core/event-filter.ts";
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

/** For one table's part of a statement. An exchange of rows concerns the filters of both tables. */
export function judgeStatement(
  { eventFilter, tracker }: Judges,
  statement: DdlStatement,
  event: Logged,
  before?: TableDefinition,
): Judgement {
  const named = statementTables(statement).map(({ schema = event.schema, name }) => ({ schema, name }));
  const [first = { schema: statementSchema(statement) ?? event.schema, name: "" }, ...others] = named;
  const exchanged = statement.kind === "alterTable" && statement.changes.every(({ kind }) => kind !== "renameTable") ? others : [];
  const eventTypes = ddlEventTypes(statement, before ?? tracker.table(first.schema, first.name), tracker);
  // CREATE OR REPLACE and a rename out of the task drop a table without saying so.
  const isImplied = statement.kind === "dropTables" && !/\bDROP\b/i.test(event.sql);
  const sql = isImplied ? `DROP TABLE ${quoteTable(first.schema, first.name)}` : event.sql;
  return strictest(eventFilter, [first, ...exchanged], eventTypes, sql);
}

/** Filters have no names for them, so they count as tables. Null for other statements. */
export function judgeSequences({ eventFilter }: Judges, outline: StatementOutline, event: Logged): Judgement | null {
  const [first, ...others] = outline.what.endsWith(" sequence") ? concernedNames(outline, event.schema) : [];
  if (first === undefined) return null;
  const eventTypes = [outline.what.replace("sequence", "table"), ...(outline.orReplace ? ["drop table"] : [])];
  return strictest(eventFilter, [first, ...others], eventTypes, event.sql);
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
  const all = places.map((place) => ({ ...filter.decideStatement({ schema: place.schema, table: place.name, eventTypes, sql }), place }));
  return all.find(({ decision }) => decision === "error") ?? all.find(({ decision }) => decision === "ignore") ?? (all[0] as Judgement);
}
