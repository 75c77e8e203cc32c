/**
 * The target's table may order, sign or type its columns in its own way, because it was made by hand or in the other family, and the
 * binlog may not show that. The source's present table shows how the columns were that no statement has redefined since.
 */
import { isCodedError } from "@skein/base";
import {
  type AlterChange,
  alterTable,
  type ColumnDefinition,
  type ColumnType,
  type DdlStatement,
  findColumn,
  hasHiddenPeriod,
  type ServerFlavor,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";

/** What statements have done to a table. Names are in lower case. */
export interface ColumnHistory {
  /** By present name, the earlier one of each column that they name. Null for a new column. */
  readonly origins: ReadonlyMap<string, string | null>;
  /** The earlier names of those that were redefined or dropped. */
  readonly touched: ReadonlySet<string>;
  /** The earlier names of those that got another default and nothing else. */
  readonly defaulted: ReadonlySet<string>;
  /** In order, with the earlier names in place of the redefined columns' new ones. */
  readonly changes: readonly AlterChange[];
  readonly changesKeys: boolean;
}

const nameOf = ({ name }: { readonly name: string }) => name.toLowerCase();

/** `earlier` are the columns before the statements. */
export function columnHistory(alters: readonly DdlStatement[], earlier: readonly ColumnDefinition[]): ColumnHistory {
  const origins = new Map<string, string | null>();
  const touched = new Set<string>();
  const defaulted = new Set<string>();
  const changes: AlterChange[] = [];
  let changesKeys = alters.some(({ kind }) => kind === "createIndex" || kind === "dropIndex");
  for (const statement of alters) {
    // The clauses of one statement all refer to the names before it.
    const before = new Map(origins);
    const originOf = (name: string) => (before.has(name) ? (before.get(name) ?? null) : name);
    const arrivals = new Map<string, string | null>();
    for (const change of statement.kind === "alterTable" ? statement.changes : []) {
      changesKeys ||=
        /(?:Index|ForeignKey|Check|Constraint)$/.test(change.kind) || ("column" in change && change.column.keys !== undefined);
      const { from, to } = namesOf(change);
      const origin = from === null ? null : originOf(from);
      if (from !== null) origins.set(from, null);
      // With IF NOT EXISTS, the column may be an old one.
      const isConditional = change.kind === "addColumn" && change.ifNotExists === true;
      if (to !== null) arrivals.set(to, isConditional && (before.has(to) || findColumn(earlier, to)) ? originOf(to) : origin);
      if (origin !== null && change.kind !== "renameColumn") (change.kind === "alterColumnDefault" ? defaulted : touched).add(origin);
      changes.push("column" in change && origin !== null ? { ...change, column: { ...change.column, name: origin } } : change);
    }
    for (const [name, origin] of arrivals) origins.set(name, origin);
  }
  return { origins, touched, defaulted, changes, changesKeys };
}

/** The name that a change takes from a column, and the one that it gives. */
function namesOf(change: AlterChange): { readonly from: string | null; readonly to: string | null } {
  if (change.kind === "addColumn") return { from: null, to: nameOf(change.column) };
  if (change.kind === "dropColumn") return { from: nameOf(change), to: null };
  if (change.kind === "alterColumnDefault") return { from: nameOf(change), to: nameOf(change) };
  if (change.kind === "modifyColumn") return { from: nameOf(change.column), to: nameOf(change.column) };
  if (change.kind === "changeColumn") return { from: change.from.toLowerCase(), to: nameOf(change.column) };
  if (change.kind === "renameColumn") return { from: change.from.toLowerCase(), to: change.to.toLowerCase() };
  return { from: null, to: null };
}

/** The present table under its earlier names. Null if the history does not fit it. */
export function withPastNames(
  present: TableDefinition,
  target: TableDefinition,
  { origins, touched }: ColumnHistory,
  flavor: ServerFlavor,
): TableDefinition | null {
  const earlier = new Set(origins.values());
  // A new column must not pass for a dropped one.
  const hasDropped = [...touched].some((name) => !earlier.has(name));
  const undoing = present.columns.flatMap((column): AlterChange[] => {
    const origin = origins.get(nameOf(column));
    if (origin === null) return hasDropped || earlier.has(nameOf(column)) ? [{ kind: "dropColumn", name: column.name }] : [];
    if (origin === undefined || origin === nameOf(column)) return [];
    return [{ kind: "renameColumn", from: column.name, to: findColumn(target.columns, origin)?.name ?? origin }];
  });
  const { charset, collation } = present;
  const context = { flavor, version: 0, charset, collation, collations: {}, explicitDefaultsForTimestamp: true, fromServer: true };
  try {
    const past = undoing.length === 0 ? present : alterTable(present, undoing, context);
    return { ...past, schema: target.schema, name: target.name };
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
}

/** With the target's defaults, keys and constraints where those have changed. `past` has the earlier names. */
export function withPastDetails(past: TableDefinition, target: TableDefinition, history: ColumnHistory): TableDefinition {
  const { touched, defaulted, changes, changesKeys } = history;
  const { foreignKeys, checks } = target;
  const indexes = target.indexes.filter(({ parts }) => parts.every(({ column }) => column === null || findColumn(past.columns, column)));
  const columns = past.columns.map((column) => {
    const there = [touched, defaulted].some((names) => names.has(nameOf(column))) ? findColumn(target.columns, column.name) : undefined;
    if (there === undefined) return column;
    const { check: _, ...unchecked } = withDefaultOf(column, there);
    return there.check === undefined ? unchecked : { ...unchecked, check: there.check };
  });
  const table = { ...past, columns, ...(changesKeys ? { indexes, foreignKeys, checks } : {}) };
  const versioning = changes.find((change) => change.kind === "systemVersioning");
  return versioning === undefined ? table : withHiddenPeriod(table, versioning.action === "drop");
}

/** The rows of a versioned table are logged with its period, which a target of another family lacks. */
function withHiddenPeriod(table: TableDefinition, isVersioned: boolean): TableDefinition {
  if (hasHiddenPeriod(table) === isVersioned) return table;
  const versioning = "WITH SYSTEM VERSIONING";
  const others = table.options?.filter((option) => option !== versioning) ?? [];
  return { ...table, options: isVersioned ? [...others, versioning] : others };
}

/** The target's definition, with the order, types and defaults of the source's columns except `touched`. The same object if they agree. */
export function withLayoutOf(target: TableDefinition, present: TableDefinition, touched: ReadonlySet<string>): TableDefinition {
  const own = new Map(target.columns.map((column) => [nameOf(column), column]));
  const kept = present.columns.flatMap((column): ColumnDefinition[] => {
    const there = touched.has(nameOf(column)) ? undefined : own.get(nameOf(column));
    if (there === undefined) return [];
    return [shapeOf(there) === shapeOf(column) ? there : { ...withDefaultOf(there, column), type: withCharsetOf(column.type, there.type) }];
  });
  const names = new Set(kept.map(nameOf));
  const columns = target.columns.map((column) => (names.has(nameOf(column)) ? kept.shift() : undefined) ?? column);
  const table = withHiddenPeriod(target, hasHiddenPeriod(present));
  return columns.every((column, at) => column === target.columns[at]) ? table : { ...table, columns };
}

/** Whether both tables tell the same about the rows, so that the binlog need not be searched for the reason. */
export function isSameLayout(target: TableDefinition, present: TableDefinition): boolean {
  const keysOf = ({ indexes, foreignKeys, checks, columns }: TableDefinition) =>
    [[...indexes, ...checks, ...columns.filter(({ check }) => check !== undefined)].map(nameOf).sort(), foreignKeys.length].join();
  return (
    withLayoutOf(target, present, new Set()) === target &&
    keysOf(target) === keysOf(present) &&
    target.columns.every(({ name }) => findColumn(present.columns, name) !== undefined)
  );
}

/** Without charsets, the display widths of integers, and most of what the families spell differently in a default. */
function shapeOf({ type, nullable, defaultSql = "NULL" }: ColumnDefinition): string {
  const { name, length, decimals = 0, unsigned = false, members } = type;
  const value = defaultSql.replace(/^current_timestamp(?:\(\))?/i, "now").replace(/^'([-\d.]+)'$/, "$1");
  return JSON.stringify([name, typeFacts[name].family === "integer" ? 0 : length, decimals, unsigned, members, nullable, value]);
}

/** An insert with a minimal row image leaves out the columns that got their default. */
function withDefaultOf(column: ColumnDefinition, { nullable, defaultSql }: ColumnDefinition): ColumnDefinition {
  const { defaultSql: _, ...rest } = column;
  return { ...rest, nullable, ...(defaultSql === undefined ? {} : { defaultSql }) };
}

/** CONVERT TO changes the charset of text without naming its column, so that difference is left to be explained. */
function withCharsetOf(type: ColumnType, other: ColumnType): ColumnType {
  const areText = [type, other].every(({ name }) => typeFacts[name].family === "text");
  return areText ? { ...type, charset: other.charset ?? null, collation: other.collation ?? null } : type;
}
