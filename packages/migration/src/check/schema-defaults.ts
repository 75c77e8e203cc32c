/** The defaults of schemas. No migrated table depends on them, but those that are created after the switch do. */
import type { CodedError } from "@skein/base";
import { type Connection, canonicalCollation, type DdlDialect, dialectOf, mapCollation, quoteIdentifier } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { TableSelection } from "../filter/core/table-selection.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import { defaultMetaSchema, metaCollation } from "../target/core/meta-tables.ts";

type Server = Pick<Connection, "query" | "flavor" | "isTiDB">;
/** For a connection that returns bytes. */
type Decode = (text: string) => string;

/** A source's schema, with one of the schemas that its tables can go to. */
export interface RoutedSchema {
  readonly name: string;
  readonly to: string;
  readonly collation: string;
  readonly dialect: DdlDialect;
}

export async function readRoutedSchemas(
  source: Server,
  selection: TableSelection,
  signal: AbortSignal,
  decode?: Decode,
): Promise<RoutedSchema[]> {
  return routeSchemas(await readCollations(source, signal, decode), selection, dialectOf(source));
}

/** A `meta-schema` with any other name than the default may be one of the application's. */
export function routeSchemas(
  schemas: readonly Pick<RoutedSchema, "name" | "collation">[],
  { filter, router }: TableSelection,
  dialect: DdlDialect,
): RoutedSchema[] {
  return schemas
    .filter(({ name }) => name !== defaultMetaSchema && filter.schemaAllowed(name))
    .flatMap((schema) => [...new Set(router.schemasOf(schema.name))].map((to) => ({ ...schema, to, dialect })));
}

/** A schema that several are merged into has no defaults that would be the right ones. */
export async function schemaRisks(
  target: Server,
  schemas: readonly RoutedSchema[],
  metaSchema: string,
  fold: NameFolding,
  signal: AbortSignal,
  decode?: Decode,
): Promise<CodedError[]> {
  const origins = Map.groupBy(schemas, ({ to }) => fold(to));
  const known = await knownCollations(target, signal);
  const present = await readCollations(target, signal, decode);
  // It is created before the source's schemas are.
  if (!present.some(({ name }) => fold(name) === fold(metaSchema))) present.push({ name: metaSchema, collation: metaCollation });
  return present.flatMap(({ name, collation }) => {
    const [own, ...others] = origins.get(fold(name)) ?? [];
    if (own === undefined || others.length > 0) return [];
    const wanted = mapCollation(own.collation, dialectOf(target), known).name;
    // On the way back from a cutover, it is the source's that was mapped.
    const isMapped = collation === canonicalCollation(wanted) || mapCollation(collation, own.dialect).name === own.collation;
    if (collation === own.collation || isMapped) return [];
    const alter = `ALTER DATABASE ${quoteIdentifier(name)} CHARACTER SET ${wanted.replace(/_.*/, "")} COLLATE ${wanted}`;
    return dmErrors.schemaDefaults([quoteIdentifier(own.name), own.collation, collation, alter]);
  });
}

/** Those that are not mapped to another. Only what answers as TiDB has more of them than its dialect tells. */
export async function knownCollations(target: Server, signal: AbortSignal): Promise<ReadonlySet<string>> {
  return new Set(target.isTiDB ? (await target.query("SHOW COLLATION", signal)).rows.map(([name]) => name ?? "") : []);
}

async function readCollations(server: Server, signal: AbortSignal, decode: Decode = (text) => text) {
  const { rows } = await server.query("SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA", signal);
  return rows.map(([name, collation]) => ({ name: decode(name ?? ""), collation: canonicalCollation(collation ?? "") }));
}
