import type { Pool } from "@skein/mysql";
import type { PlaceName } from "../sync/ddl/core/written-statement.ts";
import type { ForeignKeyLink } from "../sync/rows/core/foreign-key-roles.ts";
import { textLiteral, textOf } from "./core/meta-tables.ts";

export interface StoredLink extends ForeignKeyLink {
  readonly childPlace: PlaceName;
}

interface Reading {
  /** Only its own keys. */
  readonly child?: PlaceName | undefined;
  /** For a connection that is not in "bytes" mode. */
  readonly decode?: (value: string) => string;
}

/** All of the server's, with tables as `nameOf` calls them. */
export async function readForeignKeys(
  target: Pick<Pool, "query">,
  nameOf: (schema: string, table: string) => string,
  signal: AbortSignal,
  { child, decode = textOf }: Reading = {},
): Promise<StoredLink[]> {
  const where =
    child === undefined ? "" : ` WHERE CONSTRAINT_SCHEMA = ${textLiteral(child.schema)} AND TABLE_NAME = ${textLiteral(child.name)}`;
  const { rows } = await target.query(
    `SELECT CONSTRAINT_SCHEMA, TABLE_NAME, UNIQUE_CONSTRAINT_SCHEMA, REFERENCED_TABLE_NAME, DELETE_RULE, UPDATE_RULE FROM information_schema.REFERENTIAL_CONSTRAINTS${where}`,
    signal,
  );
  return rows.map((row) => {
    const [schema = "", table = "", parentSchema = "", parent = "", onDelete = "", onUpdate = ""] = row.map((value) => decode(value ?? ""));
    return { child: nameOf(schema, table), childPlace: { schema, name: table }, parent: nameOf(parentSchema, parent), onDelete, onUpdate };
  });
}

/** The keys that tie a table outside `own` to one of them. */
export const keysFromOutside = (keys: readonly ForeignKeyLink[], isOwn: (table: string) => boolean): ForeignKeyLink[] =>
  keys.filter(({ child, parent }) => isOwn(parent) && !isOwn(child));
