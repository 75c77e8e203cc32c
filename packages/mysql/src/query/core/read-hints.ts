import type { ParsedStatement, Statement } from "./ast.ts";
import { parseErrors } from "./errors.ts";

const timeLimit = /\bMAX_EXECUTION_TIME\s*\(\s*(\d{1,9})\s*\)/i;

/** Two optimizer hints ask for more than a plan, so they cannot be skipped like the others. */
export function readHints(hints: string, { kind }: Statement): Pick<ParsedStatement, "ignored" | "executionMsMax"> {
  if (/\bSET_VAR\b/i.test(hints)) throw parseErrors.unsupported("the hint SET_VAR; use SET before the statement");
  const [used = "", limitMs = 0] = (kind === "query" && timeLimit.exec(hints)) || [];
  return {
    ignored: hints.replace(used, "").trim() === "" ? [] : ["an optimizer hint"],
    ...(Number(limitMs) > 0 && { executionMsMax: Number(limitMs) }),
  };
}
