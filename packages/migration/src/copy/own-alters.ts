/** Servers round the default of a FLOAT to six digits at every ALTER. One that only the target runs must set it again. */
import { type ByteString, quoteIdentifier } from "@skein/mysql";
import { type Shown, showTable } from "../compare/definitions.ts";
import type { PlaceName } from "../sync/core/written-statement.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import type { DdlOptions, Target } from "../target/target.ts";

/** `table` has the target's names. */
export async function runOwnAlter(
  target: Target,
  table: PlaceName,
  alter: ByteString,
  options: DdlOptions & { readonly signal: AbortSignal },
): Promise<void> {
  const { signal } = options;
  const shown = target.isTiDB ? null : await target.readTables((connection) => showTable(connection, table, signal), signal);
  await target.ddl(alter + bytesOf(keptDefaults(shown)), options);
}

/** Clauses for the end of an ALTER, each after a comma. */
export function keptDefaults(shown: Shown | null): string {
  return [...(shown?.exactDefaults ?? [])]
    .map(([column, value]) => (typeof value === "number" ? `, ALTER COLUMN ${quoteIdentifier(column)} SET DEFAULT ${value}` : ""))
    .join("");
}
