/**
 * Applies ALTER TABLE to a definition. Like the server, it handles all changes together: columns first (dropped and
 * changed ones in place, then added and moved ones in the order written), then keys, then table options.
 */
import {
  type ColumnDefinition,
  type ForeignKeyDefinition,
  generatedKeyOf,
  type IndexDefinition,
  type IndexPart,
  type TableDefinition,
} from "../../core/table.ts";
import { isSizedType, isStringType } from "../../core/type-facts.ts";
import type { AlterChange, ColumnSpec, Position } from "./ast.ts";
import { charsetOfCollation } from "./collations.ts";
import { canonicalDefault } from "./default-value.ts";
import { refuseStructure } from "./errors.ts";
import { type ServerFlavor, tokenize, tokensSql } from "./lexer.ts";
import { changePartitions, isPartitionChange } from "./partitions.ts";
import {
  addConstraints,
  type BuildContext,
  buildColumn,
  type ConstraintSpec,
  convertedTextType,
  type Draft,
  draftOf,
  findColumn,
  fitPrefix,
  hashedParts,
  implicitPrefix,
  type Mutable,
  repeatedName,
  resolveCharset,
  sameName,
  setOptions,
  sortIndexes,
} from "./table-builder.ts";

type Refuse = typeof refuseStructure;
type Change<K extends AlterChange["kind"]> = Extract<AlterChange, { kind: K }>;

