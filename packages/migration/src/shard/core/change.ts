/** What one clause of an ALTER TABLE means for the table that shards are merged into. */
import { type AlterChange, type ColumnDefinition, type DdlStatement, isUnique } from "@skein/mysql";
import { getsNullDocument } from "../../sync/ddl/core/alter-for-mariadb.ts";
import { padsOtherwise } from "../../target/core/type-room.ts";
import { columnOf, hasIndex, hasKey, holds, indexOf, isSameColumn, isSameIndex, nameOf, readsClock, type Structure } from "./structure.ts";

export type Effect =
  /** It concerns only the shard's own storage or counter, or an event filter ignores it. */
  | { readonly kind: "none" }
  | { readonly kind: "addColumn" | "widenColumn"; readonly column: ColumnDefinition }
  | { readonly kind: "dropColumn" | "addIndex" | "dropIndex"; readonly name: string }
  /** No structure fits the shards before and after it, or their rows would be identified differently. */
  | { readonly kind: "together"; readonly reason: Reason }
  | { readonly kind: "refused"; readonly reason: "movesRows" | "numbersRows" };

export type Reason = "rename" | "type" | "removesRows" | "other";

export interface Change {
  /** With the target table's name. */
  readonly sql: string;
  readonly effect: Effect;
  /** Column names that no longer mean the same column afterwards. */
  readonly retires: readonly string[];
  /** The target was seen without this index or this form of the column. Another shard may have joined with it. */
  readonly isMissing?: boolean;
  /** It only redefines columns so that they hold all their values, whether or not the shards have to wait for that. */
  readonly keepsValues?: boolean;
}

export interface TargetFacts {
  /** Undefined if the target has no such table. */
  readonly structure?: Structure | undefined;
  /** MariaDB fills a JSON NOT NULL column with '' instead of the document `null`. */
  readonly lacksNullDocuments?: boolean;
}

export function describeChange(
  sql: string,
  statement: DdlStatement,
  before: Structure,
  after: Structure,
  target: TargetFacts = {},
): Change {
  const clauses = clausesOf(statement);
  const retires = clauses.flatMap(retiredBy);
  const kept = { ...before, columns: before.columns.filter((column) => !retires.includes(nameOf(column))) };
  const effects = clauses.map((clause) => effectOf(clause, clause.kind === "addColumn" ? kept : before, after));
  const effect = combined(effects, hasKey(before) && hasKey(target.structure ?? before));
  if (target.lacksNullDocuments === true && effect.kind === "addColumn" && getsNullDocument(effect.column))
    return { sql, effect: together("other"), retires };
  const keepsValues = effects.every(({ kind }) => kind === "widenColumn");
  return { sql, effect, retires, keepsValues, isMissing: target.structure !== undefined && isMissing(effect, before, target.structure) };
}

function isMissing(effect: Effect, before: Structure, target: Structure): boolean {
  if (effect.kind === "addIndex") return !hasIndex(target, effect.name);
  if (effect.kind !== "widenColumn") return false;
  const { column } = effect;
  const [was, there] = [columnOf(before, nameOf(column)), columnOf(target, nameOf(column))];
  if (was === undefined || there === undefined || !holds(column, there)) return false;
  return !holds(there, column) || (isSameColumn(there, was) && !isSameColumn(there, column));
}

/** ALTER IGNORE keeps one row per new key, which in the target would be one of all shards. */
export function dropsDuplicates(statement: DdlStatement): boolean {
  return statement.kind === "alterTable" && statement.ignore === true;
}

const together = (reason: Reason): Effect => ({ kind: "together", reason });

/** Rows without a key are matched by all their columns, so every shard must agree with the target on what those are. */
function combined(all: readonly Effect[], isKeyed: boolean): Effect {
  const effects = all.filter(({ kind }) => kind !== "none");
  const [first] = effects;
  if (first === undefined) return { kind: "none" };
  const decisive =
    effects.find(({ kind }) => kind === "refused") ?? effects.find((effect) => effect.kind === "together" && effect.reason !== "other");
  return decisive ?? (effects.length === 1 && isKeyed ? first : together("other"));
}

function clausesOf(statement: DdlStatement): readonly AlterChange[] {
  if (statement.kind === "createIndex") return [{ kind: "addIndex", index: statement.index }];
  if (statement.kind === "dropIndex") return [{ kind: "dropIndex", name: statement.name }];
  return statement.kind === "alterTable" ? statement.changes : [];
}

export function retiredBy(clause: AlterChange): string[] {
  if (clause.kind === "dropColumn") return [nameOf(clause)];
  if (clause.kind !== "renameColumn" && clause.kind !== "changeColumn") return [];
  const [from, to] = [clause.from.toLowerCase(), clause.kind === "renameColumn" ? clause.to.toLowerCase() : nameOf(clause.column)];
  return from === to ? [] : [from];
}

