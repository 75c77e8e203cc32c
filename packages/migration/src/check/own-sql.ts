/** The SQL that a task file contains, which only a server can judge. */
import { type Connection, MysqlServerError } from "@skein/mysql";
import type { CheckProblem } from "./core/report.ts";
import type { Source } from "./source-facts.ts";

export async function ownSqlProblems({ subtask, connection }: Source, target: Connection, signal: AbortSignal): Promise<CheckProblem[]> {
  const problems: CheckProblem[] = [];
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

export async function refusalOf(server: Connection, sql: string, signal: AbortSignal): Promise<string | null> {
  try {
    await server.query(sql, signal);
    return null;
  } catch (error) {
    if (error instanceof MysqlServerError) return error.serverMessage;
    throw error;
  }
}
