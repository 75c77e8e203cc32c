/** What replication does with statements: which tables they name, under other names, and one change at a time. */
import type { AlterChange, AlterTable, ColumnSpec, DdlStatement, ForeignKeySpec, TableName, TableOption } from "./ast.ts";
import { mapUnionList } from "./union-parts.ts";

export interface QualifiedName {
  readonly schema: string;
  readonly name: string;
}

/** Replaces each table name, also in foreign keys and a MERGE table's UNION. */
function withTables(statement: DdlStatement, map: (table: TableName) => TableName, mapParent = map): DdlStatement {
  switch (statement.kind) {
    case "createTable":
      return {
        ...statement,
        table: map(statement.table),
        columns: statement.columns.map((column) => columnWithTables(column, mapParent)),
        foreignKeys: statement.foreignKeys.map((key) => foreignKeyWithTables(key, mapParent)),
        options: optionsWithTables(statement.options, map),
      };
    case "createTableLike":
      return { ...statement, table: map(statement.table), like: map(statement.like) };
    case "alterTable": {
      // A foreign key's table without a schema is in the table's own one; a new name is in the session's.
      const ownSchema = (table: TableName): TableName =>
        table.schema === undefined && statement.table.schema !== undefined ? { schema: statement.table.schema, name: table.name } : table;
      return {
        ...statement,
        table: map(statement.table),
        changes: statement.changes.map((change) => changeWithTables(change, map, (table) => map(ownSchema(table)))),
      };
    }
    case "dropTables":
      return { ...statement, tables: statement.tables.map(map) };
    case "renameTables":
      return { ...statement, pairs: statement.pairs.map((pair) => ({ from: map(pair.from), to: map(pair.to) })) };
    case "truncateTable":
    case "createIndex":
    case "dropIndex":
      return { ...statement, table: map(statement.table) };
    case "createDatabase":
    case "alterDatabase":
    case "dropDatabase":
    case "other":
      return statement;
  }
}

function columnWithTables(column: ColumnSpec, map: (table: TableName) => TableName): ColumnSpec {
  return column.references === undefined
    ? column
    : { ...column, references: { ...column.references, table: map(column.references.table) } };
}

function foreignKeyWithTables(key: ForeignKeySpec, map: (table: TableName) => TableName): ForeignKeySpec {
  return { ...key, references: { ...key.references, table: map(key.references.table) } };
}

function optionsWithTables(options: readonly TableOption[], map: (table: TableName) => TableName): readonly TableOption[] {
  return options.map((option) => (option.name === "UNION" ? { ...option, value: mapUnionList(option.value, map) } : option));
}

function changeWithTables(
  change: AlterChange,
  map: (table: TableName) => TableName,
  mapReferenced: (table: TableName) => TableName,
): AlterChange {
  if (change.kind === "addColumn" || change.kind === "modifyColumn" || change.kind === "changeColumn") {
    return { ...change, column: columnWithTables(change.column, mapReferenced) };
  }
  if (change.kind === "addForeignKey") return { ...change, foreignKey: foreignKeyWithTables(change.foreignKey, mapReferenced) };
  if (change.kind === "renameTable") return { ...change, to: map(change.to) };
  if (change.kind === "options") return { ...change, options: optionsWithTables(change.options, map) };
  if (change.kind === "exchangePartition" || change.kind === "convertPartitionToTable" || change.kind === "convertTableToPartition") {
    return { ...change, table: map(change.table) };
  }
  return change;
}

/** Qualifies every table name, so that the statement no longer depends on the default schema. */
export function withDefaultSchema(statement: DdlStatement, schema: string): DdlStatement {
  if (schema === "") return statement;
  if (statement.kind === "alterDatabase") return statement.name === undefined ? { ...statement, name: schema } : statement;
  const within = (home: string) => (table: TableName) => ({ schema: table.schema ?? home, name: table.name });
  // Foreign keys without a schema refer to the schema of their own table.
  const own = statement.kind === "createTable" ? statement.table.schema : undefined;
  return withTables(statement, within(schema), within(own ?? schema));
}

/**
 * The names for routes; the statement has to be qualified (`withDefaultSchema`), names without a schema stay as they are.
 * For CREATE, ALTER and DROP DATABASE `map` gets the schema with an empty table name, and only the schema of its answer counts.
 */
