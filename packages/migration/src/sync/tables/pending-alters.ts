/**
 * The changes to existing tables that replication has yet to finish. A lagging task needs them to infer past definitions from the source's
 * current ones. The binlog is read ahead once, on demand.
 */
import { isCodedError } from "@skein/base";
import { comparePositions, type DdlStatement, type Position, type QueryEvent, withDefaultSchema } from "@skein/mysql";
import { type LoggingServer, parseEvent } from "../ddl/core/logged-statement.ts";
import type { LogHistory } from "../log/log-history.ts";

export interface PendingAltersOptions extends LoggingServer {
  readonly history: Pick<LogHistory, "since">;
  /** Where the transaction or statement at hand begins. */
  readonly position: () => Position;
}

const altersMax = 100_000;

export class PendingAlters {
  readonly #options: PendingAltersOptions;
  #alters: { readonly end: Position; readonly statement: DdlStatement }[] = [];
  #readUntil: Position | null = null;

  constructor(options: PendingAltersOptions) {
    this.#options = options;
  }

  /** In order, with every name qualified. Call it after reading the present structure, so that it covers all that led there. */
  list(signal: AbortSignal): Promise<DdlStatement[]> {
    return this.after(this.#options.position(), signal);
  }

  /** Those of the list that end after this position. */
  async after(position: Position, signal: AbortSignal): Promise<DdlStatement[]> {
    return await this.#ending((end) => comparePositions(end, { ...position, gtidSet: null }) > 0, signal);
  }

  /** The others. */
  async upTo(position: Position, signal: AbortSignal): Promise<DdlStatement[]> {
    return await this.#ending((end) => comparePositions(end, { ...position, gtidSet: null }) <= 0, signal);
  }

  async #ending(isWanted: (end: Position) => boolean, signal: AbortSignal): Promise<DdlStatement[]> {
    const from = { ...this.#options.position(), gtidSet: null };
    this.#alters = this.#alters.filter(({ end }) => comparePositions(end, from) > 0);
    const start = this.#readUntil !== null && comparePositions(this.#readUntil, from) > 0 ? this.#readUntil : from;
    for await (const event of this.#options.history.since(start, signal)) {
      if (this.#alters.length >= altersMax) break;
      // CREATE OR REPLACE … SELECT is logged inside a transaction.
      if (!event.endsTransaction && event.kind !== "query") continue;
      const end = { ...event.end, gtidSet: null };
      if (event.endsTransaction) this.#readUntil = end;
      if (event.kind === "query") this.#alters.push(...this.#altersIn(event).map((statement) => ({ end, statement })));
    }
    return this.#alters.filter(({ end }) => isWanted(end)).map(({ statement }) => statement);
  }

  #altersIn(event: QueryEvent): DdlStatement[] {
    if (event.role !== "statement" || !/\b(?:ALTER|RENAME|DROP|REPLACE|INDEX)\b/i.test(event.sql)) return [];
    try {
      return parseEvent(event, this.#options)
        .filter((statement) => !statement.kind.startsWith("createTable") || "orReplace" in statement)
        .map((statement) => withDefaultSchema(statement, event.schema));
    } catch (error) {
      // It may concern a table that is not migrated. If not, replication deals with it when it gets there.
      if (isCodedError(error)) return [];
      throw error;
    }
  }
}
