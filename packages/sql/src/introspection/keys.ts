/** Listings of indexes and constraints. */
import type { CheckDefinition, ForeignKeyDefinition, IndexDefinition, IndexPart } from "@skein/mysql";
import { findColumn, keyStartingWith, type Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { type Fields, integer, text, yesOrNo } from "./fields.ts";
import { tableNameFields } from "./tables.ts";

interface IndexPartItem {
  readonly table: Table;
  readonly index: IndexDefinition;
  readonly part: IndexPart;
  readonly position: number;
}

export function indexPartItems(table: Table): IndexPartItem[] {
  return table.definition.indexes.flatMap((index) => index.parts.map((part, at) => ({ table, index, part, position: at + 1 })));
}

export const statisticsFields = {
  ...tableNameFields,
  NON_UNIQUE: integer(({ index }) => Number(index.kind === "index")),
  INDEX_SCHEMA: tableNameFields.TABLE_SCHEMA,
  INDEX_NAME: text(({ index }) => index.name),
  SEQ_IN_INDEX: integer(({ position }) => position),
  COLUMN_NAME: text(({ part }) => part.column ?? undefined),
  COLLATION: text(({ part }) => (part.descending ? "D" : "A")),
  CARDINALITY: integer(),
  SUB_PART: integer(({ part }) => part.prefixLength),
  PACKED: text(),
  NULLABLE: text(({ table, part }) => (findColumn(table, part.column ?? "")?.nullable ? "YES" : "")),
  INDEX_TYPE: text("BTREE"),
  COMMENT: text(""),
  INDEX_COMMENT: text(({ index }) => index.comment ?? ""),
  IS_VISIBLE: yesOrNo(({ index }) => !index.invisible),
  EXPRESSION: text(),
} satisfies Fields<IndexPartItem>;

export const showIndexFields: Fields<IndexPartItem> = {
  Table: statisticsFields.TABLE_NAME,
  Non_unique: statisticsFields.NON_UNIQUE,
  Key_name: statisticsFields.INDEX_NAME,
  Seq_in_index: statisticsFields.SEQ_IN_INDEX,
  Column_name: statisticsFields.COLUMN_NAME,
  Collation: statisticsFields.COLLATION,
  Cardinality: statisticsFields.CARDINALITY,
  Sub_part: statisticsFields.SUB_PART,
  Packed: statisticsFields.PACKED,
  Null: statisticsFields.NULLABLE,
  Index_type: statisticsFields.INDEX_TYPE,
  Comment: statisticsFields.COMMENT,
  Index_comment: statisticsFields.INDEX_COMMENT,
  Visible: statisticsFields.IS_VISIBLE,
  Expression: statisticsFields.EXPRESSION,
};

interface Constraint {
  readonly table: Table;
  readonly name: string;
  readonly type: string;
  readonly columns: readonly string[];
  readonly foreignKey?: ForeignKeyDefinition;
  readonly check?: CheckDefinition;
}

export function constraintsOf(table: Table): Constraint[] {
  const { indexes, foreignKeys, checks } = table.definition;
  return [
    ...indexes
      .filter(({ kind }) => kind !== "index")
      .map(({ name, kind, parts }) => ({
        table,
        name,
        type: kind === "primary" ? "PRIMARY KEY" : "UNIQUE",
        columns: parts.flatMap(({ column }) => column ?? []),
      })),
    ...foreignKeys.map((foreignKey) => ({ table, name: foreignKey.name, type: "FOREIGN KEY", columns: foreignKey.columns, foreignKey })),
    ...checks.map((check) => ({ table, name: check.name, type: "CHECK", columns: [], check })),
  ];
}

const parentDatabase = ({ table, foreignKey }: Constraint) => foreignKey && (foreignKey.referencedSchema ?? table.database);

const constraintNameFields: Fields<Constraint> = {
  CONSTRAINT_CATALOG: text("def"),
  CONSTRAINT_SCHEMA: tableNameFields.TABLE_SCHEMA,
  CONSTRAINT_NAME: text(({ name }) => name),
};

export const constraintFields: Fields<Constraint> = {
  ...constraintNameFields,
  TABLE_SCHEMA: tableNameFields.TABLE_SCHEMA,
  TABLE_NAME: tableNameFields.TABLE_NAME,
  CONSTRAINT_TYPE: text(({ type }) => type),
  ENFORCED: yesOrNo(({ check }) => check?.enforced ?? true),
};

export const checkFields: Fields<Constraint> = { ...constraintNameFields, CHECK_CLAUSE: text(({ check }) => check?.expression) };

type KeyColumnItem = Constraint & { readonly at: number };

export function keyColumnItems(table: Table): KeyColumnItem[] {
  return constraintsOf(table).flatMap((constraint) => constraint.columns.map((_, at) => ({ ...constraint, at })));
}

export const keyColumnFields: Fields<KeyColumnItem> = {
  ...constraintNameFields,
  ...tableNameFields,
  COLUMN_NAME: text(({ columns, at }) => columns[at]),
  ORDINAL_POSITION: integer(({ at }) => at + 1),
  POSITION_IN_UNIQUE_CONSTRAINT: integer(({ foreignKey, at }) => foreignKey && at + 1),
  REFERENCED_TABLE_SCHEMA: text(parentDatabase),
  REFERENCED_TABLE_NAME: text(({ foreignKey }) => foreignKey?.referencedTable),
  REFERENCED_COLUMN_NAME: text(({ foreignKey, at }) => foreignKey?.referencedColumns[at]),
};

type ReferenceItem = Constraint & { readonly parentKey: string | undefined };

export function referenceItems(table: Table, { schema }: PlanningContext): ReferenceItem[] {
  return constraintsOf(table).flatMap((constraint) => {
    const { foreignKey } = constraint;
    if (foreignKey === undefined) return [];
    const parent = schema.table(foreignKey.referencedSchema ?? table.database, foreignKey.referencedTable);
    return [
      { ...constraint, parentKey: parent?.kind === "table" ? keyStartingWith(parent, foreignKey.referencedColumns)?.name : undefined },
    ];
  });
}

export const referenceFields: Fields<ReferenceItem> = {
  ...constraintNameFields,
  UNIQUE_CONSTRAINT_CATALOG: text("def"),
  UNIQUE_CONSTRAINT_SCHEMA: text(parentDatabase),
  UNIQUE_CONSTRAINT_NAME: text(({ parentKey }) => parentKey),
  MATCH_OPTION: text("NONE"),
  UPDATE_RULE: text(({ foreignKey }) => foreignKey?.onUpdate ?? "NO ACTION"),
  DELETE_RULE: text(({ foreignKey }) => foreignKey?.onDelete ?? "NO ACTION"),
  TABLE_NAME: tableNameFields.TABLE_NAME,
  REFERENCED_TABLE_NAME: text(({ foreignKey }) => foreignKey?.referencedTable),
};
