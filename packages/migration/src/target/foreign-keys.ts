import { isCodedError } from "@skein/base";
import { type ForeignKeyDefinition, type Pool, parseCreateTable, quoteTable } from "@skein/mysql";
import type { PlaceName } from "../sync/ddl/core/written-statement.ts";
import type { ForeignKeyLink } from "../sync/rows/core/foreign-key-roles.ts";
import { textLiteral, textOf } from "./core/meta-tables.ts";
import { nullWhenClosed } from "./target-errors.ts";

export interface StoredLink extends ForeignKeyLink {
  readonly childPlace: PlaceName;
}

interface Reading {
  /** Only its own keys. */
  readonly child?: PlaceName | undefined;
  /** For a connection that is not in "bytes" mode. */
  readonly decode?: (value: string) => string;
}

type Server = Pick<Pool, "query">;
type PlacedLink = Pick<StoredLink, "childPlace" | "onDelete" | "onUpdate"> & { readonly parentPlace: PlaceName };

/** All of the server's, with tables as `nameOf` calls them. */
export async function readForeignKeys(
  target: Server,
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
  const listed = rows.map((row): PlacedLink => {
    const [schema = "", table = "", parentSchema = "", parent = "", onDelete = "", onUpdate = ""] = row.map((value) => decode(value ?? ""));
    return { childPlace: { schema, name: table }, parentPlace: { schema: parentSchema, name: parent }, onDelete, onUpdate };
  });
  const unlisted = (await mayHideKeys(target, signal)) ? await unlistedKeys(target, listed, { child, decode }, signal) : [];
  return [...listed, ...unlisted].map(({ parentPlace, ...link }) => ({
    ...link,
    child: nameOf(link.childPlace.schema, link.childPlace.name),
    parent: nameOf(parentPlace.schema, parentPlace.name),
  }));
}

/** MariaDB lists a key's rules only to an account that may change the table. In 10.11, that right must cover its whole database. */
async function mayHideKeys(target: Server, signal: AbortSignal): Promise<boolean> {
  const writesAll = `SELECT 1 FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'INSERT' AND REPLACE(GRANTEE, CHAR(39), '') = CURRENT_USER()`;
  return (await target.query(`SELECT 0 /*M! + (NOT EXISTS (${writesAll})) */`, signal)).rows[0]?.[0] === "1";
}

/** Any account that may read a table sees that it has keys, and its definition has their rules. */
async function unlistedKeys(target: Server, listed: readonly PlacedLink[], { child, decode }: Required<Reading>, signal: AbortSignal) {
  const only = child === undefined ? "" : ` AND TABLE_SCHEMA = ${textLiteral(child.schema)} AND TABLE_NAME = ${textLiteral(child.name)}`;
  // The list ignores letter case, so DISTINCT would drop one of two twins.
  const { rows } = await target.query(
    `SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE WHERE REFERENCED_TABLE_NAME IS NOT NULL${only}`,
    signal,
  );
  const known = new Set(listed.map(({ childPlace }) => quoteTable(childPlace.schema, childPlace.name)));
  const links: PlacedLink[] = [];
  for (const [schema, name] of rows.map((row) => [row[0] ?? "", row[1] ?? ""] as const)) {
    const childPlace = { schema: decode(schema), name: decode(name) };
    const id = quoteTable(childPlace.schema, childPlace.name);
    if (known.has(id)) continue;
    known.add(id);
    const shown = await target.query(`SHOW CREATE TABLE ${quoteTable(schema, name)}`, signal).catch(nullWhenClosed);
    if (shown === null) continue;
    const foreignKeys = keysIn(decode(shown.rows[0]?.[1] ?? ""), childPlace.schema);
    for (const { referencedSchema, referencedTable, onDelete = "RESTRICT", onUpdate = "RESTRICT" } of foreignKeys)
      links.push({ childPlace, parentPlace: { schema: referencedSchema ?? childPlace.schema, name: referencedTable }, onDelete, onUpdate });
  }
  return links;
}

function keysIn(create: string, schema: string): readonly ForeignKeyDefinition[] {
  try {
    return parseCreateTable(create, { flavor: "mariadb", schema }).foreignKeys;
  } catch (error) {
    // It may have nothing to do with the task. If it has, replication stops at its first row.
    if (isCodedError(error)) return [];
    throw error;
  }
}

/** The keys that tie a table outside `own` to one of them. */
export const keysFromOutside = (keys: readonly ForeignKeyLink[], isOwn: (table: string) => boolean): ForeignKeyLink[] =>
  keys.filter(({ child, parent }) => isOwn(parent) && !isOwn(child));
