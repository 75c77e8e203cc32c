import type { Pool } from "@skein/mysql";
import type { DeleteLink } from "../check/core/missed-cascades.ts";
import { keyOf } from "../sync/core/table-key.ts";
import { textOf } from "./core/meta-tables.ts";

/** All of the server's, with tables by their folded `keyOf`. `target` is in "bytes" mode. */
export async function readForeignKeys(
  target: Pick<Pool, "query">,
  fold: (name: string) => string,
  signal: AbortSignal,
): Promise<(DeleteLink & { readonly onUpdate: string })[]> {
  const { rows } = await target.query(
    "SELECT CONSTRAINT_SCHEMA, TABLE_NAME, UNIQUE_CONSTRAINT_SCHEMA, REFERENCED_TABLE_NAME, DELETE_RULE, UPDATE_RULE FROM information_schema.REFERENTIAL_CONSTRAINTS",
    signal,
  );
  return rows.map((row) => {
    const [schema = "", table = "", parentSchema = "", parent = "", onDelete = "", onUpdate = ""] = row.map((value) => textOf(value ?? ""));
    return { child: fold(keyOf(schema, table)), parent: fold(keyOf(parentSchema, parent)), onDelete, onUpdate };
  });
}
