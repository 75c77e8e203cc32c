/** Reads a statement of the binlog as the server did: by its version, and in the SQL mode of the statement's session. */
import { type DdlStatement, outlineStatement, parseStatements, type QueryEvent, type StatementOutline, sqlModeNames } from "@skein/mysql";

export interface LoggingServer {
  readonly flavor: "mysql" | "mariadb";
  /** As in `commentVersion`. */
  readonly sourceVersion: number;
}

export const sqlModeOf = ({ sqlMode }: QueryEvent, flavor: LoggingServer["flavor"]): string => sqlModeNames(sqlMode ?? 0n, flavor).join();

export const outlineEvent = (event: QueryEvent, server: LoggingServer): StatementOutline | null =>
  outlineStatement(event.sql, dialectOf(event, server));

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