export function alterTable(table: TableDefinition, changes: readonly AlterChange[], context: BuildContext): TableDefinition {
  const draft = draftOf(table);
  const refuse: Refuse = (problem, subject, what) => refuseStructure(problem, subject, `${what} (table ${table.schema}.${table.name})`);
  const byKind = Map.groupBy(changes, ({ kind }) => kind);
  const of = <K extends AlterChange["kind"]>(kind: K) => (byKind.get(kind) ?? []) as Change<K>[];
  const has = (name: string) => findColumn(draft.columns, name) !== undefined;

  // A new table charset applies to columns in the same statement.
  const converted = changeCharset(draft, changes, context);
  for (const { options } of of("options")) setOptions(draft, options);

  const renames = new Map<string, string>();
  const gone = new Set<string>();
  for (const change of of("dropColumn")) if (has(change.name)) gone.add(change.name.toLowerCase());
  const ofColumns = new Map<AlterChange, readonly ConstraintSpec[]>();
  const newPrimary = new Set<string>();
  for (const { index } of of("addIndex")) {
    if (index.kind !== "primary") continue;
    for (const part of index.parts) if (part.column !== null) newPrimary.add(part.column.toLowerCase());
  }

  const dropsPrimary = of("dropIndex").some((change) => change.name === "PRIMARY");
  const oldPrimary = new Set(
    dropsPrimary ? [] : draft.indexes.find((index) => index.kind === "primary")?.parts.map((part) => part.column?.toLowerCase()),
  );
  let hasNewTimestamp = false;
  const built = (change: AlterChange, spec: ColumnSpec, old?: ColumnDefinition): ColumnDefinition => {
    const name = spec.name.toLowerCase();
    const wasInPrimary = old === undefined ? gone.has(name) && oldPrimary.has(name) : oldPrimary.has(old.name.toLowerCase());
    const inPrimaryKey = newPrimary.has(name) || wasInPrimary;
    const earlier = old === undefined ? draft.columns : draft.columns.slice(0, draft.columns.indexOf(old));
    const firstTimestamp =
      !hasNewTimestamp && !earlier.some((each) => each.type.name === "timestamp" && !gone.has(each.name.toLowerCase()));
    hasNewTimestamp ||= spec.type.name === "timestamp";
    const result = buildColumn(spec, draft, context, { inPrimaryKey, firstTimestamp });
    ofColumns.set(change, result.constraints);
    // CONVERT TO overrides the statement's column charsets.
    const { column } = result;
    if (converted === null || !isStringType(column.type.name) || column.type.charset === "binary") return column;
    return { ...column, type: { ...column.type, ...converted } };
  };

  // Existing columns.
  const replaced = new Map<string, { readonly change: AlterChange; readonly spec: ColumnSpec }>();
  for (const change of changes) {
    if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") continue;
    const from = change.kind === "changeColumn" ? change.from : change.column.name;
    if (!has(from)) {
      if (change.ifExists) continue;
      refuse("unknownColumn", from, `unknown column ${from}`);
    }
    const old = findColumn(draft.columns, from) as ColumnDefinition;
    // MODIFY keeps the case of the name.
    const spec = change.kind === "modifyColumn" ? { ...change.column, name: old.name } : change.column;
    replaced.set(from.toLowerCase(), { change, spec });
    if (change.kind === "changeColumn" && change.from !== change.column.name) renames.set(from.toLowerCase(), change.column.name);
  }
  for (const change of of("renameColumn")) {
    if (has(change.from)) renames.set(change.from.toLowerCase(), change.to);
    else if (!change.ifExists) refuse("unknownColumn", change.from, `unknown column ${change.from}`);
  }
  const columns: ColumnDefinition[] = [];
  for (const old of draft.columns) {
    const key = old.name.toLowerCase();
    if (gone.has(key)) continue;
    const replacement = replaced.get(key);
    if (replacement !== undefined) {
      columns.push(built(replacement.change, replacement.spec, old));
      continue;
    }
    let column = converted === null ? old : convertColumn(old, converted);
    const to = renames.get(key);
    if (to !== undefined) column = { ...column, name: to };
    for (const change of of("alterColumnDefault"))
      if (sameName(change.name, old.name)) column = withDefault(column, change.defaultSql, context);
    for (const change of of("alterColumnVisibility")) if (sameName(change.name, old.name)) column = withInvisible(column, change.invisible);
    columns.push(column);
  }
  for (const change of [...of("alterColumnDefault"), ...of("alterColumnVisibility")]) {
    if (!has(change.name) && !("ifExists" in change)) refuse("unknownColumn", change.name, `unknown column ${change.name}`);
  }

  // Added and moved ones, in the order written: each sees what the ones before it did.
  for (const change of changes) {
    if (change.kind === "addColumn") {
      if (columns.some((column) => sameName(column.name, change.column.name))) {
        if (change.ifNotExists) continue;
        refuse("duplicateColumn", change.column.name, `column ${change.column.name} exists`);
      }
      place(columns, built(change, change.column), change.position, refuse);
    } else if ((change.kind === "modifyColumn" || change.kind === "changeColumn") && change.position !== undefined) {
      const from = columns.findIndex((column) => sameName(column.name, change.column.name));
      const [column] = from === -1 ? [] : columns.splice(from, 1);
      if (column !== undefined) place(columns, column, change.position, refuse);
    }
  }
  if (columns.length === 0) refuse("noColumns", table.name, "a table cannot lose all columns");
  const oldColumns = draft.columns;
  draft.columns = context.flavor === "mysql" ? withGeneratedKeyFirst(columns, table) : columns;
  const repeated = repeatedName(columns);
  if (repeated !== undefined) refuse("duplicateColumn", repeated, "duplicate column name");

  dropConstraints(draft, changes, refuse);
  // A check that uses only dropped columns is dropped with them.
  if (gone.size > 0) {
    draft.checks = draft.checks.filter((check) => {
      const named = columnsIn(check.expression, oldColumns, context.flavor);
      return named.size === 0 || ![...named].every((name) => gone.has(name));
    });
  }
  if (renames.size > 0) renameInExpressions(draft, renames, context.flavor);
  keepKeys(draft, context, changes, { oldColumns, gone, renames, replaced }, refuse);

  const added = changes.flatMap((change) => ofColumns.get(change) ?? addedConstraint(change, draft) ?? []);
  addConstraints(draft, added, context, { checks: draft.checks, foreignKeys: table.foreignKeys });
  for (const change of of("alterIndexVisibility")) {
    const position = draft.indexes.findIndex((index) => sameName(index.name, change.name));
    const index = draft.indexes[position];
    if (index === undefined) {
      if (!change.ifExists) refuse("unknownKey", change.name, `unknown key ${change.name}`);
      continue;
    }
    const { invisible: _, ...rest } = index;
    draft.indexes[position] = change.invisible ? { ...rest, invisible: true } : rest;
  }
  for (const change of of("alterCheck")) {
    draft.checks = draft.checks.map((check) => (sameName(check.name, change.name) ? { ...check, enforced: change.enforced } : check));
  }
  sortIndexes(draft);
  for (const change of changes) tableLevel(draft, change);
  return draft;
}

