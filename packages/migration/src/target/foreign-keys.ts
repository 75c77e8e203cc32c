import type { Pool } from "@skein/mysql";
import type { ForeignKeyLink } from "../sync/rows/core/foreign-key-roles.ts";
import { textOf } from "./core/meta-tables.ts";

/** All of the server's, with tables as `nameOf` calls them. `decode`: for a connection that is not in "bytes" mode. */
export async function readForeignKeys(
  target: Pick<Pool, "query">,
  nameOf: (schema: string, table: string) => string,
  signal: AbortSignal,
  decode = textOf,
): Promise<ForeignKeyLink[]> {
  const { rows } = await target.query(
    "SELECT CONSTRAINT_SCHEMA, TABLE_NAME, UNIQUE_CONSTRAINT_SCHEMA, REFERENCED_TABLE_NAME, DELETE_RULE, UPDATE_RULE FROM information_schema.REFERENTIAL_CONSTRAINTS",
    signal,
  );
  return rows.map((row) => {
    const [schema = "", table = "", parentSchema = "", parent = "", onDelete = "", onUpdate = ""] = row.map((value) => decode(value ?? ""));
    return { child: nameOf(schema, table), parent: nameOf(parentSchema, parent), onDelete, onUpdate };
  });
}

/** The keys that tie a table outside `own` to one of them. */
export const keysFromOutside = (keys: readonly ForeignKeyLink[], isOwn: (table: string) => boolean): ForeignKeyLink[] =>
  keys.filter(({ child, parent }) => isOwn(parent) && !isOwn(child));
