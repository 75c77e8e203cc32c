/**
 * The part of a statement that concerns one shard and is due. Its group is asked, and it runs in the target, is only tracked, or starts a
 * hold.
 *
 * Order of effects: earlier rows and their checkpoint are durable, the group is asked, the statement runs, the group is told, and last
 * the checkpoint passes the statement, together with the new structures and holds. After a crash the group gives the same answer.
 */

import {
  type DdlStatement,
  mapTables,
  outlineStatement,
  printStatement,
  type QueryEvent,
  quoteIdentifier,
  statementTables,
  type TableDefinition,
  type TrackedChange,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { excerpt } from "../sync/core/excerpt.ts";
import { checkAlterOfKeptRows, warnOfCascadeIntoKept, warnOfDroppedValues } from "../sync/ddl/checks/kept-rows.ts";
import { refuseOwnValues } from "../sync/ddl/checks/refused-alters.ts";
import { isConditional, refuseConditionalChange, refuseRenameOfView } from "../sync/ddl/checks/refused-drops.ts";
import { checkReplacedTables } from "../sync/ddl/checks/replaced-tables.ts";
import { checkLeftovers } from "../sync/ddl/checks/shared-tables.ts";
import { withoutCounter } from "../sync/ddl/core/counter-option.ts";
import { sessionFacts } from "../sync/ddl/core/ddl-session.ts";
import { nameChangesOf } from "../sync/ddl/core/former-tables.ts";
import { filterClauses, isIgnored, judgeStatement } from "../sync/ddl/core/judge-statement.ts";
import { type DdlOutcome, merge, nothingDone } from "../sync/ddl/ddl-options.ts";
import { passingParts } from "../sync/ddl/logged-ddl.ts";
import { keepingCounter, raiseMergedCounter } from "../sync/ddl/table-counters.ts";
import { zonedPart } from "../sync/guards/lasting-doubts.ts";
import { nullWhenClosed } from "../target/target-errors.ts";
import { columnsWithOtherDefault, warnOfTimes } from "./column-doubts.ts";
import { isUnseen, partKey } from "./core/ask.ts";
import { type Change, describeChange, dropsDuplicates, type TargetFacts } from "./core/change.ts";
import { type Request, type Run, type TableRef, tableName } from "./core/group.ts";
import { jointDoubts } from "./core/joint-doubts.ts";
import { asRedefinition, dropPart, type Part, refOf, withoutMethod } from "./core/parts.ts";
import { structureOf } from "./core/structure.ts";
import type { PartHolds } from "./part-holds.ts";
import { type LoggedStatement, orElse, type ShardDdlOptions, type TablePart, type Turn } from "./shard-statement.ts";

export class GroupDdl {
  readonly #options: ShardDdlOptions;
  readonly #logged: LoggedStatement;
  readonly #holds: PartHolds;
  readonly #toolEvents = new Map<DdlStatement, QueryEvent>();

  constructor(options: ShardDdlOptions, logged: LoggedStatement, holds: PartHolds) {
    this.#options = options;
    this.#logged = logged;
    this.#holds = holds;
  }

  /** For a clause that a tool's swap stands for: its own ALTER, which SQL patterns of filters are meant for, in the tool's session. */
  noteToolEvent(clause: DdlStatement, event: QueryEvent): void {
    this.#toolEvents.set(clause, event);
  }

  async run(part: TablePart, turn: Turn): Promise<DdlOutcome> {
    const { tables } = this.#options;
    const { event } = this.#logged;
    const isFollowed = ({ schema, table }: TableRef) => tables.isWanted(schema, table) && !tables.isCopied(schema, table, event.end);
    const others = part.statements
      .flatMap(statementTables)
      .map(refOf)
      .filter((name) => tableName(name) !== tableName(part.table));
    if (!isFollowed(part.table)) {
      const stranger = others.find(isFollowed);
      if (stranger === undefined || turn.isSkipped) return nothingDone;
      const problem = `${tableName(stranger)} gets the rows of ${tableName(part.table)}, which are not in the target`;
      throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; copy them there, and use \`binlog skip\``));
    }
    if (part.kind !== "create") await this.#options.shards.noteOthersRows(part.table, this.#logged.signal);
    switch (part.kind) {
      case "alter":
        for (const other of turn.isSkipped ? [] : others.filter(isFollowed)) await this.#refuseMixing("exchange rows of", other);
        if (!turn.isSkipped && part.statements.some((each) => dropsDuplicates(each) && !this.isFiltered(each)))
          await this.#refuseMixing("drop the duplicates of", part.table);
        return await this.#alter(part, turn);
      case "create":
        return await this.#create(part, turn);
      case "rename":
        if (isFollowed(part.to)) return await this.#rename(part, turn);
        if (!turn.isSkipped) this.#refuseSecondCopy(part.table, part.to);
        return await this.remove(dropPart(part.table), turn);
      case "drop":
      case "truncate":
        return await this.remove(part, turn);
    }
  }

  /** The copy takes a shard's new name for another shard. */
  #refuseSecondCopy(from: TableRef, to: TableRef): void {
    const { shards, tables } = this.#options;
    const target = tableName(shards.targetOf(from));
    if (!tables.isWanted(to.schema, to.table) || tableName(shards.targetOf(to)) !== target) return;
    const problem = `${tableName(from)} was renamed during the copy, so ${target} may have its rows from before and from after that`;
    const remedy =
      "if it has a key, use `binlog skip` and then `validation repair --all-rows`; otherwise empty the task's tables in the target, and start the task with --remove-meta";
    throw dmErrors.ddlJob([excerpt(this.#logged.event.sql)], new Error(`${problem}; ${remedy}`));
  }

  async #refuseMixing(action: string, table: TableRef): Promise<void> {
    const { shards } = this.#options;
    if (await shards.isMerged(table)) throw dmErrors.shardRowsMixed([action, tableName(table), tableName(shards.targetOf(table))]);
  }

  async #alter(part: TablePart, turn: Turn): Promise<DdlOutcome> {
    const { tables, tracker, shards, definitions, zones } = this.#options;
    const { event, signal } = this.#logged;
    const { schema, table } = part.table;
    const before = await tables.track(schema, table, signal);
    if (before === null) return await this.plainly(part, turn);
    const changes: Change[] = [];
    const facts = await this.#targetFacts(part.table);
    let after = before;
    try {
      for (const statement of part.statements) {
        const was = after;
        after = this.#tracked(statement, part.table, turn) ?? was;
        const change = describeChange(this.#shown(statement), statement, structureOf(was), structureOf(after), facts);
        changes.push(!turn.isSkipped && this.isFiltered(statement, was) ? { ...change, effect: { kind: "none" } } : change);
      }
    } finally {
      tracker.setTable(before);
    }
    const removesRows = changes.some(({ effect }) => effect.kind === "together" && effect.reason === "removesRows");
    if (removesRows && !turn.isSkipped && (await shards.isAloneWithOthersRows(part.table, signal)))
      await this.#refuseMixing("empty", part.table);
    // Another shard may be the one to run it, and that one knows only its own filters.
    if (!turn.isSkipped) await checkAlterOfKeptRows(this.#options, { schema, name: table }, () => part.statements, event, signal);
    const passing = turn.isSkipped ? [] : passingParts(this.#options, part.statements, event);
    if (await shards.hasKeptRows(part.table)) await warnOfDroppedValues(this.#options, { schema, name: table }, passing, signal);
    if (!turn.isSkipped) await warnOfTimes(this.#options, part.table, before, after);
    const refilled = turn.isSkipped ? [] : await columnsWithOtherDefault(this.#options, part.table, before, after, signal);
    const zone = zonedPart(before, after, event.sql) === null ? {} : { zone: await zones.of(event, signal) };
    const request: Request = { kind: "alter", before: structureOf(before), after: structureOf(after), changes, ...zone };
    const outcome = await this.#ask(part, request, turn, {
      track: () => this.#keep({ kind: "tableAltered", table: after, before }),
      run: (run, isMerged) =>
        this.#runAlter(part, run, { ...turn, isWhole: turn.isWhole && (!isMerged || this.#isUniform(run)) }, { before, changes, isMerged }),
    });
    // A shard that waits may get another statement from the operator.
    if (shards.holds.standing(shards.holdKey(part.table), this.#logged.place) === "held") return outcome;
    for (const statement of turn.isSkipped ? [] : part.statements) {
      const { passing } = filterClauses(this.#options, statement, this.#eventOf(statement), before);
      if (passing !== null) await raiseMergedCounter(this.#options, passing, signal);
    }
    const target = tableName(shards.targetOf(part.table));
    const reason = "the target already had it with another default when a shard added it";
    for (const name of refilled)
      definitions.warn(`${target} ${name} ${reason}`, () => dmErrors.shardValues([quoteIdentifier(name), target, reason]));
    return outcome;
  }

  async #targetFacts(shard: TableRef): Promise<TargetFacts> {
    const { shards, tables, target } = this.#options;
    const { schema, table } = shards.targetOf(shard);
    const there = await tables.targetDefinition(schema, table, this.#logged.signal).catch(nullWhenClosed);
    return { structure: there ?? undefined, lacksNullDocuments: target.flavor === "mariadb" };
  }

  /** Whether the target has the structure of this shard, so that it can be read back from there. */
  #isUniform({ steps }: Run): boolean {
    return this.#options.shards.isPessimistic && steps.every((step) => step === "run");
  }

  async #runAlter(
    part: TablePart,
    { steps }: Run,
    turn: Turn,
    { before, changes, isMerged }: { readonly before: TableDefinition; readonly changes: readonly Change[]; readonly isMerged: boolean },
  ): Promise<DdlOutcome> {
    if (turn.isWhole) return await this.plainly(part, turn);
    const { rebuilt, flavor, tracker, tables } = this.#options;
    const { signal } = this.#logged;
    for (const statement of part.statements.filter((_, at) => steps[at] === "run")) {
      const outline = outlineStatement(printStatement(statement, { dialect: flavor }), { flavor });
      if (outline !== null && !this.isFiltered(statement, before)) await refuseOwnValues(this.#options, outline, before, signal);
    }
    const outcomes: DdlOutcome[] = [];
    for (const [at, statement] of part.statements.entries()) {
      if (steps[at] !== "run") this.#tracked(statement, part.table, turn);
      if (steps[at] === "skip") continue;
      const due = steps[at] === "run" ? statement : asRedefinition(statement, changes[at] as Change);
      const run = isMerged || this.#toolEvents.has(statement) ? await keepingCounter(this.#options, due, signal) : due;
      outcomes.push(await rebuilt.run([run], this.#eventOf(statement), signal));
    }
    tables.forget();
    const table = tracker.table(before.schema, before.name) ?? before;
    return { ...merge(outcomes), changes: [{ kind: "tableAltered", table, before }] };
  }

  async #create(part: TablePart, turn: Turn): Promise<DdlOutcome> {
    const { tables, tracker, charsets, shards, flavor } = this.#options;
    const { signal } = this.#logged;
    const { schema, table: name } = part.table;
    const [statement] = part.statements;
    if (statement?.kind !== "createTable" && statement?.kind !== "createTableLike") return nothingDone;
    // MySQL logs IF NOT EXISTS even if the table exists.
    const member = shards.member(part.table);
    if (flavor === "mysql" && statement.ifNotExists && member !== undefined && member.waiting === undefined) return nothingDone;
    if (statement.kind === "createTableLike") await tables.track(statement.like.schema ?? schema, statement.like.name, signal);
    const charset = await charsets.source(schema, signal);
    if (charset !== null) tracker.setSchema({ name: schema, ...charset });
    tracker.removeTable(schema, name);
    const table = this.#tracked(statement, part.table, turn);
    tracker.removeTable(schema, name);
    if (table === undefined) return nothingDone;
    const isSkipped = turn.isSkipped || this.isFiltered(statement);
    const request: Request = { kind: "create", sql: `CREATE TABLE ${tableName(part.table)}`, structure: structureOf(table) };
    const outcome = await this.#ask(part, request, { ...turn, isSkipped }, { track: () => this.#keep({ kind: "tableCreated", table }) });
    if (!isSkipped && !this.#holds.hasHeld) await raiseMergedCounter(this.#options, statement, signal);
    return outcome;
  }

  async #rename(part: Extract<Part, { readonly kind: "rename" }>, turn: Turn): Promise<DdlOutcome> {
    const { tables, tracker, shards, router } = this.#options;
    const { table: from, to } = part;
    // Extracted columns count too: the rows in the target have the values of the old name.
    const isMove = JSON.stringify(router.route(from.schema, from.table)) !== JSON.stringify(router.route(to.schema, to.table));
    // MariaDB also logs the renames of views and temporary tables, which are no members, even once they have asked.
    const member = shards.member(from);
    const isMember = (member !== undefined && !isUnseen(member)) || tracker.table(from.schema, from.table) !== undefined;
    const before = isMember
      ? await tables.track(from.schema, from.table, this.#logged.signal, { schema: to.schema, name: to.table })
      : null;
    const sql = `RENAME TABLE ${tableName(from)} TO ${tableName(to)}`;
    const isSkipped = turn.isSkipped || part.statements.some((statement) => this.isFiltered(statement));
    const outcome = await this.#ask(
      part,
      isMove ? { kind: "move", sql } : { kind: "rename", sql, to },
      { ...turn, isSkipped },
      {
        track: () =>
          before === null
            ? nothingDone
            : this.#keep({ kind: "tableRenamed", before, table: { ...before, schema: to.schema, name: to.table } }),
      },
    );
    const renamed = tracker.table(to.schema, to.table);
    if (renamed !== undefined && !this.#holds.hasHeld) await shards.admit(renamed);
    return outcome;
  }

  async remove(part: TablePart, turn: Turn): Promise<DdlOutcome> {
    const { tables, tracker, shards, definitions } = this.#options;
    const kind = part.kind === "truncate" ? "truncate" : "drop";
    const before = kind === "drop" ? tracker.table(part.table.schema, part.table.table) : undefined;
    const mayHaveRows = shards.member(part.table) !== undefined || shards.mayLackMembers(tables, part.table.schema, this.#logged.place);
    const isSkipped = turn.isSkipped || part.statements.some((statement) => this.isFiltered(statement));
    const request: Request = { kind, sql: `${kind.toUpperCase()} TABLE ${tableName(part.table)}` };
    let isKept = false;
    const outcome = await this.#ask(
      part,
      request,
      { ...turn, isSkipped, isWhole: false },
      {
        track: () => {
          isKept = mayHaveRows;
          const names = [tableName(part.table), tableName(shards.targetOf(part.table))] as const;
          if (mayHaveRows && !isSkipped) definitions.warn(`${names[0]} left`, () => dmErrors.shardLeft([...names]));
          return before === undefined ? nothingDone : this.#keep({ kind: "tableDropped", before });
        },
      },
    );
    if (isKept) {
      await shards.noteKeptRows(part.table);
      await warnOfCascadeIntoKept(this.#options, { schema: part.table.schema, name: part.table.table }, this.#logged.signal);
    }
    return outcome;
  }

  async #ask(
    part: TablePart,
    request: Request,
    turn: Turn,
    ways: { readonly track: () => DdlOutcome; readonly run?: (run: Run, isMerged: boolean) => Promise<DdlOutcome> },
  ): Promise<DdlOutcome> {
    const { shards, beforeExecute, steps, log, definitions } = this.#options;
    const { event, signal } = this.#logged;
    await beforeExecute();
    const member = shards.member(part.table);
    const { verdict, group } = await shards.ask(part.table, { place: turn.place, request, isSkipped: turn.isSkipped });
    const target = tableName(group);
    const isLate = verdict.kind === "pass" && member?.waiting === undefined && member?.version !== shards.member(part.table)?.version;
    // A new shard that waits has no rows in the target yet.
    if (!turn.isSkipped && (request.kind === "alter" || verdict.kind === "pass"))
      for (const reason of jointDoubts(group, request, isLate))
        definitions.warn(`${target} ${reason}`, () => dmErrors.rowsInDoubt([target, reason]));
    switch (verdict.kind) {
      case "refuse":
        throw verdict.error;
      case "pass":
        return merge([ways.track(), { ...nothingDone, statements: [shards.holdsStatement()] }]);
      case "wait": {
        log.info("a shard waits", { shard: tableName(part.table), sql: excerpt(event.sql) });
        await this.#holds.holdFor(part, turn);
        return nothingDone;
      }
      case "run": {
        await steps.begin(event, signal, partKey(turn.place, part.table));
        const outcome = await (ways.run?.(verdict, group.isMerged) ?? this.plainly(part, turn));
        await shards.finish(part.table);
        return merge([outcome, { ...nothingDone, statements: [shards.holdsStatement()] }]);
      }
    }
  }

  /** As a task without shards would. */
  async plainly({ statements }: Part, { isWhole }: Turn): Promise<DdlOutcome> {
    const { event, outline, replicate, signal } = this.#logged;
    const { rebuilt, steps } = this.#options;
    if (isWhole) return await replicate();
    for (const statement of steps.isRepeat ? [] : statements) {
      const changes = nameChangesOf(statement, event.schema);
      const isPassed = !this.isFiltered(statement);
      if (isPassed) await refuseRenameOfView(this.#options, changes.renames, event, signal);
      if (isPassed && outline !== null && isConditional(outline, event, this.#options.flavor))
        await refuseConditionalChange(this.#options, [...changes.dropped, ...changes.renames.map(({ from }) => from)], event, signal);
      await checkReplacedTables(this.#options, changes, event.end, signal);
      for (const table of isPassed ? changes.created : []) await checkLeftovers(this.#options, table, event, signal);
    }
    return await rebuilt.run(statements, event, signal);
  }

  #keep(change: TrackedChange): DdlOutcome {
    const { tracker, tables } = this.#options;
    if ("before" in change) tracker.removeTable(change.before.schema, change.before.name);
    if ("table" in change) tracker.setTable(change.table);
    tables.forget();
    return { ...nothingDone, changes: [change] };
  }

  /** The table after the statement. One that is skipped may be so because it makes no sense. */
  #tracked(statement: DdlStatement, { schema, table }: TableRef, { isSkipped }: Turn): TableDefinition | undefined {
    const { tracker, collationNames } = this.#options;
    const apply = () => tracker.apply(statement, sessionFacts(this.#eventOf(statement), collationNames));
    if (isSkipped) orElse([], apply);
    else apply();
    return tracker.table(schema, table);
  }

  #eventOf(statement: DdlStatement): QueryEvent {
    return this.#toolEvents.get(statement) ?? this.#logged.event;
  }

  /** Whether none of it runs. */
  isFiltered(statement: DdlStatement, before?: TableDefinition): boolean {
    const question = [this.#options, statement, this.#eventOf(statement), before] as const;
    return isIgnored(judgeStatement(...question)) && filterClauses(...question).passing === null;
  }

  /** The same text for the same change of any shard. */
  #shown(statement: DdlStatement): string {
    const { shards, target, flavor } = this.#options;
    const routed = mapTables(withoutCounter(withoutMethod(statement)), (schema, table) => {
      const to = shards.targetOf({ schema, table });
      return { schema: to.schema, name: to.table };
    });
    return orElse("", () => printStatement(routed, { dialect: target.flavor })) || printStatement(routed, { dialect: flavor });
  }
}
