/** The body of the failover routes: `{"centre": "west", "also-failed": [5], "as-primary": false}`. */
import { type PdHttpRequest, refusal } from "../server/http-routes.ts";
import { objectOf } from "../server/http-values.ts";
import type { FailoverRequest } from "./core/record.ts";

export function requestOf(request: PdHttpRequest): FailoverRequest {
  const { centre, "also-failed": alsoFailed = [], "as-primary": asPrimary = false, ...rest } = objectOf(request);
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw refusal(400, `unknown field ${unknown}; for a dry run, append /plan to the path`);
  if (typeof centre !== "string" || centre === "") throw refusal(400, "centre must be the label value of a data centre");
  if (!Array.isArray(alsoFailed) || !alsoFailed.every(Number.isSafeInteger)) throw refusal(400, "also-failed must be a list of store ids");
  if (typeof asPrimary !== "boolean") throw refusal(400, "as-primary must be true or false");
  return { centre, alsoFailed: [...new Set<number>(alsoFailed)], asPrimary };
}
