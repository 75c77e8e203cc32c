/** A statement of the binlog, read at most once. The parser knows less than the server, so it runs only for those who ask. */
import { isCodedError } from "@skein/base";
import { type DdlStatement, type QueryEvent, type StatementOutline, splitStatement, statementTables, type TableName } from "@skein/mysql";
import { isSystemSchema } from "../../filter/core/table-filter.ts";
import { foldedKeyOf } from "../rows/core/table-key.ts";
import { filterClauses, judgeSequences, judgeStatement } from "./core/judge-statement.ts";
import { outlineEvent, parseEvent, sqlModeOf } from "./core/logged-statement.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

type LoggedDdlOptions = Pick<DdlHandlerOptions, "flavor" | "sourceVersion" | "lowerCaseTableNames" | "eventFilter" | "tracker">;

export class LoggedDdl {
  readonly event: QueryEvent;
  readonly sqlMode: string;
  readonly outline: StatementOutline | null;
  readonly #options: LoggedDdlOptions;
  #statements: readonly DdlStatement[] | null = null;
  #isLetPass: boolean | null = null;

  constructor(options: LoggedDdlOptions, event: QueryEvent) {
    this.#options = options;
    this.event = event;
    this.sqlMode = sqlModeOf(event, options.flavor);
    this.outline = outlineEvent(event, options);
  }

  /** Throws if the text does not parse. */
  statements(): readonly DdlStatement[] {
    return (this.#statements ??= this.#parse());
  }

  /** Null if the text does not parse. */
  tryStatements(): readonly DdlStatement[] | null {
    try {
      return this.statements();
    } catch (error) {
      if (isCodedError(error)) return null;
      throw error;
    }
  }

  /** Whether the event filter allows the statement and all its parts. */
  isLetPass(): boolean {
    const ofSequences = this.outline === null ? null : judgeSequences(this.#options, this.outline, this.event);
    if (ofSequences !== null) return ofSequences.decision === "do";
    return (this.#isLetPass ??=
      this.#options.eventFilter.isEmpty || this.#parts().every((part) => isLetPass(this.#options, part, this.event)));
  }

  /** Those of the statement's tables for which the event filter allows some part. */
  unfiltered(names: readonly PlaceName[]): readonly PlaceName[] {
    if (this.isLetPass()) return names;
    const keyOfName = ({ schema = this.event.schema, name }: TableName) => foldedKeyOf(schema, name);
    const passing = passingParts(this.#options, this.statements(), this.event);
    const keys = new Set(passing.flatMap(statementTables).map(keyOfName));
    return names.filter((name) => keys.has(keyOfName(name)));
  }

  /** One for each table and clause. */
  #parts(): DdlStatement[] {
    return this.statements().flatMap(splitStatement);
  }

  #parse(): DdlStatement[] {
    const { eventFilter } = this.#options;
    const { event, outline } = this;
    try {
      return parseEvent(event, this.#options, outline);
    } catch (error) {
      if (isSystemSchema(event.schema)) return [];
      // A filter on the SQL text alone can skip a statement that does not parse.
      if (eventFilter.decide({ schema: "", table: "", eventType: "", sql: event.sql }) === "ignore") return [];
      throw error;
    }
  }
}

/** Whether the event filter allows a statement that stands for the event, or for a part of it. */
export function isLetPass(options: LoggedDdlOptions, statement: DdlStatement, event: QueryEvent): boolean {
  return judgeStatement(options, statement, event).decision === "do";
}

/** What the event filter leaves of the statements, by table and clause. */
export function passingParts(options: LoggedDdlOptions, statements: readonly DdlStatement[], event: QueryEvent): DdlStatement[] {
  return statements.flatMap(splitStatement).flatMap((part) => filterClauses(options, part, event).passing ?? []);
}