const removingRows: ReadonlySet<string> = new Set(["dropPartition", "truncatePartition"]);
const movingRows: ReadonlySet<string> = new Set(["exchangePartition", "convertPartitionToTable", "convertTableToPartition"]);
const withoutEffect: ReadonlySet<string> = new Set(["maintenance", "maintainPartition", "orderBy"]);

function effectOf(clause: AlterChange, before: Structure, after: Structure): Effect {
  if (clause.kind === "addColumn") return added(nameOf(clause.column), before, after);
  if (clause.kind === "dropColumn") return dropped(nameOf(clause), before);
  if (retiredBy(clause).length > 0) return together("rename");
  if (clause.kind === "modifyColumn" || clause.kind === "changeColumn") return modified(nameOf(clause.column), before, after);
  if (clause.kind === "alterColumnDefault") return modified(nameOf(clause), before, after);
  if (clause.kind === "addIndex") return indexEffect("addIndex", after, before);
  if (clause.kind === "dropIndex") return indexEffect("dropIndex", before, after);
  if (clause.kind === "options") {
    // Naming the present engine is the usual way to rebuild one shard.
    const isOwn = (name: string, value: string) =>
      name === "AUTO_INCREMENT" || (name === "ENGINE" && value.toLowerCase() === (before.engine ?? "innodb").toLowerCase());
    return clause.options.every(({ name, value }) => isOwn(name, value)) ? { kind: "none" } : together("other");
  }
  if (movingRows.has(clause.kind)) return { kind: "refused", reason: "movesRows" };
  if (withoutEffect.has(clause.kind)) return { kind: "none" };
  return together(removingRows.has(clause.kind) ? "removesRows" : "other");
}

function added(name: string, before: Structure, after: Structure): Effect {
  const column = columnOf(after, name);
  if (column === undefined || columnOf(before, name) !== undefined) return { kind: "none" };
  if (column.autoIncrement === true) return { kind: "refused", reason: "numbersRows" };
  if (after.foreignKeys.length > before.foreignKeys.length) return together("other");
  return isInUniqueKey(after, name) || followsRow(column, after) || isComputed(column) ? together("other") : { kind: "addColumn", column };
}

/** A function such as UUID() would give the rows of shards that lack the column other values than they get when they add it. */
function isComputed(column: ColumnDefinition): boolean {
  return /\w\(|@/.test(column.defaultSql?.replaceAll(/'(?:[^'\\]|\\.)*'/g, "") ?? "") && !readsClock(column);
}

/** Its value depends on how the row changes, which the target would act on for shards that lack the column. */
export function followsRow(
  { onUpdateSql, defaultSql = "" }: Pick<ColumnDefinition, "onUpdateSql" | "defaultSql">,
  table: Structure,
): boolean {
  const words = defaultSql.toLowerCase().match(/'(?:[^'\\]|\\.)*'|`[^`]*`|[\p{L}\p{N}_$]+/gu) ?? [];
  return onUpdateSql !== undefined || words.some((word) => columnOf(table, word.replaceAll("`", "")) !== undefined);
}

function dropped(name: string, before: Structure): Effect {
  if (columnOf(before, name) === undefined) return { kind: "none" };
  return isInUniqueKey(before, name) ? together("other") : { kind: "dropColumn", name };
}

function modified(name: string, before: Structure, after: Structure): Effect {
  const [was, column] = [columnOf(before, name), columnOf(after, name)];
  if (was === undefined || column === undefined) return { kind: "none" };
  if (!holds(column, was))
    return together(holds(was, column) || (was.type.name === column.type.name && padsOtherwise(was.type, column.type)) ? "other" : "type");
  const isPlain =
    was.type.collation === column.type.collation &&
    was.autoIncrement === column.autoIncrement &&
    (was.onUpdateSql === undefined) === (column.onUpdateSql === undefined) &&
    was.check === column.check &&
    was.type.srid === column.type.srid &&
    before.checks.length === after.checks.length &&
    before.indexes.length === after.indexes.length;
  return isPlain ? { kind: "widenColumn", column } : together("other");
}

function indexEffect(kind: "addIndex" | "dropIndex", withIt: Structure, withoutIt: Structure): Effect {
  const index = withIt.indexes.find((each) => !isSameIndex(each, indexOf(withoutIt, nameOf(each))));
  if (index === undefined) return { kind: "none" };
  return isUnique(index) ? together("other") : { kind, name: nameOf(index) };
}

function isInUniqueKey({ indexes }: Structure, name: string): boolean {
  return indexes.filter(isUnique).some(({ parts }) => parts.some(({ column }) => column?.toLowerCase() === name));
}
