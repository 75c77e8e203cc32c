/** Splits logged statements into parts that each concern one shard. The clauses of an ALTER stay together. */
import { type AlterChange, type DdlStatement, splitStatement, statementRenames, type TableName } from "@skein/mysql";
import type { Change } from "./change.ts";
import type { TableRef } from "./group.ts";

export type Part = { readonly statements: readonly DdlStatement[] } & (
  | { readonly kind: "alter" | "create" | "drop" | "truncate"; readonly table: TableRef }
  | { readonly kind: "rename"; readonly table: TableRef; readonly to: TableRef }
  | { readonly kind: "dropSchema"; readonly schema: string }
  | { readonly kind: "other" }
);

/** Every name must have its schema. */
export function partsOf(statement: DdlStatement): Part[] {
  const parts: Part[] = [];
  for (const single of splitStatement(statement)) {
    const part = partOf(single);
    const last = parts.at(-1);
    if (part.kind === "alter" && last?.kind === "alter") parts.splice(-1, 1, { ...last, statements: [...last.statements, single] });
    else parts.push(part);
  }
  return parts;
}

export const refOf = ({ schema = "", name }: TableName): TableRef => ({ schema, table: name });

export function dropPart(table: TableRef): Part & { readonly kind: "drop" } {
  return {
    kind: "drop",
    table,
    statements: [{ kind: "dropTables", tables: [{ schema: table.schema, name: table.table }], ifExists: true }],
  };
}

function partOf(single: DdlStatement): Part {
  const statements = [single];
  const [rename] = statementRenames(single);
  if (rename !== undefined) return { kind: "rename", table: refOf(rename.from), to: refOf(rename.to), statements };
  switch (single.kind) {
    case "alterTable":
    case "createIndex":
    case "dropIndex":
      return { kind: "alter", table: refOf(single.table), statements };
    case "createTable":
    case "createTableLike":
      return { kind: "create", table: refOf(single.table), statements };
    case "dropTables":
      return { kind: "drop", table: refOf(single.tables[0] as TableName), statements };
    case "truncateTable":
      return { kind: "truncate", table: refOf(single.table), statements };
    case "dropDatabase":
      return { kind: "dropSchema", schema: single.name, statements };
    case "renameTables":
    case "createDatabase":
    case "alterDatabase":
    case "other":
      return { kind: "other", statements };
  }
}

/** Without the options that only say how the server is to work, which may differ between shards. */
export function withoutMethod(statement: DdlStatement): DdlStatement {
  if (statement.kind === "createIndex")
    return { kind: "alterTable", table: statement.table, changes: [{ kind: "addIndex", index: statement.index }] };
  if (statement.kind === "dropIndex")
    return { kind: "alterTable", table: statement.table, changes: [{ kind: "dropIndex", name: statement.name }] };
  if (statement.kind !== "alterTable") return statement;
  return { kind: "alterTable", table: statement.table, changes: statement.changes, ...(statement.ignore ? { ignore: true } : {}) };
}

/** For a target that has the new column or index already, in another form. */
export function asRedefinition(statement: DdlStatement, { effect }: Change): DdlStatement {
  const alter = withoutMethod(statement);
  if (alter.kind !== "alterTable") return statement;
  const changes = alter.changes.flatMap((change): AlterChange[] => {
    if (change.kind === "addColumn") return [{ kind: "modifyColumn", column: change.column }];
    if (change.kind !== "addIndex" || effect.kind !== "addIndex") return [change];
    return [
      { kind: "dropIndex", name: effect.name },
      { kind: "addIndex", index: { name: effect.name, ...change.index } },
    ];
  });
  return { ...alter, changes };
}
