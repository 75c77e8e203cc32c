/** Definitions in the exact layout of MySQL 8, which dump tools and ORMs parse line by line. */

import { collationNamed } from "@skein/expression";
import {
  type CheckDefinition,
  type ColumnDefinition,
  type ColumnType,
  type ForeignKeyDefinition,
  type IndexDefinition,
  qualifyTables,
  quoteIdentifier,
  quoteTable,
  quoteText,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import type { Database } from "../catalog/schema.ts";
import { sameName, type View } from "../catalog/table.ts";
import type { Settings } from "../context/settings.ts";

/** Joins the parts that are present. */
const words = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join(" ");
const nameList = (names: readonly string[]) => `(${names.map(quoteIdentifier).join(", ")})`;
const onOneLine = (literal: string) => literal.replaceAll("\n", "\\n").replaceAll("\r", "\\r");
const quoted = (value: string) => onOneLine(quoteText(value));
const commentSql = (comment: string | undefined) => comment !== undefined && `COMMENT ${quoted(comment)}`;
const needsCollate = (collation: string) => !collationNamed(collation).isDefault || collation.startsWith("utf8mb4");

/** Tools that parse definitions expect double quotes around names under ANSI_QUOTES. */
export function inSessionQuotes(sql: string, { sqlMode }: Settings): string {
  if (!sqlMode.has("ANSI_QUOTES")) return sql;
  return sql.replace(/'(?:[^'\\]|\\.)*'|`((?:[^`]|``)*)`/gs, (literal, name: string | undefined) =>
    name === undefined ? literal : `"${name.replaceAll("``", "`").replaceAll('"', '""')}"`,
  );
}

export function createDatabaseSql({ name, charset, collation }: Database, ifNotExists: boolean): string {
  const defaults = words(`/*!40100 DEFAULT CHARACTER SET ${charset}`, needsCollate(collation) && `COLLATE ${collation}`, "*/");
  return words("CREATE DATABASE", ifNotExists && "/*!32312 IF NOT EXISTS*/", quoteIdentifier(name), defaults);
}

export function createViewSql(view: View, currentDatabase: string | null): string {
  const name = sameName(view.database, currentDatabase ?? "") ? quoteIdentifier(view.name) : quoteTable(view.database, view.name);
  const { defaultDatabase = view.database } = view;
  // Bare names let a dump be loaded into a database of another name.
  const query = sameName(defaultDatabase, currentDatabase ?? "") ? view.querySql : qualifyTables(view.querySql, defaultDatabase);
  const definer = `DEFINER=${quoteIdentifier(view.definer.user)}@${quoteIdentifier(view.definer.host)}`;
  return `CREATE ALGORITHM=UNDEFINED ${definer} SQL SECURITY ${view.security.toUpperCase()} VIEW ${name} ${nameList(view.columnNames)} AS ${query}`;
}

export function createTableSql(table: TableDefinition, nextAutoIncrement = 1n): string {
  const byName = (left: { name: string }, right: { name: string }) => (left.name.toLowerCase() < right.name.toLowerCase() ? -1 : 1);
  const lines = [
    ...table.columns.map((column) => columnSql(column, table)),
    ...table.indexes.map(indexSql),
    ...table.foreignKeys.toSorted(byName).map(foreignKeySql),
    ...table.checks.toSorted(byName).map(checkSql),
  ];
  const options = words(
    "ENGINE=InnoDB",
    nextAutoIncrement > 1n && `AUTO_INCREMENT=${nextAutoIncrement}`,
    `DEFAULT CHARSET=${table.charset}`,
    needsCollate(table.collation) && `COLLATE=${table.collation}`,
    table.comment !== undefined && `COMMENT=${quoted(table.comment)}`,
  );
  return `CREATE TABLE ${quoteIdentifier(table.name)} (\n  ${lines.join(",\n  ")}\n) ${options}`;
}

export function typeSql({ name, members, length, decimals, unsigned, zerofill }: ColumnType): string {
  const sizes = members?.map(quoted) ?? [length, decimals].filter((size) => size !== undefined);
  return words(sizes.length > 0 ? `${name}(${sizes.join(",")})` : name, (unsigned || zerofill) && "unsigned", zerofill && "zerofill");
}

function columnSql(column: ColumnDefinition, table: TableDefinition): string {
  const { type, generated, defaultSql } = column;
  const collation = type.collation ?? undefined;
  const hasOwnCollation = collation !== undefined && collation !== table.collation;
  const isImplied = defaultSql === "NULL" && typeFacts[type.name].bytesMax !== undefined;
  return words(
    quoteIdentifier(column.name),
    typeSql(type),
    hasOwnCollation && `CHARACTER SET ${type.charset}`,
    collation !== undefined && (hasOwnCollation || !collationNamed(collation).isDefault) && `COLLATE ${collation}`,
    generated !== undefined && `GENERATED ALWAYS AS (${generated.expression}) ${generated.stored ? "STORED" : "VIRTUAL"}`,
    column.nullable ? type.name === "timestamp" && "NULL" : "NOT NULL",
    defaultSql !== undefined && !isImplied && `DEFAULT ${onOneLine(defaultSql)}`,
    column.onUpdateSql !== undefined && `ON UPDATE ${column.onUpdateSql}`,
    column.autoIncrement && "AUTO_INCREMENT",
    column.invisible && "/*!80023 INVISIBLE */",
    commentSql(column.comment),
  );
}

function indexSql({ kind, name, parts, using, comment, invisible }: IndexDefinition): string {
  const columns = parts.map(({ column, prefixLength, descending }) =>
    words(quoteIdentifier(column ?? "") + (prefixLength === undefined ? "" : `(${prefixLength})`), descending && "DESC"),
  );
  return words(
    kind === "primary" ? "PRIMARY KEY" : words(kind === "unique" && "UNIQUE", "KEY", quoteIdentifier(name)),
    `(${columns.join(",")})`,
    using === "btree" && "USING BTREE",
    commentSql(comment),
    invisible && "/*!80000 INVISIBLE */",
  );
}

function foreignKeySql(key: ForeignKeyDefinition): string {
  const parent =
    key.referencedSchema === null ? quoteIdentifier(key.referencedTable) : quoteTable(key.referencedSchema, key.referencedTable);
  return words(
    `CONSTRAINT ${quoteIdentifier(key.name)} FOREIGN KEY ${nameList(key.columns)} REFERENCES ${parent} ${nameList(key.referencedColumns)}`,
    key.onDelete !== undefined && `ON DELETE ${key.onDelete}`,
    key.onUpdate !== undefined && `ON UPDATE ${key.onUpdate}`,
  );
}

function checkSql({ name, expression, enforced }: CheckDefinition): string {
  return words(`CONSTRAINT ${quoteIdentifier(name)} CHECK (${expression})`, !enforced && "/*!80016 NOT ENFORCED */");
}
