/** What an ALTER does to a row only because of the table's other rows. */
import {
  type AlterChange,
  type ColumnDefinition,
  type DdlStatement,
  findColumn,
  type QueryEvent,
  quoteIdentifier,
  type TableDefinition,
} from "@skein/mysql";
import { addsRule } from "../../online/core/tool-difference.ts";

export interface RowEffect {
  /** What it would do in a table with other rows. */
  readonly effect: string;
  /** SQL for the rows that it concerns. */
  readonly condition: string;
}

type Session = Pick<QueryEvent, "explicitDefaultsForTimestamp">;

export function effectsOfOtherRows(statement: DdlStatement, before: TableDefinition, session: Session): RowEffect[] {
  if (statement.kind !== "alterTable") return [];
  const { changes, ignore } = statement;
  const numbered = changes.flatMap((change) => numberedRows(change, before) ?? []);
  return [
    ...(dropsUnlisted(changes, before) ? [{ effect: "delete those whose values are no longer listed", condition: "TRUE" }] : []),
    ...numbered.map((condition) => ({ effect: "give them other numbers, and later changes would hit the wrong ones", condition })),
    ...changes
      .flatMap((change) => requiredTimestamps(change, before, session))
      .map((name) => ({ effect: "give their NULLs the current time", condition: `${quoteIdentifier(name)} IS NULL` })),
    ...(changes.some((change) => becomesGenerated(change, before))
      ? [{ effect: "replace their values with computed ones", condition: "TRUE" }]
      : []),
    ...(changes.some(setsRowlessEngine) ? [{ effect: "drop them all", condition: "TRUE" }] : []),
    ...(ignore === true && changes.some((change) => addsRule(change) || convertsValues(change))
      ? [{ effect: "drop other duplicates, or other rows that break the new rule", condition: "TRUE" }]
      : []),
  ];
}

/** Rows whose value no new partition lists are deleted without a word. */
export function dropsUnlisted(changes: readonly AlterChange[], { partitioning = "" }: TableDefinition): boolean {
  return /^LIST\b/i.test(partitioning) && changes.some(({ kind }) => kind === "reorganizePartition");
}

/** An engine that keeps no rows of its own. */
export const setsRowlessEngine = (change: AlterChange): boolean =>
  change.kind === "options" &&
  change.options.some(({ name, value }) => name === "ENGINE" && /^(?:blackhole|federated|merge|mrg_myisam)$/i.test(value));

/** The column of the table that the clause gives a new definition. */
function redefined(change: AlterChange, { columns }: TableDefinition): ColumnDefinition | undefined {
  if (change.kind === "changeColumn") return findColumn(columns, change.from);
  return change.kind === "modifyColumn" ? findColumn(columns, change.column.name) : undefined;
}

function numberedRows(change: AlterChange, before: TableDefinition): string | null {
  if (!("column" in change) || change.column.autoIncrement !== true) return null;
  const old = redefined(change, before);
  if (old === undefined) return "TRUE";
  return old.autoIncrement ? null : `COALESCE(${quoteIdentifier(old.name)}, 0) = 0`;
}

function becomesGenerated(change: AlterChange, before: TableDefinition): boolean {
  const old = redefined(change, before);
  return "column" in change && change.column.generated !== undefined && old !== undefined && old.generated === undefined;
}

/** The nullable columns that the clause turns into a TIMESTAMP NOT NULL. Even a strict ALTER may then replace their NULLs. */
function requiredTimestamps(change: AlterChange, before: TableDefinition, session: Session): string[] {
  if (change.kind === "addIndex" && change.index.kind === "primary")
    return change.index.parts
      .flatMap(({ column }) => findColumn(before.columns, column ?? "") ?? [])
      .flatMap(({ name, type, nullable }) => (nullable && type.name === "timestamp" ? name : []));
  const old = redefined(change, before);
  if (!("column" in change) || change.column.type.name !== "timestamp" || old?.nullable !== true) return [];
  const { nullable = session.explicitDefaultsForTimestamp !== false, keys = [] } = change.column;
  return !nullable || keys.includes("primary") ? [old.name] : [];
}

export const convertsValues = ({ kind }: AlterChange): boolean =>
  kind === "modifyColumn" || kind === "changeColumn" || kind === "convertCharset";
