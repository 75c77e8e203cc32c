/**
 * The statements of a task with `shard-mode`. Each part of one is left out if its table is held or past it. Otherwise its group is asked,
 * and the part runs in the target, is only tracked, or starts a hold.
 *
 * Order of effects: earlier rows and their checkpoint are durable, the group is asked, the statement runs, the group is told, and last
 * the checkpoint passes the statement, together with the new structures and holds. After a crash the group gives the same answer.
 */

import { isCodedError } from "@skein/base";
import {
  type DdlStatement,
  formatPosition,
  mapTables,
  outlineStatement,
  type Position,
  printStatement,
  type QueryEvent,
  quoteIdentifier,
  type StatementOutline,
  statementRenames,
  statementTables,
  type TableDefinition,
  type TrackedChange,
  withDefaultSchema,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { excerpt } from "../sync/core/excerpt.ts";
import { checkAlterOfKeptRows, warnOfCascadeIntoKept, warnOfDroppedValues } from "../sync/ddl/checks/kept-rows.ts";
import { refuseOwnValues } from "../sync/ddl/checks/refused-alters.ts";
import { isConditional, refuseConditionalChange } from "../sync/ddl/checks/refused-drops.ts";
import { warnOfReplacedTables } from "../sync/ddl/checks/replaced-tables.ts";
import { withoutCounter } from "../sync/ddl/core/counter-option.ts";
import { sessionFacts } from "../sync/ddl/core/ddl-session.ts";
import { nameChangesOf } from "../sync/ddl/core/former-tables.ts";
import { filterClauses, isIgnored, judgeStatement } from "../sync/ddl/core/judge-statement.ts";
import { treatmentOf } from "../sync/ddl/core/statement-treatment.ts";
import { concernedNames } from "../sync/ddl/core/written-statement.ts";
import { type DdlHandlerOptions, type DdlOutcome, merge, nothingDone } from "../sync/ddl/ddl-options.ts";
import { type DdlSteps, statementKey } from "../sync/ddl/ddl-steps.ts";
import { passingParts } from "../sync/ddl/logged-ddl.ts";
import type { RebuiltDdl } from "../sync/ddl/rebuilt/rebuilt-ddl.ts";
import type { SchemaCharsets } from "../sync/ddl/schema-charsets.ts";
import { keepingCounter, raiseMergedCounter } from "../sync/ddl/table-counters.ts";
import type { TimeZones } from "../sync/ddl/time-zones.ts";
import { zonedPart } from "../sync/guards/lasting-doubts.ts";
import type { EventPlace } from "../sync/log/core/log-order.ts";
import { onlineStatement } from "../sync/online/online-store.ts";
import { onSwappedTable, withToolSession } from "../sync/online/tool-statements.ts";
import { isCreatedByTool } from "../sync/online/tool-steps.ts";
import { checkToolValues } from "../sync/online/tool-values.ts";
import { nullWhenClosed } from "../target/target-errors.ts";
import { columnsWithOtherDefault, warnOfTimes } from "./column-doubts.ts";
import { isUnseen, partKey } from "./core/ask.ts";
import { addedReferences } from "./core/cascades.ts";
import { type Change, describeChange, dropsDuplicates, type TargetFacts } from "./core/change.ts";
import { type Request, type Run, type StatementPlace, type TableRef, tableName } from "./core/group.ts";
import type { Cause, Standing } from "./core/holds.ts";
import { jointDoubts } from "./core/joint-doubts.ts";
import { asRedefinition, dropPart, type Part, partsOf, refOf, withoutMethod } from "./core/parts.ts";
import { structureOf } from "./core/structure.ts";
import type { SourceShards } from "./source-shards.ts";
import { warnOfUnseenTables } from "./unseen-tables.ts";

export interface ShardDdlOptions extends DdlHandlerOptions {
  readonly shards: SourceShards;
  readonly steps: DdlSteps;
  readonly rebuilt: RebuiltDdl;
  readonly zones: TimeZones;
  readonly charsets: SchemaCharsets;
}

/** A logged statement, with the ways of a task without shards to read and replicate it. */
export interface LoggedStatement {
  readonly event: QueryEvent;
  readonly place: EventPlace;
  readonly outline: StatementOutline | null;
  /** Its own text, or that of an instruction. */
  readonly parse: (sql?: string) => readonly DdlStatement[];
  readonly watchTools: () => Promise<DdlOutcome>;
  readonly replicate: () => Promise<DdlOutcome>;
  readonly signal: AbortSignal;
}

type TablePart = Extract<Part, { readonly table: TableRef }>;

/** One part on its way. */
interface Turn {
  readonly place: StatementPlace;
  readonly isSkipped: boolean;
  /** It is the whole statement, as it was logged. */
  readonly isWhole: boolean;
}

export class ShardDdl {
  readonly #options: ShardDdlOptions;
  readonly #logged: LoggedStatement;
  /** For the clauses that a tool's swap stands for: their own ALTER, which SQL patterns of filters are meant for, in the tool's session. */
  readonly #toolEvents = new Map<DdlStatement, QueryEvent>();
  #hasWatched = false;
  #hasHeld = false;

  constructor(options: ShardDdlOptions, logged: LoggedStatement) {
    this.#options = options;
    this.#logged = logged;
  }

  async run(): Promise<DdlOutcome> {
    const { shards, operators } = this.#options;
    const { place, replicate } = this.#logged;
    const told = operators.at(place.start);
    if (told.every(({ kind }) => kind === "skip") && !this.#concernsShards())
      return shards.holds.standing(null, place) === "due" ? await replicate() : nothingDone;
    const instead = told.find(({ kind }) => kind !== "inject");
    const injected = told.filter(({ kind }) => kind === "inject").flatMap(({ sqls }) => this.#parts(sqls.join(";\n")));
    const own = instead?.kind === "skip" ? orElse([], () => this.#parts()) : this.#parts(instead?.sqls.join(";\n"));
    const outcomes: DdlOutcome[] = [];
    for (const [at, part] of [...injected, ...own].entries()) {
      const isSkipped = instead?.kind === "skip" && at >= injected.length;
      outcomes.push(await this.#part(part, { place: this.#placeOf(at), isSkipped, isWhole: told.length === 0 && own.length === 1 }));
    }
    return merge([...outcomes, { ...nothingDone, statements: this.#hasHeld ? [shards.holdsStatement()] : [] }]);
  }

  /** For a table that turns out to be a tool's. */
  async drop(table: TableRef): Promise<DdlOutcome> {
    const outcome = await this.#remove(dropPart(table), { place: this.#placeOf(0), isSkipped: false, isWhole: false });
    return merge([outcome, { ...nothingDone, statements: [this.#options.shards.holdsStatement()] }]);
  }

  #concernsShards(): boolean {
    const { outline, event } = this.#logged;
    const { tables, online } = this.#options;
    if (outline === null || outline.what.endsWith("sequence") || !/^(?:follow|unknown)$/.test(treatmentOf(outline).kind)) return false;
    const names = concernedNames(outline, event.schema);
    if (names.length === 0) return outline.what === "drop database" || outline.orReplace;
    return names.some(({ schema, name }) => tables.isWanted(schema, name) || (online?.classify(name).kind ?? "real") !== "real");
  }

  #parts(sql?: string): Part[] {
    const { online } = this.#options;
    const { event, parse } = this.#logged;
    return parse(sql).flatMap((written) => {
      const statement = withDefaultSchema(written, event.schema);
      const renames = statementRenames(statement).map(({ from, to }) => ({ from: refOf(from), to: refOf(to) }));
      if (renames.some(({ from }) => online?.isToolTable(from.schema, from.table))) online?.checkSwap(renames, excerpt(event.sql));
      return partsOf(statement);
    });
  }

  #placeOf(part: number): StatementPlace {
    const { event, place } = this.#logged;
    const { file, offset } = place.start;
    const location = `position: ${formatPosition(place.start)}, gtid-set: ${event.end.gtidSet?.toString() ?? ""}`;
    return { statement: statementKey(event), part, position: `${file}:${offset}`, location };
  }

  async #part(part: Part, turn: Turn): Promise<DdlOutcome> {
    const { shards } = this.#options;
    if (part.kind === "dropSchema") return await this.#dropSchema(part.schema, part.statements, turn);
    if (part.kind === "other")
      return turn.isSkipped || shards.holds.standing(null, this.#logged.place) !== "due" ? nothingDone : await this.#plainly(part, turn);
    if (!(await this.#isDue(part, turn))) return nothingDone;
    const watched = this.#hasWatched ? nothingDone : await this.#logged.watchTools();
    this.#hasWatched = true;
    return merge([watched, (await this.#toolPart(part, turn)) ?? (await this.#tablePart(part, turn))]);
  }

  /** A table that is renamed from a held one, created like it, or gets joined to it by cascades is held as well. */
  async #isDue(part: TablePart, { place }: Turn): Promise<boolean> {
    const { shards } = this.#options;
    const having = (standing: Standing, keys: readonly string[]) =>
      keys.filter((key) => shards.holds.standing(key, this.#logged.place, place) === standing);
    const own = this.#holdKeys(part);
    if (having("applied", own).length === own.length) return false;
    const joined = part.statements.flatMap(addedReferences).length > 0 ? this.#withJoined(part) : [];
    const [held] = having("held", [...own, ...joined.map((table) => shards.holdKey(table))]);
    if (held === undefined) return true;
    const cause = shards.holds.causeOf(held) as Cause;
    const keys = having("due", [...(own.includes(held) ? own : []), ...this.#keysToHold(joined, cause)]);
    if (keys.length > 0) await this.#hold(keys, place, cause);
    return having("held", own).length === 0;
  }

  #holdKeys({ statements }: Part): string[] {
    const names = statements.flatMap((each) => [...statementTables(each), ...(each.kind === "createTableLike" ? [each.like] : [])]);
    return [...new Set(names.map((name) => this.#options.shards.holdKey(refOf(name))))];
  }

  #withJoined({ table, statements }: TablePart): TableRef[] {
    const { shards, tables } = this.#options;
    return [table, ...shards.joinedByCascades(table, statements.flatMap(addedReferences))].filter((each) =>
      tables.isWanted(each.schema, each.table),
    );
  }

  /** Tables joined by cascades wait together, unless one of them is a shard that has yet to reach the statement. */
  #keysToHold(joined: readonly TableRef[], cause: Cause): string[] {
    const { shards, definitions } = this.#options;
    const target = tableName(cause.target);
    if (joined.every((each) => tableName(shards.targetOf(each)) !== target || tableName(each) === tableName(cause.shard)))
      return joined.map((each) => shards.holdKey(each)).filter((key) => shards.holds.standing(key, this.#logged.place) === "due");
    definitions.warn(`${target} cascades`, () => dmErrors.shardCascades([target]));
    return [];
  }

  async #hold(keys: readonly string[], place: StatementPlace, cause: Cause): Promise<void> {
    const { shards, beforeExecute, applied } = this.#options;
    await beforeExecute();
    for (const key of keys) shards.holds.hold(key, applied(), place, cause);
    this.#hasHeld = true;
  }

  /** The target's schema stays, since other sources may write to it. */
  async #dropSchema(schema: string, statements: readonly DdlStatement[], turn: Turn): Promise<DdlOutcome> {
    const { shards, charsets, filter } = this.#options;
    if (!filter.schemaAllowed(schema)) return nothingDone;
    const isSkipped = turn.isSkipped || statements.some((statement) => this.#isFiltered(statement));
    const outcomes: DdlOutcome[] = [];
    if (!isSkipped && shards.holds.standing(null, this.#logged.place) === "due")
      await warnOfUnseenTables(this.#options, schema, this.#logged.place, this.#logged.signal);
    for (const table of shards.membersIn(schema)) {
      const part = dropPart(table);
      if (await this.#isDue(part, turn)) outcomes.push(await this.#tablePart(part, { ...turn, isSkipped, isWhole: false }));
    }
    await charsets.note(schema, null, this.#logged.signal);
    return merge(outcomes);
  }

  /** Null unless the part belongs to an online schema change. Its final swap counts as the ALTER of the real table. */
  async #toolPart(part: TablePart, turn: Turn): Promise<DdlOutcome | null> {
    const { online, shards, target } = this.#options;
    if (online === null) return null;
    const { schema, table } = part.table;
    const { kind, realTable } = online.classify(table);
    const isUnproven = part.kind === "create" && kind === "shadow" && !online.isToolTable(schema, table);
    if (isUnproven && (await this.#isShadow(part.table, { schema, table: realTable }))) online.begin(schema, table);
    const isSwap = part.kind === "rename" && online.isToolRename(schema, table, part.to.table);
    if (!isSwap && !online.isToolTable(schema, table)) return null;
    if (part.kind !== "rename" || kind !== "shadow" || online.classify(part.to.table).kind !== "real")
      return await this.#plainly(part, { ...turn, isWhole: false });
    const action = online.handle({ kind: "rename", schema, table, toSchema: part.to.schema, toTable: part.to.table, sql: "" });
    if (action.kind !== "execute") return nothingDone;
    const copying = await withToolSession(this.#options, action, this.#logged.event, this.#logged.signal);
    const statements = action.ddls.flatMap((sql) => {
      const saved = this.#logged.parse(sql).map((statement) => onSwappedTable(this.#options, action, statement));
      const clauses = saved.flatMap(partsOf).flatMap((each) => each.statements);
      for (const clause of clauses) this.#toolEvents.set(clause, { ...copying, sql });
      return clauses;
    });
    const swap = { table: { schema: part.to.schema, name: part.to.table }, shadow: { schema, name: table }, statements };
    if (!turn.isSkipped) await checkToolValues(this.#options, swap, this.#logged.event, this.#logged.signal);
    const outcome = await this.#tablePart({ kind: "alter", table: part.to, statements }, { ...turn, isWhole: false });
    if (shards.holds.standing(shards.holdKey(part.to), this.#logged.place) === "held") return outcome;
    online.forget(action.record);
    return merge([outcome, { ...nothingDone, statements: [onlineStatement(target, action.record, true)] }]);
  }

  /** Decided at its creation, since it would otherwise become a shard. A merged table cannot be swapped in any other way. */
  async #isShadow(shadow: TableRef, real: TableRef): Promise<boolean> {
    const { shards, definitions } = this.#options;
    const { event, signal } = this.#logged;
    if (shards.member(real) === undefined) return false;
    if (await isCreatedByTool(this.#options, { schema: shadow.schema, name: shadow.table }, event, signal)) return true;
    if (!(await shards.isMerged(real))) return false;
    const problem = `${tableName(shadow)} counts as a tool's table by its name alone, and its rows are not replicated`;
    definitions.warn(problem, () => dmErrors.toolValues([tableName(real), problem]));
    return true;
  }

  async #tablePart(part: TablePart, turn: Turn): Promise<DdlOutcome> {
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
        if (!turn.isSkipped && part.statements.some((each) => dropsDuplicates(each) && !this.#isFiltered(each)))
          await this.#refuseMixing("drop the duplicates of", part.table);
        return await this.#alter(part, turn);
      case "create":
        return await this.#create(part, turn);
      case "rename":
        if (isFollowed(part.to)) return await this.#rename(part, turn);
        if (!turn.isSkipped) this.#refuseSecondCopy(part.table, part.to);
        return await this.#remove(dropPart(part.table), turn);
      case "drop":
      case "truncate":
        return await this.#remove(part, turn);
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
    if (before === null) return await this.#plainly(part, turn);
    const changes: Change[] = [];
    const facts = await this.#targetFacts(part.table);
    let after = before;
    try {
      for (const statement of part.statements) {
        const was = after;
        after = this.#tracked(statement, part.table, turn) ?? was;
        const change = describeChange(this.#shown(statement), statement, structureOf(was), structureOf(after), facts);
        changes.push(!turn.isSkipped && this.#isFiltered(statement, was) ? { ...change, effect: { kind: "none" } } : change);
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
    if (turn.isWhole) return await this.#plainly(part, turn);
    const { rebuilt, flavor, tracker, tables } = this.#options;
    const { signal } = this.#logged;
    for (const statement of part.statements.filter((_, at) => steps[at] === "run")) {
      const outline = outlineStatement(printStatement(statement, { dialect: flavor }), { flavor });
      if (outline !== null && !this.#isFiltered(statement, before)) await refuseOwnValues(this.#options, outline, before, signal);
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
    const isSkipped = turn.isSkipped || this.#isFiltered(statement);
    const request: Request = { kind: "create", sql: `CREATE TABLE ${tableName(part.table)}`, structure: structureOf(table) };
    const outcome = await this.#ask(part, request, { ...turn, isSkipped }, { track: () => this.#keep({ kind: "tableCreated", table }) });
    if (!isSkipped && !this.#hasHeld) await raiseMergedCounter(this.#options, statement, signal);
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
    const isSkipped = turn.isSkipped || part.statements.some((statement) => this.#isFiltered(statement));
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
    if (renamed !== undefined && !this.#hasHeld) await shards.admit(renamed);
    return outcome;
  }

  async #remove(part: TablePart, turn: Turn): Promise<DdlOutcome> {
    const { tables, tracker, shards, definitions } = this.#options;
    const kind = part.kind === "truncate" ? "truncate" : "drop";
    const before = kind === "drop" ? tracker.table(part.table.schema, part.table.table) : undefined;
    const mayHaveRows = shards.member(part.table) !== undefined || shards.mayLackMembers(tables, part.table.schema, this.#logged.place);
    const isSkipped = turn.isSkipped || part.statements.some((statement) => this.#isFiltered(statement));
    const request: Request = { kind, sql: `${kind.toUpperCase()} TABLE ${tableName(part.table)}` };
    const kept: TableRef[] = [];
    const outcome = await this.#ask(
      part,
      request,
      { ...turn, isSkipped, isWhole: false },
      {
        track: () => {
          if (mayHaveRows) kept.push(part.table);
          const names = [tableName(part.table), tableName(shards.targetOf(part.table))] as const;
          if (mayHaveRows && !isSkipped) definitions.warn(`${names[0]} left`, () => dmErrors.shardLeft([...names]));
          return before === undefined ? nothingDone : this.#keep({ kind: "tableDropped", before });
        },
      },
    );
    for (const table of kept) {
      await shards.noteKeptRows(table);
      await warnOfCascadeIntoKept(this.#options, { schema: table.schema, name: table.table }, this.#logged.signal);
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
    const { event, place, signal } = this.#logged;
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
        const start = startOf(place.start);
        const cause = {
          target: shards.targetOf(part.table),
          shard: part.table,
          start,
          loggedMs: event.timestamp * 1000,
          instructions: shards.instructionsAt(start),
        };
        const joined = this.#keysToHold(this.#withJoined(part), cause);
        await this.#hold([...this.#holdKeys(part), shards.holdKey(part.table), ...joined], turn.place, cause);
        return nothingDone;
      }
      case "run": {
        await steps.begin(event, signal, partKey(turn.place, part.table));
        const outcome = await (ways.run?.(verdict, group.isMerged) ?? this.#plainly(part, turn));
        await shards.finish(part.table);
        return merge([outcome, { ...nothingDone, statements: [shards.holdsStatement()] }]);
      }
    }
  }

  /** As a task without shards would. */
  async #plainly({ statements }: Part, { isWhole }: Turn): Promise<DdlOutcome> {
    const { event, outline, replicate, signal } = this.#logged;
    const { rebuilt, steps } = this.#options;
    if (isWhole) return await replicate();
    for (const statement of steps.isRepeat ? [] : statements) {
      const changes = nameChangesOf(statement, event.schema);
      if (outline !== null && isConditional(outline) && !this.#isFiltered(statement))
        await refuseConditionalChange(this.#options, [...changes.dropped, ...changes.renames.map(({ from }) => from)], event, signal);
      await warnOfReplacedTables(this.#options, changes, event.end, signal);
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
  #isFiltered(statement: DdlStatement, before?: TableDefinition): boolean {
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

const startOf = ({ file, offset }: Position): Cause["start"] => ({ file, offset });

/** For text that cannot be parsed, tracked or translated. */
function orElse<T>(fallback: T, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (isCodedError(error)) return fallback;
    throw error;
  }
}
