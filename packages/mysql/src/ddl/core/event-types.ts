/** The names under which event filters know a statement. */
import { type ColumnDefinition, isUnique, type TableDefinition } from "../../core/table.ts";
import { isBytesType, isStringType, type TypeName } from "../../core/type-facts.ts";
import { isSameExpression } from "../../query/core/same-expression.ts";
import type { AlterChange, ColumnSpec, DdlStatement, Position, TypeSpec } from "./ast.ts";
import { binaryCollation, canonicalCharset, canonicalCollation, charsetOfCollation, defaultCollation } from "./collations.ts";
import { canonicalDefault } from "./default-value.ts";
import type { SchemaTracker } from "./schema-tracker.ts";
import { findColumn, sameName } from "./table-builder.ts";
import { losesPrecision, losesRange } from "./type-losses.ts";

type Server = Pick<SchemaTracker, "defaultCollation">;

const flavors = ["mysql", "mariadb"] as const;
const mysql: Server = { defaultCollation: (charset) => defaultCollation(charset, "mysql") };

/**
 * Names of the event filter that a statement answers to, the general one first: `["alter table", "drop column"]`. With the
 * table as it was before, changes of types, defaults and order are told apart too. Empty for statements of kind `other`, except for views.
 */
export function ddlEventTypes(statement: DdlStatement, before?: TableDefinition, server: Server = mysql): readonly string[] {
  switch (statement.kind) {
    case "createTable":
    case "createTableLike":
      return ["create table"];
    case "dropTables":
      return ["drop table"];
    case "truncateTable":
      return ["truncate table"];
    case "renameTables":
      return ["rename table"];
    case "createIndex":
      return ["create index"];
    case "dropIndex":
      return [...new Set(["drop index", ...droppedKeyTypes(statement.name, before)])];
    case "createDatabase":
      return ["create database"];
    case "dropDatabase":
      return ["drop database"];
    case "alterDatabase":
      return ["alter database", "modify schema charset and collate"];
    case "alterTable": {
      const kinds = new Set(statement.changes.flatMap((change) => changeEventTypes(change, before, server)));
      if (statement.ignore === true && statement.changes.some(constrains)) kinds.add("modify constraint");
      const multi = statement.changes.length > 1 || statement.isPart === true ? ["multi schema change"] : [];
      return ["alter table", ...multi, ...kinds];
    }
    case "other":
      return statement.what === "create view" || statement.what === "drop view" ? [statement.what] : [];
  }
}

function changeEventTypes(change: AlterChange, before: TableDefinition | undefined, server: Server): readonly string[] {
  switch (change.kind) {
    case "addColumn":
      return ["add column"];
    case "dropColumn":
      return ["drop column"];
    case "modifyColumn":
      return columnEventTypes(change.column.name, change, before, server);
    case "changeColumn": {
      // The statement may spell the old name in any case.
      const renames = ![change.from, findColumn(before?.columns ?? [], change.from)?.name].includes(change.column.name);
      return [...(renames ? ["rename column"] : []), ...columnEventTypes(change.from, change, before, server)];
    }
    case "renameColumn":
      return ["rename column"];
    case "alterColumnDefault":
      return change.defaultSql === undefined || findColumn(before?.columns ?? [], change.name)?.defaultSql !== undefined
        ? ["set default value", "modify default value"]
        : ["set default value"];
    case "addIndex":
      return change.index.kind === "primary" ? ["add primary key"] : ["create index"];
    case "dropIndex":
      return droppedKeyTypes(change.name, before);
    case "renameIndex":
      return ["rename index"];
    case "alterIndexVisibility":
      return ["alter index visibility"];
    case "addForeignKey":
      return ["add foreign key"];
    case "dropForeignKey":
      return ["drop foreign key"];
    case "addCheck":
    case "dropCheck":
    case "alterCheck":
      return ["modify constraint"];
    case "dropConstraint": {
      const named = (one: { readonly name: string }) => one.name.toLowerCase() === change.name.toLowerCase();
      if (before?.foreignKeys.some(named)) return ["drop foreign key"];
      return before?.indexes.some(named) ? droppedKeyTypes(change.name, before) : ["modify constraint"];
    }
    case "renameTable":
      return ["rename table"];
    case "convertCharset":
      return ["modify table charset and collate", "modify charset", "modify collation"];
    case "options":
      return [
        ...new Set(
          change.options.flatMap((option) => {
            switch (option.name) {
              case "CHARACTER SET":
                return ["modify table charset and collate", "modify charset"];
              case "COLLATE":
                return ["modify table charset and collate", "modify collation"];
              case "COMMENT":
                return ["modify table comment"];
              case "AUTO_INCREMENT":
                return ["rebase auto id"];
              case "ENGINE":
                return ["modify storage engine"];
              case "TTL":
              case "TTL_ENABLE":
                return ["alter ttl info"];
              default:
                return [];
            }
          }),
        ),
      ];
    case "partitionBy":
      return ["alter table partitioning"];
    case "removePartitioning":
      return ["remove table partitioning"];
    case "addPartition":
    case "convertTableToPartition":
      return ["add table partition"];
    case "dropPartition":
    case "convertPartitionToTable":
      return ["drop table partition"];
    case "truncatePartition":
      return ["truncate table partition"];
    case "coalescePartition":
      return ["coalesce table partition"];
    case "reorganizePartition":
      return ["reorganize table partition"];
    case "exchangePartition":
      return ["exchange table partition"];
    case "maintainPartition":
      if (change.action === "DISCARD") return ["truncate table partition"];
      return change.action === "REBUILD" ? ["rebuild table partition"] : [];
    case "maintenance":
      return change.text.toUpperCase() === "DISCARD TABLESPACE" ? ["truncate table"] : [];
    case "systemVersioning":
      // The history goes with the columns of its period.
      return change.action === "drop" ? ["drop column"] : [];
    case "alterColumnVisibility":
    case "orderBy":
    case "addPeriod":
    case "dropPeriod":
      return [];
  }
}

