/**
 * A column that InnoDB drops instantly keeps its room in the rows until the table is rebuilt. When that room is needed, the source rebuilds
 * the table by itself. The target runs without `innodb_strict_mode`, and fails instead.
 */

import { quoteTable } from "@skein/mysql";
import { asInSource } from "../../copy/tables/structures.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import { refusalIn } from "../../target/target-errors.ts";
import type { PlaceName } from "./core/written-statement.ts";

const rowTooLarge = 1118;

/** Runs an ALTER TABLE, and once more after a rebuild if the rows had no room for it. */
export async function withRoomInRows(
  target: Target,
  table: PlaceName,
  alter: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    return await alter();
  } catch (error) {
    if (refusalIn(error)?.errno !== rowTooLarge) throw error;
  }
  const rebuild = `ALTER TABLE ${quoteTable(table.schema, table.name)} FORCE`;
  await target.ddl(bytesOf(rebuild), { signal, assignments: asInSource });
  return await alter();
}
