import { yieldToEventLoop } from "@skein/base";
import { complain, type EvalContext, type Integer, type SqlError, type SqlType, type Value, zeroValue } from "@skein/expression";
import type { Column, Table } from "../catalog/table.ts";
import type { StatementContext } from "../context/context.ts";
import type { OkResult } from "../context/result.ts";
import type { QueryPlan } from "../plan/plan.ts";
import { writeErrors } from "./errors.ts";

/** Holds no state of a run, so sessions share it. */
export interface PreparedWrite {
  /** The part that reads rows, for EXPLAIN. */
  readonly plan: QueryPlan | undefined;
  /** Without those that it reaches through foreign keys. */
  readonly changedTables: readonly Table[];
  readonly run: (context: StatementContext) => Promise<OkResult>;
}

export interface WriteMode {
  /** IGNORE: bad values are adjusted, and rows that violate a constraint are skipped. */
  readonly ignore: boolean;
  /** An INSERT of one row refuses NULL in a NOT NULL column even outside strict mode. */
  readonly isSingleRow?: boolean;
}

/** What replaces a NULL that cannot be stored. */
export const emptyValue = (type: SqlType): Value => (type.kind === "members" ? "" : zeroValue(type));

/** One run of a statement that writes. It decides which problems are errors and which are warnings. */
export class WriteRun {
  /** Its `evaluation` is strict if the statement is. */
  readonly context: StatementContext;
  readonly evaluation: EvalContext;
  readonly ignore: boolean;
  /** For messages, from 1. */
  rowNumber = 0;
  /** The argument of LAST_INSERT_ID(expression), which is reported to the client. */
  chosenInsertId: Integer | undefined;
  readonly #refusesNull: boolean;
  readonly #withoutDefault: Column[] = [];

  constructor(context: StatementContext, { ignore, isSingleRow = false }: WriteMode) {
    const { session } = context.evaluation;
    const setLastInsertId = (id: Integer) => {
      this.chosenInsertId = id;
      session.setLastInsertId(id);
    };
    const strict = context.settings.isStrict && !ignore;
    this.context = { ...context, evaluation: { ...context.evaluation, strict, session: { ...session, setLastInsertId } } };
    this.evaluation = this.context.evaluation;
    this.ignore = ignore;
    this.#refusesNull = strict || (isSingleRow && !ignore);
  }

  rejectRow(violation: SqlError): false {
    if (!this.ignore) throw violation;
    this.evaluation.warn(violation);
    return false;
  }

  /** Returns the value to store instead. */
  rejectNull({ name, type }: Column): Value {
    if (this.#refusesNull) throw writeErrors.nullValue(name);
    this.evaluation.warn(writeErrors.nullValue(name));
    return emptyValue(type);
  }

  /** Warns once for each column. */
  rejectMissingDefault(column: Column): void {
    if (this.#withoutDefault.includes(column)) return;
    this.#withoutDefault.push(column);
    complain(this.evaluation, writeErrors.noDefault(column.name));
  }

  /** Call between batches that need no I/O, so that other sessions, KILL and lease renewals get their turn. */
  async pause(): Promise<void> {
    await yieldToEventLoop(this.context.world.clock);
    this.context.signal.throwIfAborted();
  }
}
