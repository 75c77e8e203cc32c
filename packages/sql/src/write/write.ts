/** The statements that change rows. A statement that fails leaves writes behind, which the caller must undo. */
import type { Ast } from "@skein/mysql";
import type { PlanningContext, StatementContext } from "../context/context.ts";
import type { OkResult } from "../context/result.ts";
import { prepareDelete } from "./delete.ts";
import { prepareInsert } from "./insert.ts";
import { prepareLoadData } from "./load-data.ts";
import { prepareUpdate } from "./update.ts";
import type { PreparedWrite } from "./write-run.ts";

export type { PreparedWrite };

/** Checks privileges. */
export function prepareWrite(ast: Ast.Insert | Ast.Update | Ast.Delete | Ast.LoadData, planning: PlanningContext): PreparedWrite {
  switch (ast.kind) {
    case "insert":
      return prepareInsert(ast, planning);
    case "update":
      return prepareUpdate(ast, planning);
    case "delete":
      return prepareDelete(ast, planning);
    case "loadData":
      return prepareLoadData(ast, planning);
  }
}

export const runWrite = (prepared: PreparedWrite, context: StatementContext): Promise<OkResult> => prepared.run(context);