export function mapTables(statement: DdlStatement, map: (schema: string, table: string) => QualifiedName): DdlStatement {
  if (statement.kind === "createDatabase" || statement.kind === "dropDatabase")
    return { ...statement, name: map(statement.name, "").schema };
  if (statement.kind === "alterDatabase")
    return statement.name === undefined ? statement : { ...statement, name: map(statement.name, "").schema };
  return withTables(statement, (table) => (table.schema === undefined ? table : map(table.schema, table.name)));
}

/** Respells the names of all schemas and tables, qualified or not. */
export function mapSpellings(statement: DdlStatement, spell: (name: string) => string): DdlStatement {
  if (statement.kind === "createDatabase" || statement.kind === "dropDatabase" || statement.kind === "alterDatabase")
    return statement.name === undefined ? statement : { ...statement, name: spell(statement.name) };
  return withTables(statement, ({ schema, name }) => ({ ...(schema === undefined ? {} : { schema: spell(schema) }), name: spell(name) }));
}

/** The tables that a statement creates, changes or drops, in order; tables that it only refers to (LIKE, foreign keys) are left out. */
export function statementTables(statement: DdlStatement): readonly TableName[] {
  switch (statement.kind) {
    case "createTable":
    case "createTableLike":
    case "truncateTable":
    case "createIndex":
    case "dropIndex":
      return [statement.table];
    case "alterTable":
      return [
        statement.table,
        ...statement.changes.flatMap((change) => {
          if (change.kind === "renameTable") return [change.to];
          if (change.kind === "exchangePartition" || change.kind === "convertPartitionToTable" || change.kind === "convertTableToPartition")
            return [change.table];
          return [];
        }),
      ];
    case "dropTables":
      return statement.tables;
    case "renameTables":
      return statement.pairs.flatMap((pair) => [pair.from, pair.to]);
    case "createDatabase":
    case "alterDatabase":
    case "dropDatabase":
    case "other":
      return [];
  }
}

/** The renames of a statement, also those of ALTER TABLE … RENAME: what online schema changes end with. */
export function statementRenames(statement: DdlStatement): readonly { readonly from: TableName; readonly to: TableName }[] {
  if (statement.kind === "renameTables") return statement.pairs;
  if (statement.kind !== "alterTable") return [];
  return statement.changes.flatMap((change) => (change.kind === "renameTable" ? [{ from: statement.table, to: change.to }] : []));
}

/** The schema of CREATE, ALTER or DROP DATABASE. */
export function statementSchema(statement: DdlStatement): string | undefined {
  if (statement.kind === "createDatabase" || statement.kind === "dropDatabase" || statement.kind === "alterDatabase") return statement.name;
  return undefined;
}

/**
 * One change and one table per statement, in an order with the same end result. Changes that only make sense together (columns
 * that swap names, a new AUTO_INCREMENT column and its key, a primary key that is replaced) stay in one ALTER TABLE.
 * CREATE OR REPLACE becomes DROP … IF EXISTS and CREATE, which every target knows.
 */
export function splitStatement(statement: DdlStatement): readonly DdlStatement[] {
  switch (statement.kind) {
    case "createTable":
    case "createTableLike": {
      if (!statement.orReplace) return [statement];
      const { orReplace: _, ...create } = statement;
      return [{ kind: "dropTables", tables: [statement.table], ifExists: true }, create];
    }
    case "createIndex": {
      if (!statement.orReplace) return [statement];
      const { orReplace: _, ...create } = statement;
      return [{ kind: "dropIndex", table: statement.table, name: statement.index.name ?? "", ifExists: true }, create];
    }
    case "createDatabase": {
      if (!statement.orReplace) return [statement];
      const { orReplace: _, ...create } = statement;
      return [{ kind: "dropDatabase", name: statement.name, ifExists: true }, create];
    }
    case "dropTables":
      return statement.tables.map((table) => ({ ...statement, tables: [table] }));
    case "renameTables":
      return statement.pairs.map((pair) => ({ ...statement, pairs: [pair] }));
    case "alterTable":
      return splitAlter(statement);
    case "truncateTable":
    case "dropIndex":
    case "alterDatabase":
    case "dropDatabase":
    case "other":
      return [statement];
  }
}

/** Drops come first because names may be reused. Partitioning and then the rename come last, since the rest use the old name. */
const splitRanks: Partial<Record<AlterChange["kind"], number>> = {
  dropForeignKey: 0,
  dropCheck: 0,
  dropConstraint: 0,
  dropIndex: 1,
  dropColumn: 2,
  partitionBy: 4,
  removePartitioning: 4,
  renameTable: 5,
};

