/** Reads a statement of the binlog as the server did: by its version, and in the SQL mode of the statement's session. */
import { isCodedError } from "@skein/base";
import {
  type DdlStatement,
  lowerName,
  mapSpellings,
  outlineStatement,
  parseCreateTable,
  parseStatements,
  type QueryEvent,
  type StatementOutline,
  sqlModeNames,
  type TableDefinition,
} from "@skein/mysql";
import { concernedNames } from "./written-statement.ts";

export interface LoggingServer {
  readonly flavor: "mysql" | "mariadb";
  /** As in `commentVersion`. */
  readonly sourceVersion: number;
  /** With 1 it stores all names in lower case, as row events have them. */
  readonly lowerCaseTableNames: 0 | 1 | 2;
}

export const sqlModeOf = ({ sqlMode }: QueryEvent, flavor: LoggingServer["flavor"]): string => sqlModeNames(sqlMode ?? 0n, flavor).join();

/** MariaDB writes the names of accounts into these without escaping their quotes, so only the first words can be read. */
const accountHead = /^SET (?:DEFAULT ROLE|PASSWORD)\b/;

/** With the names as the server stores them. */
export function outlineEvent(event: QueryEvent, server: LoggingServer): StatementOutline | null {
  const { flavor, sourceVersion: version } = server;
  const outline = outlineStatement(accountHead.exec(event.sql)?.[0] ?? event.sql, { flavor, version, sqlMode: sqlModeOf(event, flavor) });
  if (outline === null || server.lowerCaseTableNames !== 1) return outline;
  const names = outline.names.map((each) => ({
    ...each,
    name: lowerName(each.name),
    ...(each.schema === undefined ? {} : { schema: lowerName(each.schema) }),
  }));
  return { ...outline, names };
}

export const keywordsOf = (event: QueryEvent, server: LoggingServer): string => outlineEvent(event, server)?.keywords ?? "";

/**
 * With the names as the server stores them. Throws if the text does not parse. An operator's statements, and those saved for a tool,
 * have no logged session and so no `sqlMode`.
 */
export function parseAsServer(sql: string, server: LoggingServer, sqlMode = ""): DdlStatement[] {
  const statements = parseStatements(sql, { flavor: server.flavor, version: server.sourceVersion, sqlMode });
  return server.lowerCaseTableNames === 1 ? statements.map((statement) => mapSpellings(statement, lowerName)) : statements;
}

/** A table as a server has printed it. Null if the parser, which knows less than the server, cannot read it. */
export function tryCreateTable(text: string, options: Parameters<typeof parseCreateTable>[1]): TableDefinition | null {
  try {
    return parseCreateTable(text, options);
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
}

/** MariaDB logs a CREATE OR REPLACE that fails once it has dropped the old table. */
export const isFailedReplacement = (event: QueryEvent, outline: StatementOutline): boolean =>
  event.errorCode !== 0 && outline.orReplace && /^create (?:table|sequence)/.test(outline.what);

/** Skips SET STATEMENT … FOR: the event's session already has its settings. */
export function parseEvent(event: QueryEvent, server: LoggingServer, outline = outlineEvent(event, server)): DdlStatement[] {
  if (outline !== null && isFailedReplacement(event, outline))
    return [{ kind: "dropTables", tables: concernedNames(outline, event.schema), ifExists: true }];
  const start = outline === null || outline.variables.length === 0 ? 0 : outline.bodyStart;
  return parseAsServer(event.sql.slice(start), server, sqlModeOf(event, server.flavor));
}