/** Sets the table's default, and returns what CONVERT TO gives the columns. A COLLATE after a comma belongs to the default only. */
function changeCharset(draft: Draft, changes: readonly AlterChange[], context: BuildContext): Pick<Draft, "charset" | "collation"> | null {
  const convert = changes.findLast((change) => change.kind === "convertCharset");
  const converted = convert === undefined ? null : resolveCharset(convert, context, context);
  Object.assign(draft, converted);
  // In MySQL, only a later COLLATE overrides the default that comes with CONVERT TO.
  const isOverridden = convert !== undefined && context.flavor === "mysql";
  const options = changes.slice(isOverridden ? changes.indexOf(convert) : 0).flatMap((one) => (one.kind === "options" ? one.options : []));
  const value = (name: string) => options.findLast((option) => option.name === name)?.value;
  const given = { charset: isOverridden ? undefined : value("CHARACTER SET"), collation: value("COLLATE") };
  Object.assign(draft, resolveCharset(given, given.charset === undefined ? draft : context, context));
  return converted;
}

/** Null for any other change, and for one that IF NOT EXISTS skips. */
function addedConstraint(change: AlterChange, { indexes, foreignKeys, checks }: Draft): ConstraintSpec | null {
  const isSkipped = (name: string | undefined, existing: readonly { readonly name: string }[]) =>
    "ifNotExists" in change && name !== undefined && existing.some((one) => sameName(one.name, name));
  if (change.kind === "addCheck") return isSkipped(change.check.name, checks) ? null : change.check;
  if (change.kind === "addForeignKey")
    return isSkipped(change.foreignKey.name ?? change.foreignKey.indexName, foreignKeys) ? null : change.foreignKey;
  if (change.kind !== "addIndex") return null;
  const { index, constraintName } = change;
  return isSkipped(index.kind === "primary" ? "PRIMARY" : (index.name ?? constraintName), indexes) ? null : index;
}

/** Renames the table and its generated constraint names. */
export function renamedTable(
  table: TableDefinition,
  to: { readonly schema: string; readonly name: string },
  flavor: ServerFlavor,
): TableDefinition {
  const follow = (name: string, infix: string) =>
    name.startsWith(`${table.name}${infix}`) ? `${to.name}${name.slice(table.name.length)}` : name;
  const foreignKeys = table.foreignKeys.map((key): ForeignKeyDefinition => {
    const schema = key.referencedSchema ?? table.schema;
    return { ...key, name: follow(key.name, "_ibfk_"), referencedSchema: schema === to.schema ? null : schema };
  });
  const checks = flavor === "mysql" ? table.checks.map((check) => ({ ...check, name: follow(check.name, "_chk_") })) : table.checks;
  return { ...table, schema: to.schema, name: to.name, foreignKeys, checks };
}

function place(columns: ColumnDefinition[], column: ColumnDefinition, position: Position | undefined, refuse: Refuse): void {
  if (position === undefined) columns.push(column);
  else if (position.kind === "first") columns.unshift(column);
  else {
    const after = columns.findIndex((one) => sameName(one.name, position.column));
    if (after === -1) refuse("unknownColumn", position.column, `unknown column ${position.column} in AFTER`);
    columns.splice(after + 1, 0, column);
  }
}

/** MySQL keeps it there, whatever the statement says. */
function withGeneratedKeyFirst(columns: ColumnDefinition[], before: TableDefinition): ColumnDefinition[] {
  const old = generatedKeyOf(before);
  const key = old && findColumn(columns, old.name);
  return key === undefined ? columns : [key, ...columns.filter((column) => column !== key)];
}

function convertColumn(column: ColumnDefinition, to: { readonly charset: string; readonly collation: string }): ColumnDefinition {
  const from = column.type.charset;
  if (!isStringType(column.type.name) || typeof from !== "string" || from === "binary") return column;
  const name = convertedTextType(column.type.name, from, to.charset);
  return { ...column, type: { ...column.type, name, charset: charsetOfCollation(to.collation) ?? to.charset, collation: to.collation } };
}

