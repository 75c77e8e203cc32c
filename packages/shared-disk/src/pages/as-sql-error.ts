import { SqlError } from "@skein/expression";
import { DscError } from "../errors.ts";
import type { Language } from "../text.ts";

/** MySQL's protocol has no negative codes; disql puts the sign back. Other errors stay as they are. */
export function asSqlError(error: unknown, language: Language): unknown {
  return error instanceof DscError ? new SqlError(-error.code, "HY000", error.text[language]) : error;
}
