/** Reads ahead in the binlog where only its next step shows that a statement is pt-online-schema-change's. */
import { type BinlogEvent, lowerName, type QueryEvent, type StatementOutline } from "@skein/mysql";
import { outlineEvent } from "../ddl/core/logged-statement.ts";
import { renamesOf } from "../ddl/core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "../ddl/core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import { isToolTrigger } from "./tool-runs.ts";

type Options = Pick<DdlHandlerOptions, "clock" | "flavor" | "history" | "online" | "sourceVersion" | "lowerCaseTableNames">;

/** Null if the event does not tell. */
type Judge = (event: BinlogEvent) => boolean | null;

/** The tool goes on at once, but a task that keeps up may look before that is logged. */
const lookCountMax = 20;
const lookPauseMs = 500;
/** A run that was given up leaves its shadow behind, and no further step ever follows. */
const stepSecondsMax = 600;

/**
 * With `--alter-foreign-keys-method=drop_swap`, the tool drops the real table and then renames the shadow. The target has no shadow, so
 * it must keep the table for the ALTER that the rename brings.
 */
export async function isDroppedForSwap(
  options: Options,
  outline: StatementOutline,
  drop: QueryEvent,
  signal: AbortSignal,
): Promise<boolean> {
  const { online } = options;
  const [table, ...others] = outline.what === "drop table" ? concernedNames(outline, drop.schema) : [];
  if (table === undefined || others.length > 0 || drop.foreignKeyChecks === true) return false;
  return online?.hasShadow(table.schema, table.name) === true && (await isSwappedNext(options, table, drop, signal));
}

/** Whether the next statement about a table that was just dropped or renamed gives its name to a tool's shadow. */
export async function isSwappedNext(options: Options, table: PlaceName, statement: QueryEvent, signal: AbortSignal): Promise<boolean> {
  const isSwap: Judge = (event) => {
    if (event.kind !== "query") return null;
    const next = outlineOf(options, event);
    if (next === null || !concernedNames(next, event.schema).some(sameAs(table))) return null;
    return renamesOf(next, event.schema).some(({ from, to }) => sameAs(table)(to) && options.online?.isToolTable(from.schema, from.name));
  };
  return await lookAhead(options, statement, isSwap, signal);
}

/** Several parts ask about one statement. They must agree, and looking ahead may take seconds. */
const verdicts = new WeakMap<QueryEvent, boolean>();

/** Whether a new table gets the tool's triggers, or is dropped as in a dry run, before it is filled, renamed, exchanged or imitated. */
export async function isCreatedByTool(options: Options, table: PlaceName, create: QueryEvent, signal: AbortSignal): Promise<boolean> {
  const realTable = options.online?.classify(table.name).realTable ?? "";
  const isTools: Judge = (event) => {
    if (event.kind === "rows") return sameAs(table)({ schema: event.table.schema, name: event.table.table }) ? false : null;
    if (event.kind !== "query") return null;
    const next = outlineOf(options, event);
    if (next === null) return null;
    const names = concernedNames(next, event.schema);
    // A second run's `__t_new` does not name its table, and is followed like any other.
    if (isToolTrigger(next, event.sql, table.name)) return names.some(({ name }) => lowerName(name) === lowerName(realTable));
    if (!names.some(sameAs(table))) return next.names.some(({ role, name }) => role === "like" && name === table.name) ? false : null;
    return next.what === "drop table" ? true : names.length > 1 ? false : null;
  };
  const verdict = verdicts.get(create) ?? (await lookAhead(options, create, isTools, signal));
  verdicts.set(create, verdict);
  return verdict;
}

/** The first verdict after the statement; false if there is none. */
async function lookAhead({ history, clock }: Options, statement: QueryEvent, judge: Judge, signal: AbortSignal): Promise<boolean> {
  for (let looks = 0; looks < lookCountMax; looks++) {
    if (looks > 0) await clock.sleep(lookPauseMs, signal);
    for await (const event of history.since(statement.end, signal)) {
      if (event.timestamp > statement.timestamp + statement.executionSeconds + stepSecondsMax) return false;
      const verdict = judge(event);
      if (verdict !== null) return verdict;
    }
  }
  return false;
}

function outlineOf(options: Options, event: QueryEvent): StatementOutline | null {
  return event.role === "statement" ? outlineEvent(event, options) : null;
}

const sameAs = (table: PlaceName) => (other: PlaceName) => other.schema === table.schema && other.name === table.name;