function withDefault(column: ColumnDefinition, sql: string | undefined, { flavor, hasExactDefaults }: BuildContext): ColumnDefinition {
  if (column.autoIncrement || column.generated !== undefined) return column;
  const { defaultSql: _, ...rest } = column;
  // MariaDB: a column that takes NULL always has a default.
  if (sql === undefined && flavor === "mariadb" && column.nullable) return { ...rest, defaultSql: "NULL" };
  // MySQL: a parenthesised literal is not an expression here, although it is in CREATE TABLE.
  const literal = /^\(\s*([-+]?[0-9.]+|'(?:[^'\\]|''|\\.)*')\s*\)$/s.exec(sql ?? "");
  const written = literal !== null && flavor === "mysql" ? literal[1] : sql;
  return written === undefined ? rest : { ...rest, defaultSql: canonicalDefault(written, column.type, flavor, hasExactDefaults) };
}

function withInvisible(column: ColumnDefinition, invisible: boolean): ColumnDefinition {
  const { invisible: _, ...rest } = column;
  return invisible ? { ...rest, invisible: true } : rest;
}

function dropConstraints(draft: Draft, changes: readonly AlterChange[], refuse: Refuse): void {
  for (const change of changes) {
    if (change.kind === "dropForeignKey") draft.foreignKeys = draft.foreignKeys.filter((key) => !sameName(key.name, change.name));
    else if (change.kind === "dropCheck") draft.checks = draft.checks.filter((check) => !sameName(check.name, change.name));
    else if (change.kind === "dropConstraint") {
      const named = (one: { readonly name: string }) => sameName(one.name, change.name);
      if (draft.checks.some(named)) draft.checks = draft.checks.filter((one) => !named(one));
      else if (draft.foreignKeys.some(named)) draft.foreignKeys = draft.foreignKeys.filter((one) => !named(one));
      else if (draft.indexes.some(named)) draft.indexes = draft.indexes.filter((one) => !named(one));
      else if (!change.ifExists) refuse("unknownConstraint", change.name, `unknown constraint ${change.name}`);
    }
  }
}

interface ColumnChanges {
  readonly oldColumns: readonly ColumnDefinition[];
  readonly gone: ReadonlySet<string>;
  readonly renames: ReadonlyMap<string, string>;
  readonly replaced: ReadonlyMap<string, unknown>;
}

/** The remaining keys, adjusted for dropped, renamed and shortened columns. Dropping a missing key is not an error. */
function keepKeys(draft: Draft, context: BuildContext, changes: readonly AlterChange[], columns: ColumnChanges, refuse: Refuse): void {
  const dropped = new Set(changes.flatMap((change) => (change.kind === "dropIndex" ? [change.name.toLowerCase()] : [])));
  const newName = (column: string) => columns.renames.get(column.toLowerCase()) ?? column;
  draft.indexes = draft.indexes.filter((index) => !dropped.has(index.name.toLowerCase()));
  renameIndexes(draft, changes, refuse);
  const kept: IndexDefinition[] = [];
  for (const index of draft.indexes) {
    const parts: IndexPart[] = [];
    for (const part of index.parts) {
      if (part.column === null) {
        parts.push(part);
        continue;
      }
      const name = part.column;
      const isGone = columns.gone.has(name.toLowerCase());
      // Keys find their columns by name, so one that is dropped and added at once stays in them, with the length that it had.
      if (isGone && !changes.some((change) => change.kind === "addColumn" && sameName(change.column.name, name))) continue;
      const column =
        findColumn(draft.columns, newName(part.column)) ??
        refuse("unknownKeyColumn", part.column, `key ${index.name} lost its column ${part.column}`);
      const fitted: Mutable<IndexPart> = { ...part, column: column.name };
      const oldType = isGone ? findColumn(columns.oldColumns, name)?.type : undefined;
      if (oldType?.length !== undefined && isSizedType(oldType.name)) fitted.prefixLength ??= oldType.length;
      if (isGone || columns.replaced.has(name.toLowerCase())) {
        fitPrefix(fitted, column.type, index.kind, context);
        if (fitted.prefixLength === undefined) implicitPrefix(fitted, column.type, index.kind, context);
      }
      parts.push(fitted);
    }
    if (parts.length > 0) kept.push({ ...index, parts: context.flavor === "mariadb" ? hashedParts(draft, index.kind, parts) : parts });
  }
  draft.indexes = kept;
  draft.foreignKeys = draft.foreignKeys.map((key) => ({ ...key, columns: key.columns.map(newName) }));
}