function splitAlter(alter: AlterTable): readonly DdlStatement[] {
  if (alter.changes.length <= 1) return [alter];
  if (belongTogether(alter.changes)) return withRenameApart(alter);
  const rank = (change: AlterChange) => splitRanks[change.kind] ?? 3;
  return alter.changes
    .map((change, position) => ({ change, position }))
    .sort((a, b) => rank(a.change) - rank(b.change) || a.position - b.position)
    .map(({ change }) => ({ ...alter, changes: [change], isPart: true }));
}

/** The other changes in one statement, under the old name, and then the new name. */
export function withRenameApart(alter: AlterTable): readonly AlterTable[] {
  const rename = alter.changes.findLast(({ kind }) => kind === "renameTable");
  const others = alter.changes.filter(({ kind }) => kind !== "renameTable");
  if (rename === undefined || others.length === 0) return [alter];
  return [
    { ...alter, changes: others },
    { kind: "alterTable", table: alter.table, changes: [rename] },
  ];
}

function belongTogether(changes: readonly AlterChange[]): boolean {
  const lower = (name: string) => name.toLowerCase();
  const has = (kind: AlterChange["kind"]) => changes.some((change) => change.kind === kind);
  const dropsPrimary = changes.some((change) => change.kind === "dropIndex" && change.name === "PRIMARY");
  const columns = changes.flatMap((change) =>
    change.kind === "addColumn" || change.kind === "modifyColumn" || change.kind === "changeColumn" ? [change.column] : [],
  );
  const addsPrimary =
    changes.some((change) => change.kind === "addIndex" && change.index.kind === "primary") ||
    columns.some((column) => column.keys?.includes("primary"));
  if (dropsPrimary && (addsPrimary || columns.length > 0)) return true;
  // An AUTO_INCREMENT column has to be a key from its first moment.
  if (columns.some((column) => column.autoIncrement && column.keys === undefined) && has("addIndex")) return true;
  // A key that replaces another one, when a foreign key may need either.
  if (has("dropIndex") && has("addIndex")) return true;
  // Keys may exchange their names.
  if (has("renameIndex") && changes.filter(({ kind }) => kind === "renameIndex" || kind === "addIndex").length > 1) return true;
  if (has("convertCharset") && columns.length > 0) return true;
  // Columns take their charset and their first number from options, and values from other columns, anywhere in the statement.
  const options = changes.flatMap((change) => (change.kind === "options" ? change.options : []));
  if (columns.length > 0 && options.some(({ name }) => name === "CHARACTER SET" || name === "COLLATE")) return true;
  if (columns.some(({ autoIncrement }) => autoIncrement) && options.some(({ name }) => name === "AUTO_INCREMENT")) return true;
  if (columns.length > 1 && columns.some(({ defaultSql }) => /^[(`]/.test(defaultSql ?? ""))) return true;
  if (has("systemVersioning") || has("addPeriod") || has("dropPeriod")) return true;
  // Old and new names that cross.
  const from = new Set<string>();
  const to = new Set<string>();
  for (const change of changes) {
    if (change.kind === "changeColumn" && lower(change.from) !== lower(change.column.name)) {
      from.add(lower(change.from));
      to.add(lower(change.column.name));
    }
    if (change.kind === "renameColumn" && lower(change.from) !== lower(change.to)) {
      from.add(lower(change.from));
      to.add(lower(change.to));
    }
  }
  if ([...to].some((name) => from.has(name))) return true;
  const dropped = new Set(changes.flatMap((change) => (change.kind === "dropColumn" ? [lower(change.name)] : [])));
  const added = changes.flatMap((change) => (change.kind === "addColumn" ? [lower(change.column.name)] : []));
  if (added.some((name) => from.has(name))) return true;
  // All columns may go when others come, but not one after the other; and a dropped column may be part of a key that is changed too.
  if (dropped.size > 0 && (added.length > 0 || addsPrimary) && (has("dropIndex") || [...dropped].some((name) => added.includes(name))))
    return true;
  return (
    changes.some((change) => change.kind === "renameColumn" || change.kind === "changeColumn") &&
    changes.some((change) => namesColumns(change))
  );
}

/** Whether a change names columns that a rename in the same statement may concern. */
function namesColumns(change: AlterChange): boolean {
  if (change.kind === "addIndex" || change.kind === "addForeignKey" || change.kind === "addCheck") return true;
  if (change.kind === "addColumn" || change.kind === "modifyColumn")
    return change.position?.kind === "after" || change.column.generated !== undefined;
  return false;
}
