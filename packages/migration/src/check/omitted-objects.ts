/** What a source's migrated databases have, and the copy does not bring. */
import type { CodedError } from "@skein/base";
import { type Connection, dialectOf, quoteIdentifier, quoteTable } from "@skein/mysql";
import { takesSequences } from "../copy/core/row-rules.ts";
import { listTables } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { TableFilter } from "../filter/core/table-filter.ts";
import { commentVersion } from "../sync/ddl/server-defaults.ts";

/** `source` is in "text" mode. */
export async function omittedObjects(
  source: Connection,
  filter: TableFilter,
  target: Pick<Connection, "flavor" | "isTiDB">,
  signal: AbortSignal,
): Promise<CodedError[]> {
  return [
    ...(takesSequences(target) ? [] : await sequences(source, filter, signal)),
    ...(source.flavor === dialectOf(target) ? [] : await familyOptions(source, filter, signal)),
    ...(await readOnlySchemas(source, filter, signal)),
  ];
}

async function sequences(source: Connection, filter: TableFilter, signal: AbortSignal): Promise<CodedError[]> {
  return (source.flavor === "mariadb" ? await listTables(source, signal) : [])
    .filter(({ schema, table, kind }) => kind === "sequence" && filter.tableAllowed(schema, table))
    .map(({ schema, table }) => dmErrors.sequenceOmitted([quoteTable(schema, table)]));
}

/** Each family has one of these columns, and older versions have neither. */
const schemaOptions = [
  { column: "SCHEMA_COMMENT", isSet: /./s, option: "the comment" },
  { column: "DEFAULT_ENCRYPTION", isSet: /^YES$/, option: "ENCRYPTION='Y'" },
];

async function familyOptions(source: Connection, filter: TableFilter, signal: AbortSignal): Promise<CodedError[]> {
  const schemas = await source.queryObjects("SELECT * FROM information_schema.SCHEMATA", signal);
  return schemas.flatMap((schema) => {
    const name = schema["SCHEMA_NAME"] ?? "";
    return (filter.schemaAllowed(name) ? schemaOptions : [])
      .filter(({ column, isSet }) => isSet.test(schema[column] ?? ""))
      .map(({ option }) => dmErrors.storageDiffers([quoteIdentifier(name), `${option} of the schema is left out`]));
  });
}

/** The first release with `ALTER DATABASE … READ ONLY`. */
const readOnlySince = 80_022;

/** No target gets that option from the copy, which has to write there. */
async function readOnlySchemas(source: Connection, filter: TableFilter, signal: AbortSignal): Promise<CodedError[]> {
  if (source.flavor !== "mysql" || commentVersion(source.serverVersion) < readOnlySince) return [];
  const sql = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA_EXTENSIONS WHERE OPTIONS LIKE '%READ ONLY=1%'";
  return (await source.query(sql, signal)).rows
    .map(([name]) => name ?? "")
    .filter((name) => filter.schemaAllowed(name))
    .map((name) => dmErrors.storageDiffers([quoteIdentifier(name), "READ ONLY of the schema is left out, so set it when you switch over"]));
}