/** All at once, so that names can be exchanged. */
function renameIndexes(draft: Draft, changes: readonly AlterChange[], refuse: Refuse): void {
  const before = [...draft.indexes];
  for (const change of changes) {
    if (change.kind !== "renameIndex") continue;
    const index = before.find(({ name }) => sameName(name, change.from));
    if (index !== undefined) {
      // An explicitly named key no longer counts as generated.
      const { generated: _, ...rest } = index;
      draft.indexes[before.indexOf(index)] = { ...rest, name: change.to };
    } else if (!change.ifExists) refuse("unknownKey", change.from, `unknown key ${change.from}`);
  }
}

/** Generated columns, checks, defaults and keys on expressions name columns. */
function renameInExpressions(draft: Draft, renames: ReadonlyMap<string, string>, flavor: ServerFlavor): void {
  const rename = (text: string) => renameColumnsIn(text, renames, flavor);
  draft.columns = draft.columns.map((column) => {
    const changed: Mutable<ColumnDefinition> = { ...column };
    if (column.generated !== undefined) changed.generated = { ...column.generated, expression: rename(column.generated.expression) };
    if (column.check !== undefined) changed.check = rename(column.check);
    if (column.defaultSql?.includes("(") && !column.defaultSql.startsWith("'")) changed.defaultSql = rename(column.defaultSql);
    return changed;
  });
  draft.checks = draft.checks.map((check) => ({ ...check, expression: rename(check.expression) }));
  draft.indexes = draft.indexes.map((index) => ({
    ...index,
    parts: index.parts.map((part) => (part.expression === undefined ? part : { ...part, expression: rename(part.expression) })),
  }));
  if (draft.partitioning !== undefined) draft.partitioning = rename(draft.partitioning);
}

/** The columns that an expression names, lower case. */
export function columnsIn(text: string, columns: readonly ColumnDefinition[], flavor: ServerFlavor): Set<string> {
  const known = new Set(columns.map((column) => column.name.toLowerCase()));
  const found = new Set<string>();
  for (const token of tokenize(text, { flavor })) {
    if ((token.kind === "word" || token.kind === "name") && known.has(token.text.toLowerCase())) found.add(token.text.toLowerCase());
  }
  return found;
}

export function renameColumnsIn(text: string, renames: ReadonlyMap<string, string>, flavor: ServerFlavor): string {
  const tokens = tokenize(text, { flavor });
  return tokensSql(
    tokens.map((token, index) => {
      if (token.kind !== "word" && token.kind !== "name") return token;
      const to = renames.get(token.text.toLowerCase());
      // A word before a bracket is a function; a name before a dot is a table.
      const next = tokens[index + 1]?.text;
      if (to === undefined || next === "." || (token.kind === "word" && next === "(")) return token;
      return { ...token, kind: "name", text: to, keyword: "" };
    }),
  );
}

function tableLevel(draft: Draft, change: AlterChange): void {
  if (change.kind === "partitionBy") draft.partitioning = change.text;
  else if (change.kind === "removePartitioning") delete draft.partitioning;
  else if (isPartitionChange(change)) {
    if (draft.partitioning !== undefined) draft.partitioning = changePartitions(draft.partitioning, change);
  } else if (change.kind === "systemVersioning") {
    const options = (draft.options ?? []).filter((option) => option !== "WITH SYSTEM VERSIONING");
    if (change.action === "add") options.push("WITH SYSTEM VERSIONING");
    setList(draft, options);
  } else if (change.kind === "addPeriod") {
    setList(draft, [...(draft.options ?? []), `PERIOD FOR ${change.period.name} (${change.period.start}, ${change.period.end})`]);
  } else if (change.kind === "dropPeriod") {
    const prefix = `period for ${change.name.toLowerCase()} `;
    setList(
      draft,
      (draft.options ?? []).filter((option) => !option.toLowerCase().startsWith(prefix)),
    );
  }
}

function setList(draft: Draft, options: string[]): void {
  if (options.length === 0) delete draft.options;
  else draft.options = options;
}
