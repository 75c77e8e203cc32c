/** A statement that an operator skips or replaces has still run in the source, and so decides how later rows are logged. */

import {
  type AlterChange,
  type AlterTable,
  type DdlStatement,
  findColumn,
  type QueryEvent,
  sameName,
  statementRenames,
  type TableDefinition,
  type TableName,
  withDefaultSchema,
} from "@skein/mysql";
import { retiredBy } from "../../../shard/core/change.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { type DdlOutcome, merge, nothingDone } from "../ddl-options.ts";
import { RebuiltDdl, type RebuiltDdlOptions } from "./rebuilt-ddl.ts";

type Create = Extract<DdlStatement, { readonly kind: "createTable" | "createTableLike" }>;
type Removal = Extract<DdlStatement, { readonly kind: "dropTables" | "truncateTable" }>;

const isCreate = (statement: DdlStatement | undefined): statement is Create =>
  statement?.kind === "createTable" || statement?.kind === "createTableLike";

export class InstructedDdl {
  /** Runs the operator's own statements, which `Error` filters do not stop. */
  readonly rebuilt: RebuiltDdl;
  readonly #options: RebuiltDdlOptions;

  constructor(options: RebuiltDdlOptions) {
    this.#options = options;
    this.rebuilt = new RebuiltDdl({ ...options, eventFilter: options.operatorFilter });
  }

  /** Renamed tables and columns keep the names that they have in the target. */
  async skip([written]: readonly DdlStatement[], event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    if (written === undefined) return nothingDone;
    const { tables } = this.#options;
    const statement = withDefaultSchema(written, event.schema);
    if (statementRenames(statement).length > 0) return this.#outdateRenamed(statement, event);
    if (statement.kind === "dropTables") {
      const gone = statement.tables.filter(({ schema = event.schema, name }) => !tables.isCopied(schema, name, event.end));
      return this.rebuilt.trackOnly({ ...statement, tables: gone, ifExists: true }, event);
    }
    if (isCreate(statement)) {
      const { schema = event.schema, name } = statement.table;
      const mayDoNothing = statement.ifNotExists && tables.current(schema, name) !== null && this.#options.flavor === "mysql";
      return this.#isFollowed(statement.table, event) && !mayDoNothing ? await this.#trackCreate(statement, event, signal) : nothingDone;
    }
    const isDue = statement.kind === "alterTable" && this.#isFollowed(statement.table, event);
    return isDue ? await this.#skipAlter(statement, event, signal) : nothingDone;
  }

