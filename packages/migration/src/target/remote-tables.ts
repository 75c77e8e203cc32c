/**
 * Tables whose rows are on another server. The target's would point at the same rows as the source's, so that every write to it would
 * change the application's data a second time.
 */
import { type Connection, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { supportedEngine } from "../sync/ddl/server-defaults.ts";

type Server = Pick<Connection, "query">;

/** `options` may be just their names. Without an address, a CONNECT table is a file of its own server. */
export function isRemote(engine: string, options: readonly string[]): boolean {
  return /^(?:federated|spider)$/i.test(engine) || (/^connect$/i.test(engine) && options.some((each) => each.startsWith("CONNECTION")));
}

/** `there` is null if the target's table is yet to be made from the source's. */
export async function remoteRowsError(target: Server, own: TableDefinition, there: TableDefinition | null, signal: AbortSignal) {
  const { schema, name, engine = "", options = [] } = own;
  if (!isRemote(engine, options)) return null;
  // A target that lacks the engine makes an ordinary table, or refuses the statement.
  const isShared = there === null ? (await supportedEngine(target, engine, signal)) !== null : addressOf(own) === addressOf(there);
  return isShared ? dmErrors.remoteRows([quoteTable(schema, name), engine]) : null;
}

/** Spider may have it in the comment. Another account reaches the same rows. */
function addressOf({ engine = "", options = [], comment }: TableDefinition): string {
  const address = options
    .filter((option) => /^`?(?:CONNECTION|REMOTE_|DBNAME|TABNAME)/i.test(option))
    .map((option) => option.replace(/:\/\/.*@/s, "://"));
  return JSON.stringify([engine.toLowerCase(), address.toSorted(), /^spider$/i.test(engine) ? comment : null]);
}
