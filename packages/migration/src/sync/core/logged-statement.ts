/** Reads a statement of the binlog as the server did: by its version, and in the SQL mode of the statement's session. */
import {
  type DdlStatement,
  lowerName,
  mapTables,
  outlineStatement,
  parseStatements,
  type QueryEvent,
  type StatementOutline,
  sqlModeNames,
  withDefaultSchema,
} from "@skein/mysql";

export interface LoggingServer {
  readonly flavor: "mysql" | "mariadb";
  /** As in `commentVersion`. */
  readonly sourceVersion: number;
  /** With 1 it stores all names in lower case, as row events have them. */
  readonly lowerCaseTableNames: 0 | 1 | 2;
}

export const sqlModeOf = ({ sqlMode }: QueryEvent, flavor: LoggingServer["flavor"]): string => sqlModeNames(sqlMode ?? 0n, flavor).join();

/** With the names as the server stores them. */
export function outlineEvent(event: QueryEvent, server: LoggingServer): StatementOutline | null {
  const outline = outlineStatement(event.sql, dialectOf(event, server));
  if (outline === null || server.lowerCaseTableNames !== 1) return outline;
  const names = outline.names.map((each) => ({
    ...each,
    name: lowerName(each.name),
    ...(each.schema === undefined ? {} : { schema: lowerName(each.schema) }),
  }));
  return { ...outline, names };
}

/** With every name qualified, and spelled as the server stores it. */
export function withStoredNames(statement: DdlStatement, defaultSchema: string, server: LoggingServer): DdlStatement {
  const qualified = withDefaultSchema(statement, defaultSchema);
  if (server.lowerCaseTableNames !== 1) return qualified;
  return mapTables(qualified, (schema, name) => ({ schema: lowerName(schema), name: lowerName(name) }));
}

/** Throws if the text does not parse. Skips SET STATEMENT … FOR: the event's session already has its settings. */
export function parseEvent(event: QueryEvent, server: LoggingServer, outline = outlineEvent(event, server)): DdlStatement[] {
  const start = outline === null || outline.variables.length === 0 ? 0 : outline.bodyStart;
  return parseStatements(event.sql.slice(start), dialectOf(event, server));
}

const dialectOf = (event: QueryEvent, { flavor, sourceVersion }: LoggingServer) => ({
  flavor,
  version: sourceVersion,
  sqlMode: sqlModeOf(event, flavor),
});