  /** The source logs rows as its own statement has left the table, unless the operator's statements give its columns other names. */
  async replace(
    [written]: readonly DdlStatement[],
    instead: readonly DdlStatement[],
    event: QueryEvent,
    signal: AbortSignal,
  ): Promise<DdlOutcome> {
    const { tracker } = this.#options;
    const outcome = await this.rebuilt.run(instead, event, signal);
    const own = written && withDefaultSchema(written, event.schema);
    if (own?.kind === "dropTables" || own?.kind === "truncateTable") return merge([outcome, this.#forgetSaved(own, outcome, event)]);
    if (!isCreate(own) && (own?.kind !== "alterTable" || statementRenames(own).length > 0)) return outcome;
    const { schema = event.schema, name } = own.table;
    const first = outcome.changes.find((change) => "table" in change && change.table.schema === schema && change.table.name === name);
    const replaced = tracker.table(schema, name);
    if (replaced === undefined || first?.kind !== (isCreate(own) ? "tableCreated" : "tableAltered")) return outcome;
    if (first.kind === "tableAltered") tracker.setTable(first.before);
    const tracked = isCreate(own) ? await this.#trackCreate(own, event, signal) : this.rebuilt.trackOnly(own, event);
    const logged = tracked.changes.length === 0 ? undefined : tracker.table(schema, name);
    const namesOf = ({ columns }: TableDefinition) => JSON.stringify(columns.map((column) => column.name.toLowerCase()).sort());
    if (logged !== undefined && namesOf(logged) === namesOf(replaced)) return merge([outcome, tracked]);
    tracker.setTable(replaced);
    return outcome;
  }

  /** The tables in which an operator has saved the rows are not the source's, so later statements must not take them for that. */
  #forgetSaved(own: Removal, { changes }: DdlOutcome, event: QueryEvent): DdlOutcome {
    const stays = ({ schema, name }: TableName) => own.kind === "truncateTable" && own.table.schema === schema && own.table.name === name;
    const made = changes.flatMap((change) => (change.kind === "tableCreated" || change.kind === "tableRenamed" ? change.table : []));
    const gone = [...made.filter((table) => !stays(table)), ...(own.kind === "dropTables" ? own.tables : [])];
    const tables = gone.filter((table) => this.#isFollowed(table, event)).map(({ schema = event.schema, name }) => ({ schema, name }));
    return this.rebuilt.trackOnly({ kind: "dropTables", tables, ifExists: true }, event);
  }

  #isFollowed({ schema, name }: TableName, event: QueryEvent): boolean {
    const { tables } = this.#options;
    return tables.isWanted(schema ?? event.schema, name) && !tables.isCopied(schema ?? event.schema, name, event.end);
  }

  /** The table that the operator makes in the target may have its columns in another order. */
  async #trackCreate(statement: Create, event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    const { tables, tracker, charsets } = this.#options;
    const { schema = event.schema, name } = statement.table;
    const like = statement.kind === "createTableLike" ? { schema: event.schema, ...statement.like } : null;
    using _pattern = like && (await tables.borrow(like.schema, like.name, signal));
    if (like !== null && tables.isWanted(like.schema, like.name)) await tables.track(like.schema, like.name, signal);
    const charset = await charsets.source(schema, signal);
    if (charset !== null) tracker.setSchema({ name: schema, ...charset });
    tracker.removeTable(schema, name);
    return this.rebuilt.trackOnly(statement, event);
  }

  async #skipAlter(alter: AlterTable, event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    const before = await this.#options.tables.track(alter.table.schema ?? event.schema, alter.table.name, signal);
    if (before === null) return nothingDone;
    const back = await this.#renamesBack(alter, before, signal);
    const outcome = this.rebuilt.trackOnly(alter, event);
    if (back.length === 0 || outcome.changes.length === 0) return outcome;
    // This fails if another column has taken a former name.
    const renamed = this.rebuilt.trackOnly({ ...alter, changes: back }, event);
    return { ...renamed, changes: renamed.changes.map((change) => ({ ...change, before })) };
  }

  /** Gives the columns that a skipped ALTER renames their former names, unless the operator has renamed them in the target too. */
  async #renamesBack({ changes }: AlterTable, { schema, name, columns }: TableDefinition, signal: AbortSignal): Promise<AlterChange[]> {
    const { tables, router } = this.#options;
    const renames = changes.flatMap((clause) => {
      if ((clause.kind !== "renameColumn" && clause.kind !== "changeColumn") || retiredBy(clause).length === 0) return [];
      return { kind: "renameColumn" as const, from: clause.kind === "renameColumn" ? clause.to : clause.column.name, to: clause.from };
    });
    if (renames.length === 0) return [];
    const route = router.route(schema, name);
    const there = (await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed))?.columns ?? [];
    const isRenamed = ({ from, to }: (typeof renames)[number]) =>
      findColumn(there, from) !== undefined &&
      (findColumn(columns, from) === undefined || findColumn(there, to) === undefined) &&
      (findColumn(there, to) === undefined || renames.some((other) => sameName(other.from, to)));
    return renames.filter((rename) => !isRenamed(rename));
  }

  #outdateRenamed(statement: DdlStatement, event: QueryEvent): DdlOutcome {
    const { tables, tracker } = this.#options;
    const outdated = statementRenames(statement)
      .map(({ to }) => ({ schema: to.schema ?? event.schema, table: to.name }))
      .filter(({ schema, table }) => tables.current(schema, table) !== null && !tables.isCopied(schema, table, event.end));
    for (const { schema, table } of outdated) tracker.removeTable(schema, table);
    tables.forget([]);
    return { ...nothingDone, outdated };
  }
}
