/** The prechecks refuse a source that keeps a migrated schema out of its binlog, but a restart or a failover can bring one later. */
import { type Connection, quoteTable } from "@skein/mysql";
import { readBinlogFilter } from "../../check/binlog-filter.ts";
import { dmErrors } from "../../errors.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { RowWarnings } from "./row-warnings.ts";

const reason = "the source has kept its changes out of the binlog, so first correct `binlog-ignore-db` or `binlog-do-db` there";

/** `source` is in "bytes" mode. */
export async function warnOfUnloggedTables(
  source: Connection,
  tables: readonly PlaceName[],
  warnings: RowWarnings,
  signal: AbortSignal,
): Promise<void> {
  const filter = await readBinlogFilter(source, signal);
  if (filter === null) return;
  for (const { schema, name } of tables) {
    if (filter.logs(bytesOf(schema))) continue;
    const table = quoteTable(schema, name);
    warnings.raise(`${table} ${reason}`, () => dmErrors.rowsInDoubt([table, reason]));
  }
}
