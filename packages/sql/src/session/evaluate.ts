/** Queries whose results stay in the server: SET, DO, KILL, SELECT … INTO. */
import {
  type ConstantExpression,
  coercibility,
  constant,
  decodeUtf8,
  formatter,
  isNumeric,
  isString,
  nullType,
  stringType,
} from "@skein/expression";
import { type Ast, parseSqlQuery } from "@skein/mysql";
import { type OkResult, ok } from "../context/result.ts";
import { sessionErrors } from "./errors.ts";
import type { Request, Statement } from "./request.ts";
import { runInTransaction } from "./run-in-transaction.ts";
import type { SessionState } from "./session-state.ts";

export async function evaluate(
  state: SessionState,
  request: Request,
  expressions: readonly Ast.Expression[],
): Promise<ConstantExpression[]> {
  if (expressions.length === 0) return [];
  const items = expressions.map((expression): Ast.SelectItem => ({ kind: "expression", expression, alias: undefined, label: "value" }));
  const select = parseSqlQuery("SELECT 1");
  return (await singleRow(state, request, { ...select, body: { ...(select.body as Ast.Select), items } }, items.length)) ?? [];
}

export async function selectInto(state: SessionState, request: Request, query: Ast.Query, names: readonly string[]): Promise<OkResult> {
  const row = await singleRow(state, request, query, names.length);
  if (row === null) {
    state.warn(sessionErrors.noData());
    return ok;
  }
  for (const [index, name] of names.entries()) setUserVariable(state, name, row[index] ?? constant(null, nullType));
  return { kind: "ok", affectedRows: 1 };
}

/** A user variable holds a number or a string; anything else is kept as its text. */
export function setUserVariable({ client, variables }: SessionState, name: string, { value, type }: ConstantExpression): void {
  if (isNumeric(type) || type.kind === "null") {
    client.userVariables.set(name, constant(value, type));
    return;
  }
  const text = formatter(type)(value, variables.settings);
  const collation = isString(type) ? type.collation : variables.settings.connectionCollation;
  client.userVariables.set(name, constant(text, { ...stringType(text?.length, collation), coercibility: coercibility.literal }));
}

export function textOf({ variables }: SessionState, given: ConstantExpression | undefined): string | null {
  const bytes = given === undefined ? null : formatter(given.type)(given.value, variables.settings);
  return bytes === null ? null : decodeUtf8(bytes);
}

async function singleRow(state: SessionState, request: Request, query: Ast.Query, width: number): Promise<ConstantExpression[] | null> {
  const { foundRows } = state;
  const statement: Statement = { parsed: { ...request.statement.parsed, statement: { kind: "do", query } }, plans: [] };
  let found: ConstantExpression[] | null = null;
  await runInTransaction(
    state,
    { ...request, statement },
    {
      write: (columns, rows) => {
        if (columns.length !== width) throw sessionErrors.columnCount();
        for (const row of rows) {
          if (found !== null) throw sessionErrors.tooManyRows();
          found = columns.map(({ type }, index) => constant(row[index] ?? null, type));
        }
      },
    },
  );
  state.foundRows = foundRows;
  return found;
}
