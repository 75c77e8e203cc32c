/** A misread name would pass for that of a table outside the task, or one without filters. */
import type { QueryEvent, StatementOutline } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";

const replacement = "\ufffd";

/** Throws 36061. `sql` is the statement as a message shows it. */
export function refuseUnreadableName({ names }: StatementOutline, { sqlBytes }: QueryEvent, sql: string): void {
  if (!names.some(({ schema = "", name }) => (schema + name).includes(replacement)) || Buffer.from(sqlBytes).includes(replacement)) return;
  const problem = "a name in it cannot be read in the charset that the source has logged";
  throw dmErrors.ddlJob([sql], new Error(`${problem}; if its table is migrated, make the change in the target, then use \`binlog skip\``));
}
