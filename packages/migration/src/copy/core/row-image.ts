/** Which tables a source's `binlog_row_image` logs incompletely. FULL_NODUP omits only what the before image has. */
import { type ColumnDefinition, isKeptAsBlob, type TableDefinition } from "@skein/mysql";

/** Such changes cannot be replayed over newer rows, so the table is copied from a snapshot. */
export function isLoggedInPart({ columns }: TableDefinition, rowImage: string): boolean {
  return rowImage === "MINIMAL" || (rowImage === "NOBLOB" && columns.some(isBlob));
}

export function isBlob({ type }: ColumnDefinition): boolean {
  return isKeptAsBlob(type.name);
}
