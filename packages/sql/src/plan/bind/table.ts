/** Resolves a name in FROM: a common table, a virtual table, a view or a table. */
import { stringType, withHiddenDigits } from "@skein/expression";
import { type Ast, parseSqlQuery } from "@skein/mysql";
import { type Column, type Index, publicKeys, sameName, type Table, type View } from "../../catalog/table.ts";
import type { VirtualTable } from "../../context/context.ts";
import { databaseOf } from "../../context/database-of.ts";
import { contextErrors } from "../../context/errors.ts";
import type { ColumnOrigin } from "../../context/result.ts";
import { planErrors } from "../errors.ts";
import { indexesOf, type Logical, type TableNode } from "../logical.ts";
import type { ReadLock } from "../nodes.ts";
import type { Environment, Relation } from "./environment.ts";
import { emptyScope, type Field, repeatedName } from "./scope.ts";

/** All or part of a FROM clause. */
export interface Source {
  readonly node: Logical;
  readonly fields: readonly Field[];
  /** The tables that it names directly. */
  readonly tables: readonly TableNode[];
}

export interface SourceOptions {
  readonly locking?: Ast.Locking | undefined;
  readonly isStraight?: boolean;
  /** The columns that a lateral table may use. */
  readonly preceding?: readonly Field[];
  /** The caller checks the SELECT privilege of `Source.tables`. */
  readonly defersPrivileges?: boolean;
  /** The FROM clause of an UPDATE or DELETE. */
  readonly isChanged?: boolean;
}

const handleType = stringType(255, "binary");

export const isLocked = (alias: string, locking: Ast.Locking | undefined): locking is Ast.Locking =>
  locking !== undefined && (locking.tables.length === 0 || locking.tables.some(({ name }) => sameName(name, alias)));

export function bindNamedTable(ast: Ast.NamedTable, environment: Environment, options: SourceOptions): Source {
  const { locking, defersPrivileges, isChanged = false } = options;
  const { planning } = environment;
  const { name, schema } = ast.table;
  const alias = ast.alias ?? name;
  const withoutKeys = (relation: Relation, database?: string) => {
    hintedKeys([], ast.indexHints, alias);
    return sourceOf(relation, alias, database);
  };
  const common = schema === undefined ? environment.commonTables.get(name.toLowerCase()) : undefined;
  if (common !== undefined) return withoutKeys(common(environment));
  const database = schema === undefined && isEngineView(name, environment) ? "information_schema" : databaseOf(ast.table, planning);
  const virtual = planning.virtualTable(database, name);
  const found = virtual === undefined ? planning.schema.table(database, name) : undefined;
  if (!(defersPrivileges && found?.kind === "table" && planning.access.canSee(database, name)))
    planning.access.require("SELECT", database, name);
  if (virtual !== undefined) return withoutKeys(bindVirtual(virtual, name, environment), database);
  if (found === undefined) throw contextErrors.noSuchTable(database, name);
  const ownLocking = isLocked(alias, locking) ? { ...locking, tables: [] } : undefined;
  if (ownLocking?.mode === "update" && !planning.access.has("DELETE", database, name) && !planning.access.has("LOCK TABLES", database))
    planning.access.require("UPDATE", database, name);
  if (found.kind === "view") return withoutKeys(bindView(found, environment, ownLocking), database);
  const lockOfWrite = environment.readsLatest ? ({ mode: isChanged ? "exclusive" : "shared", wait: "wait" } as const) : undefined;
  return bindTable(found, alias, ast.indexHints, ownLocking === undefined ? lockOfWrite : lockOf(ownLocking), environment);
}

export const lockOf = ({ mode, wait }: Ast.Locking): ReadLock => ({ mode: mode === "share" ? "shared" : "exclusive", wait });

/** A user's table of the same name comes first. */
function isEngineView(name: string, { planning }: Environment): boolean {
  if (!name.includes("$") || planning.virtualTable("information_schema", name) === undefined) return false;
  return planning.database === null || planning.schema.table(planning.database, name) === undefined;
}

