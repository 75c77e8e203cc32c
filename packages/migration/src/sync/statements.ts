/** Statements of the log: each runs alone, and what it changed is in the checkpoint before anything follows (SPEC.md S9). */
import type { Position, QueryEvent, TrackedChange } from "@skein/mysql";
import type { CheckpointStore } from "../target/checkpoint-store.ts";
import { excerpt } from "./core/excerpt.ts";
import { DdlHandler } from "./ddl/ddl.ts";
import type { DdlHandlerOptions } from "./ddl/ddl-options.ts";
import type { StatementAtHand } from "./error-commands.ts";
import type { EventPlace, LogOrder } from "./log/core/log-order.ts";
import type { PositionGuard } from "./log/core/position-guard.ts";
import type { Progress } from "./progress.ts";
import type { Applier } from "./rows/applier.ts";
import type { Structures } from "./tables/structures.ts";

export interface StatementsOptions {
  readonly ddl: Omit<DdlHandlerOptions, "beforeExecute" | "applied" | "places">;
  readonly order: LogOrder;
  readonly applier: Applier;
  readonly store: Pick<CheckpointStore, "keep">;
  readonly guard: PositionGuard;
  readonly structures: Structures;
  readonly progress: Progress;
  readonly transactionStart: () => Position;
}

export class Statements {
  readonly #options: StatementsOptions;
  readonly #ddl: DdlHandler;
  #current: (StatementAtHand & { readonly place: EventPlace }) | null = null;

  constructor(options: StatementsOptions) {
    this.#options = options;
    this.#ddl = new DdlHandler({
      ...options.ddl,
      places: options.structures.places,
      beforeExecute: () => this.#beforeExecute(),
      applied: () => options.applier.applied,
    });
  }

  /** The one that is being carried out, or that failed. */
  get current(): StatementAtHand | null {
    return this.#current;
  }

  async handle(event: QueryEvent, place: EventPlace, signal: AbortSignal): Promise<void> {
    const { applier, store, guard, order, progress, structures, ddl } = this.#options;
    const { start } = place;
    guard.observe(place, event.timestamp);
    ddl.operators.adopt(this.#options.transactionStart(), start);
    this.#current = { event, start, place };
    progress.executingDdl = excerpt(event.sql);
    const outcome = await this.#ddl.handle({ ...event, end: ownEnd(place, order) }, place, signal);
    progress.executingDdl = null;
    const temporaryTables = ddl.temporary.takeUnsaved();
    const formerTables = ddl.formerTables.takeUnsaved();
    const { outdated = [] } = outcome;
    if (
      temporaryTables !== null ||
      formerTables !== null ||
      outdated.length + outcome.changes.length + outcome.executed + outcome.statements.length > 0
    ) {
      await this.#applyEarlierRows();
      // Structures from before the statement go first, or a table that it has dropped or outdated would count as saved.
      const earlier = ddl.tables.takeUnsaved().map((table) => structures.keepStatement(table, applier.applied));
      const changes = outcome.changes.flatMap((change) => this.#checkpointStatements(change, event.end));
      const statements = [...earlier, ...changes, ...structures.outdateStatements(outdated, event.end), ...outcome.statements];
      // Only now, since the checkpoints of earlier rows must have the earlier lists.
      if (temporaryTables !== null) store.keep({ temporaryTables });
      if (formerTables !== null) store.keep({ formerTables });
      if (event.endsTransaction) applier.advance({ end: event.end, gtid: null, rowsEvent: 0, changes: new Map() }, true);
      await applier.flush(statements);
    }
    this.#current = null;
  }

  async #beforeExecute(): Promise<void> {
    const { applier, order } = this.#options;
    await this.#applyEarlierRows();
    // From here a crash leaves it open whether the statement ran: the horizon says so.
    await applier.flush([], this.#current === null ? null : order.through(this.#current.place));
  }

  async #applyEarlierRows(): Promise<void> {
    try {
      await this.#options.applier.drain();
    } catch (error) {
      this.#current = null; // the failure was in rows before the statement
      throw error;
    }
  }

  #checkpointStatements(change: TrackedChange, end: Position): string[] {
    const { structures } = this.#options;
    switch (change.kind) {
      case "tableCreated":
      case "tableAltered":
        return [structures.keepStatement(change.table, end)];
      case "tableRenamed":
        return [structures.forgetStatement(change.before.schema, change.before.name), structures.keepStatement(change.table, end)];
      case "tableDropped":
        return [structures.forgetStatement(change.before.schema, change.before.name)];
      case "schemaDropped":
        return structures.forgetSchemaStatements(change.name, change.tables);
      case "tableTruncated":
      case "schemaCreated":
      case "schemaAltered":
        return [];
    }
  }
}

/**
 * The end that tells a statement from the one before it. CREATE TABLE … SELECT is logged before its transaction is complete, and the GTIDs
 * of a source that has none stay the same.
 */
function ownEnd({ end, gtid }: EventPlace, order: LogOrder): Position {
  if (gtid === null) return order.by === "file" ? { ...end, gtidSet: null } : end;
  return { ...end, gtidSet: end.gtidSet?.add(gtid) ?? null };
}
