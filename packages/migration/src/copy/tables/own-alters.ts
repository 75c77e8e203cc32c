/** Runs an ALTER that the source does not have, without changing defaults. */
import type { ByteString } from "@skein/mysql";
import { showTable } from "../../compare/definitions.ts";
import type { PlaceName } from "../../sync/ddl/core/written-statement.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { DdlOptions, Target } from "../../target/target.ts";
import { keptDefaults } from "../core/own-alter-text.ts";

/** `table` has the target's names. */
export async function runOwnAlter(
  target: Target,
  table: PlaceName,
  alter: ByteString,
  options: DdlOptions & { readonly signal: AbortSignal },
): Promise<void> {
  const { signal } = options;
  const shown = target.isTiDB ? null : await target.readTables((connection) => showTable(connection, table, signal), signal);
  await target.ddl(alter + bytesOf(keptDefaults(shown?.exactDefaults ?? null)), options);
}
