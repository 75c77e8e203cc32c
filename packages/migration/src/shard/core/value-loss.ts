/** What one shard's ALTER TABLE would do to the values that other shards have in the target. */
import { isCodedError } from "@skein/base";
import {
  type AlterChange,
  type AlterTable,
  type ColumnDefinition,
  type ColumnSpec,
  createSchemaTracker,
  type DdlStatement,
  findColumn,
  quoteIdentifier,
  type SessionFacts,
  type TableDefinition,
} from "@skein/mysql";
import { dropsUnlisted, setsRowlessEngine } from "../../sync/ddl/core/row-set-effects.ts";
import { dropsDuplicates, followsRow, retiredBy } from "./change.ts";
import { columnOf, fillsAlike, hasKey, holds, nameOf, readsClock } from "./structure.ts";

/**
 * Null if all values stay. `parts`: one clause each. They are measured against the target's table, which may be wider than the shard, or
 * have the change already.
 */
export function valueLoss(
  parts: readonly DdlStatement[],
  target: TableDefinition,
  flavor: "mysql" | "mariadb",
  session: SessionFacts,
): string | null {
  const alters = parts.filter((part) => part.kind === "alterTable");
  for (const part of alters) {
    if (dropsUnlisted(part.changes, target)) return "deletes the rows whose values are no longer listed";
    const loss = statedLoss(part, target);
    if (loss !== null) return loss;
  }
  const clauses = alters.flatMap((part) => part.changes);
  const conversions = clauses.flatMap((clause) => conversionOf(clause, target) ?? []);
  // A column that is redefined without a charset gets the statement's new default.
  const defaults = clauses.filter(setsDefaultCharset);
  // CONVERT TO would hide the charsets that the other clauses give.
  for (const [kind, changes] of Map.groupBy(conversions, (clause) => clause.kind)) {
    const after = altered(target, kind === "convertCharset" ? changes : [...defaults, ...changes], flavor, session);
    if (after === null) return "may convert values";
    const converted = target.columns.find((column, at) => !keepsValues(column, after.columns[at]));
    if (converted !== undefined) return `may convert the values of column ${quoteIdentifier(converted.name)}`;
  }
  return null;
}

export const setsDefaultCharset = (clause: AlterChange): boolean =>
  clause.kind === "options" && clause.options.some(({ name }) => name === "CHARACTER SET" || name === "COLLATE");

/** The columns that the ALTER adds and that other shards would fill differently when they add them, each with the reason. */
export function unevenColumns(
  parts: readonly DdlStatement[],
  target: TableDefinition,
  flavor: "mysql" | "mariadb",
  session: SessionFacts,
): { readonly name: string; readonly reason: string }[] {
  const clauses = parts.flatMap((part) => (part.kind === "alterTable" ? part.changes : []));
  return clauses.flatMap((clause) => {
    if (clause.kind !== "addColumn" || clause.column.generated !== undefined) return [];
    const { column } = clause;
    const { name } = column;
    if (readsClock(column) || followsRow(column, target))
      return [{ name, reason: "its default or ON UPDATE takes effect for all shards when the first adds it" }];
    if (!hasKey(target)) return [{ name, reason: "the table has no key, so shards that lack the column may change the rows of others" }];
    const there = columnOf(target, nameOf(column));
    if (there === undefined) return [];
    return fillsAlike(spelled(column, target, flavor, session) ?? there, there)
      ? []
      : [{ name, reason: "the target already has it with another default" }];
  });
}

/** The added columns that the target has already. `isAlike`: both fill it with one constant. `before` is the source's table. */
export function refilledColumns(
  changes: readonly AlterChange[],
  before: TableDefinition,
  target: TableDefinition,
  flavor: "mysql" | "mariadb",
  session: SessionFacts,
): { readonly there: ColumnDefinition; readonly isAlike: boolean }[] {
  const retired = new Set(changes.flatMap(retiredBy));
  return changes.flatMap((change) => {
    if (change.kind !== "addColumn" || change.column.generated !== undefined) return [];
    const name = nameOf(change.column);
    const there = columnOf(target, name);
    if (there === undefined || retired.has(name) || (change.ifNotExists === true && columnOf(before, name) !== undefined)) return [];
    const added = spelled(change.column, target, flavor, session) ?? there;
    const isConstant = added.autoIncrement !== true && /^(?:NULL$|[bx]?'|[-\d.]|$)/i.test(added.defaultSql ?? "");
    return [{ there, isAlike: isConstant && there.onUpdateSql === undefined && fillsAlike(added, there) }];
  });
}

/** For a column that the table has. The tracker spells the default as servers do. */
function spelled(column: ColumnSpec, table: TableDefinition, flavor: "mysql" | "mariadb", session: SessionFacts) {
  return columnOf(altered(table, [{ kind: "modifyColumn", column }], flavor, session) ?? table, nameOf(column));
}

/** Null if the changes do not fit the table. */
function altered(table: TableDefinition, changes: readonly AlterChange[], flavor: "mysql" | "mariadb", session: SessionFacts) {
  const tracker = createSchemaTracker({ flavor });
  tracker.setTable(table);
  try {
    tracker.apply({ kind: "alterTable", table: { schema: table.schema, name: table.name }, changes }, session);
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
  return tracker.table(table.schema, table.name) ?? table;
}

/** Null unless the clause gives a column of the target a type. Its position is left out: it may name a column of an earlier clause. */
function conversionOf(clause: AlterChange, target: TableDefinition): AlterChange | null {
  if (clause.kind === "convertCharset") return clause;
  if (clause.kind !== "modifyColumn" && clause.kind !== "changeColumn") return null;
  return findColumn(target.columns, clause.column.name) === undefined ? null : { kind: "modifyColumn", column: clause.column };
}

/** The losses that need no comparison of types. */
function statedLoss(part: AlterTable, target: TableDefinition): string | null {
  if (dropsDuplicates(part)) return "may drop rows as duplicates";
  for (const clause of part.changes) {
    const [retired] = retiredBy(clause).flatMap((name) => columnOf(target, name) ?? []);
    if (retired !== undefined) return `${clause.kind === "dropColumn" ? "drops" : "renames"} column ${quoteIdentifier(retired.name)}`;
    if (clause.kind === "addColumn" && clause.column.autoIncrement === true && columnOf(target, nameOf(clause.column)) === undefined)
      return "numbers the rows";
    if (clause.kind === "systemVersioning" && clause.action === "drop") return "drops the history";
    if (setsRowlessEngine(clause)) return "drops the rows";
  }
  return null;
}

/** AUTO_INCREMENT replaces zeros. */
function keepsValues(was: ColumnDefinition, now: ColumnDefinition | undefined): boolean {
  return now !== undefined && holds(now, was) && (now.autoIncrement !== true || was.autoIncrement === true);
}
