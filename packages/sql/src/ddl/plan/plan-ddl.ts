import { notSupported } from "@skein/expression";
import type { AlterTable, Ast, DdlStatement } from "@skein/mysql";
import type { JobPlan } from "../job.ts";
import { planAlterTable } from "./alter-table.ts";
import { planCreateTable } from "./create-table.ts";
import { planCreateView } from "./create-view.ts";
import { planAlterDatabase, planCreateDatabase, planDropDatabase } from "./databases.ts";
import type { Draft } from "./draft.ts";
import { planDrop, planTruncate } from "./drop-tables.ts";
import { planRenameTables } from "./rename-tables.ts";

export type DdlAst = Ast.Ddl | Ast.CreateView | Ast.DropViews;

/** Checks a statement and works out its steps, without reading or writing anything. Undefined if there is nothing to do. */
export function planDdl(ast: DdlAst, draft: Draft): JobPlan | undefined {
  const statement = ast.kind === "ddl" ? ast.statement : ast;
  if ("orReplace" in statement) throw notSupported("CREATE OR REPLACE for anything but views");
  switch (statement.kind) {
    case "createDatabase":
      return planCreateDatabase(statement, draft);
    case "alterDatabase":
      return planAlterDatabase(statement, draft);
    case "dropDatabase":
      return planDropDatabase(statement, draft);
    case "createTable":
    case "createTableLike":
      return planCreateTable(statement, draft);
    case "alterTable":
      return planAlterTable(statement, "ALTER", draft);
    case "createIndex":
      return planAlterTable(asAlterTable(statement), "INDEX", draft);
    case "dropIndex":
      return planAlterTable({ ...statement, kind: "alterTable", changes: [statement] }, "INDEX", draft);
    case "renameTables":
      return planRenameTables(statement, draft);
    case "truncateTable":
      return planTruncate(statement.table, draft);
    case "dropTables":
      return planDrop("table", statement.tables, statement.ifExists, draft);
    case "createView":
      return planCreateView(statement, draft);
    case "dropViews":
      return planDrop("view", statement.views, statement.ifExists, draft);
  }
}

/** The parser cannot tell ALGORITHM and LOCK from options of the index. */
function asAlterTable(statement: Extract<DdlStatement, { kind: "createIndex" }>): AlterTable {
  const written = statement.index.options ?? [];
  const clause = (name: string) =>
    written
      .find((option) => option.startsWith(name))
      ?.slice(name.length)
      .toUpperCase() ?? "DEFAULT";
  const index = { ...statement.index, options: written.filter((option) => !/^(ALGORITHM|LOCK)=/.test(option)) };
  return {
    algorithm: clause("ALGORITHM="),
    lock: clause("LOCK="),
    ...statement,
    kind: "alterTable",
    changes: [{ ...statement, kind: "addIndex", index }],
  };
}
