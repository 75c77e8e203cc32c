/** Which tables a source's `binlog_row_image` logs incompletely. FULL_NODUP omits only what the before image has. */
import { isKeptAsBlob, type TableDefinition } from "@skein/mysql";

/** Such changes cannot be replayed over newer rows, so the table is copied from a snapshot. */
export function isLoggedInPart({ columns }: TableDefinition, rowImage: string): boolean {
  return rowImage === "MINIMAL" || (rowImage === "NOBLOB" && columns.some(({ type }) => isKeptAsBlob(type.name)));
}