/** Under IGNORE, these delete the rows that do not fit. */
function constrains(change: AlterChange): boolean {
  if (change.kind === "addIndex") return isUnique(change.index);
  if (change.kind === "addColumn") return change.column.keys !== undefined || change.column.checks !== undefined;
  return change.kind === "partitionBy";
}

function droppedKeyTypes(name: string, before: TableDefinition | undefined): readonly string[] {
  if (sameName(name, "PRIMARY")) return ["drop primary key"];
  return before?.indexes.find((one) => sameName(one.name, name))?.kind === "unique" ? ["drop index", "drop unique key"] : ["drop index"];
}

function columnEventTypes(
  name: string,
  { column: spec, position }: { readonly column: ColumnSpec; readonly position?: Position },
  before: TableDefinition | undefined,
  server: Server,
): readonly string[] {
  const types = ["modify column"];
  if (position !== undefined) types.push("modify columns order");
  const old = findColumn(before?.columns ?? [], name);
  if (before === undefined || old === undefined) return types;
  if (losesRange(old.type, spec.type)) types.push("value range decrease");
  if (losesPrecision(old.type, spec.type)) types.push("precision decrease");
  if (!keepsDefault(old, spec)) types.push("modify default value");
  if (old.autoIncrement && !spec.autoIncrement) types.push("remove auto increment");
  if (!hasCharset(old.type.name) || !hasCharset(spec.type.name)) return types;
  const { charset, collation } = charsetOf(spec.type, before, server);
  if (charset !== (old.type.charset ?? "binary")) types.push("modify charset");
  if (collation !== (old.type.collation ?? "binary")) types.push("modify collation");
  return types;
}

/** Each family prints a default in its own way, and only the old one has been printed. */
function keepsDefault({ type, defaultSql: old = "NULL" }: ColumnDefinition, { defaultSql = "NULL" }: ColumnSpec): boolean {
  return flavors.some((flavor) => isSameExpression(canonicalDefault(defaultSql, type, flavor), canonicalDefault(old, type, flavor)));
}

/** That of bytes is `binary`. */
function hasCharset(name: TypeName): boolean {
  return isStringType(name) || isBytesType(name);
}

/** A column that names neither takes the table's. */
function charsetOf(spec: TypeSpec, table: TableDefinition, server: Server): { readonly charset: string; readonly collation: string } {
  if (!isStringType(spec.name)) return { charset: "binary", collation: "binary" };
  const named = spec.collation === undefined ? null : canonicalCollation(spec.collation);
  const implied = named === null ? null : charsetOfCollation(named);
  const charset = implied ?? canonicalCharset(spec.charset ?? table.charset);
  if (named !== null) return { charset, collation: implied === null ? `${charset}_${named}` : named };
  if (spec.binaryCollation === true) return { charset, collation: binaryCollation(charset) };
  return { charset, collation: spec.charset === undefined ? table.collation : server.defaultCollation(charset) };
}
