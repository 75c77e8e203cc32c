/** The SQL that a task file contains, which only a server can judge. */
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import { parseExtraArguments } from "../copy/core/extra-args.ts";
import type { CheckProblem } from "./core/report.ts";
import type { Source } from "./source-facts.ts";

/** `copies`: the task is about to read the source's tables. */
export async function ownSqlProblems(
  { subtask, connection, tables }: Source,
  target: Connection,
  copies: boolean,
  signal: AbortSignal,
): Promise<CheckProblem[]> {
  const problems: CheckProblem[] = [];
  const where = copies ? parseExtraArguments(subtask.dumper.extraArgs).where || subtask.dumper.where : "";
  for (const { schema, table, definition } of where === "" ? [] : tables) {
    const name = quoteTable(schema, table);
    const refusal = definition === null ? null : await refusalOf(connection, `SELECT 1 FROM ${name} WHERE (${where}) LIMIT 0`, signal);
    if (refusal === null) continue;
    problems.push({
      severity: "fail",
      short_error: `\`where\` of \`mydumpers\` applies to every table, and fails for ${name}: ${refusal}`,
    });
    break;
  }
  for (const [side, server] of [
    ["source", connection],
    ["target", target],
  ] as const) {
    const query = subtask.throttle?.[`${side}Query`] ?? "";
    const refusal = query === "" ? null : await refusalOf(server, query, signal);
    if (refusal !== null)
      problems.push({
        severity: "warn",
        short_error: `\`${side}-query\` of \`throttle\` fails, and the task waits as long as it does: ${refusal}`,
      });
  }
  return problems;
}

async function refusalOf(server: Connection, sql: string, signal: AbortSignal): Promise<string | null> {
  try {
    await server.query(sql, signal);
    return null;
  } catch (error) {
    if (error instanceof MysqlServerError) return error.serverMessage;
    throw error;
  }
}