export function sourceOf({ node, fields }: Relation, alias: string, database?: string): Source {
  const repeated = repeatedName(fields.map((field) => field.name));
  if (repeated !== undefined) throw planErrors.duplicateColumn(repeated);
  // MySQL stores the rows of such queries in a temporary table, which rounds quotients.
  const isStored = (part: Logical): boolean =>
    ["aggregate", "window", "limit", "values"].includes(part.kind) || ("input" in part && isStored(part.input));
  const qualify = ({ name, expression, precise, origin }: Field): Field => ({
    name,
    expression: precise === undefined || isStored(node) ? expression : withHiddenDigits(precise, expression.type),
    table: alias,
    database,
    origin: origin && { ...origin, tableAlias: alias },
  });
  return { node, fields: fields.map(qualify), tables: [] };
}

export function renamed(relation: Relation, names: readonly string[] | undefined, owner: string): Relation {
  if (names === undefined) return relation;
  if (names.length !== relation.fields.length) throw planErrors.columnListWidth(owner);
  return { ...relation, fields: relation.fields.map((field, at) => ({ ...field, name: names[at] as string })) };
}

function bindVirtual(table: VirtualTable, name: string, { statement }: Environment): Relation {
  const fields = table.columns.map((each) => ({ name: each.name, expression: statement.newColumn(each.type, each.name) }));
  return { node: { kind: "virtual", name, table, columns: indexesOf(fields.map((field) => field.expression)) }, fields };
}

function bindView(view: View, user: Environment, locking: Ast.Locking | undefined): Relation {
  const name = `${view.database}.${view.name}`;
  if (user.views.includes(view.id)) throw planErrors.recursiveView(name);
  const access = view.security === "definer" ? user.planning.access.of(view.definer) : user.planning.access;
  const planning = { ...user.planning, access, database: view.defaultDatabase ?? null };
  const environment = {
    ...user,
    planning,
    outer: emptyScope,
    bindInOuter: undefined,
    commonTables: new Map(),
    views: [...user.views, view.id],
  };
  const query = parseSqlQuery(view.querySql);
  try {
    return renamed(user.bindQuery({ ...query, locking: locking ?? query.locking }, environment), view.columnNames, name);
  } catch (error) {
    const causes = [contextErrors.noSuchTable, planErrors.unknownColumn, planErrors.columnListWidth];
    throw causes.some((cause) => cause.is(error)) ? planErrors.invalidView(name, (error as Error).message) : error;
  }
}

function bindTable(
  table: Table,
  alias: string,
  hints: readonly Ast.IndexHint[],
  lock: ReadLock | undefined,
  { statement }: Environment,
): Source {
  const all = table.columns.map((column) => ({
    name: column.name,
    table: alias,
    database: table.database,
    expression: statement.newColumn(column.type, `${alias}.${column.name}`),
    origin: originOf(table, column, alias),
    isInvisible: column.invisible === true,
  }));
  const node: TableNode = {
    kind: "table",
    table,
    alias,
    columns: all.map((field) => field.expression),
    handle: statement.newColumn(handleType),
    lock,
    ...hintedKeys(
      publicKeys(table).filter((key) => !key.invisible),
      hints,
      alias,
    ),
  };
  return { node, fields: all.filter((_, at) => table.columns[at]?.state === "public"), tables: [node] };
}

function originOf(table: Table, column: Column, tableAlias: string): ColumnOrigin {
  return {
    database: table.database,
    table: table.name,
    tableAlias,
    column: column.name,
    isNotNull: !column.nullable,
    isPrimaryKey: table.primaryKey?.parts.some((part) => part.column.id === column.id) ?? false,
    isAutoIncrement: column.autoIncrement === true,
    declaredLength: table.definition.columns[column.offset]?.type.length,
  };
}

function hintedKeys(all: readonly Index[], hints: readonly Ast.IndexHint[], alias: string): Pick<TableNode, "keys" | "isKeyForced"> {
  const keysOf = (hint: Ast.IndexHint) =>
    hint.indexes.map((name) => {
      const key = all.find((each) => sameName(each.name, name));
      if (key === undefined) throw planErrors.unknownKey(name, alias);
      return key;
    });
  const ignored = hints.filter((hint) => hint.kind === "ignore").flatMap(keysOf);
  const choices = hints.filter((hint) => hint.kind !== "ignore");
  const keys = (choices.length === 0 ? all : choices.flatMap(keysOf)).filter((key) => !ignored.includes(key));
  return { keys, isKeyForced: choices.length > 0 && keys.length > 0 };
}
