/**
 * Replicates DDL, after all earlier changes are applied. Within a family a statement runs verbatim (`written-ddl.ts`). It is rewritten
 * (`rebuilt-ddl.ts`) only for another dialect, a filter, an online schema change or an operator's instruction.
 */

import { type DdlStatement, type Position, type QueryEvent, quoteTable, type StatementOutline } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { hasRows } from "../../live/servers.ts";
import { tableName } from "../../shard/core/group.ts";
import { ShardDdl } from "../../shard/shard-ddl.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { excerpt } from "../core/excerpt.ts";
import type { Operator } from "../core/operators.ts";
import { readTargetsBefore, warnOfLastingDoubts } from "../guards/lasting-doubts.ts";
import { noteAlteredTables } from "../guards/note-altered.ts";
import type { EventPlace } from "../log/core/log-order.ts";
import { ToolRuns } from "../online/tool-runs.ts";
import { isCreatedByTool, isSwappedNext } from "../online/tool-steps.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { refuseRowStatement, refuseWritingQuery, warnOfSkippedRows } from "../rows/row-statements.ts";
import { warnOfCopiedChanges } from "./checks/copied-changes.ts";
import { warnOfFilteredRows } from "./checks/filtered-rows.ts";
import { strictForKeptRows, warnOfCascadeIntoKept, warnOfNewCascades } from "./checks/kept-rows.ts";
import { warnOfOvertakenFilters } from "./checks/overtaken-filters.ts";
import { refuseWriteToSource } from "./checks/source-writes.ts";
import { warnOfSystemNames } from "./checks/system-names.ts";
import type { SessionDefaults } from "./core/ddl-session.ts";
import { parseAsServer } from "./core/logged-statement.ts";
import { treatmentOf } from "./core/statement-treatment.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import { type DdlHandlerOptions, type DdlOutcome, merge, nothingDone } from "./ddl-options.ts";
import { DdlSteps } from "./ddl-steps.ts";
import { followReplacedIndexes } from "./follow-indexes.ts";
import { FollowedDdl } from "./followed-ddl.ts";
import { correctGeneratedCreate } from "./generated-create.ts";
import { dropLaterKeys, restoreLaterKeys } from "./later-keys.ts";
import { LoggedDdl } from "./logged-ddl.ts";
import { noteOmissions } from "./note-omissions.ts";
import { OtherSpellings } from "./other-spellings.ts";
import { ReadBack } from "./read-back.ts";
import { InstructedDdl } from "./rebuilt/instructed-ddl.ts";
import { RebuiltDdl } from "./rebuilt/rebuilt-ddl.ts";
import { SchemaCharsets } from "./schema-charsets.ts";
import { readSessionDefaults } from "./server-defaults.ts";
import { refuseStrayInstructions } from "./stray-instructions.ts";
import { startCounter } from "./table-counters.ts";
import { TimeZones } from "./time-zones.ts";

export class DdlHandler {
  readonly #options: DdlHandlerOptions;
  readonly #steps: DdlSteps;
  readonly #zones: TimeZones;
  readonly #charsets: SchemaCharsets;
  readonly #rebuilt: RebuiltDdl;
  readonly #forOperator: InstructedDdl;
  readonly #readBack: ReadBack;
  readonly #spellings: OtherSpellings;
  readonly #followed: FollowedDdl;
  #isReady = false;
  #sessionDefaults: SessionDefaults | null = null;

  constructor(given: DdlHandlerOptions) {
    // Once per statement is enough, since nothing else is applied between its steps.
    const beforeExecute = async () => {
      if (!this.#isReady) await given.beforeExecute();
      this.#isReady = true;
    };
    const options = { ...given, beforeExecute };
    this.#options = options;
    this.#steps = new DdlSteps(options, (...refused) => dropLaterKeys(options, ...refused));
    this.#zones = new TimeZones(options);
    this.#charsets = new SchemaCharsets(options);
    this.#readBack = new ReadBack(options);
    this.#spellings = new OtherSpellings(options);
    const shared = {
      ...options,
      steps: this.#steps,
      zones: this.#zones,
      charsets: this.#charsets,
      defaults: (signal: AbortSignal) => this.#defaults(signal),
    };
    this.#rebuilt = new RebuiltDdl(shared);
    this.#forOperator = new InstructedDdl(shared);
    this.#followed = new FollowedDdl({ ...shared, readBack: this.#readBack, rebuilt: this.#rebuilt });
  }

  async handle(given: QueryEvent, place: EventPlace, signal: AbortSignal): Promise<DdlOutcome> {
    const { shards, definitions, temporary, places, operators, omissions } = this.#options;
    const zoned = await this.#zones.withBoundZone(given, signal);
    const corrected = await correctGeneratedCreate(this.#options, zoned, signal);
    // Shards compare their statements as they were written.
    const { event: timed, settled } =
      shards === null ? await this.#zones.withSameMoments(corrected, this.#options, signal) : { event: corrected, settled: null };
    const written = new LoggedDdl(this.#options, timed);
    const isFollowed = written.outline !== null && treatmentOf(written.outline).kind === "follow";
    if (isFollowed) await omissions.refresh(signal);
    const [altered] = written.outline?.what === "alter table" ? concernedNames(written.outline, written.event.schema) : [];
    const event =
      altered === undefined
        ? written.event
        : await strictForKeptRows(this.#options, altered, () => written.tryStatements(), written.event, signal);
    const logged = event === written.event ? written : new LoggedDdl(this.#options, event);
    this.#isReady = false;
    const { outline } = logged;
    if (outline !== null && temporary.changes(outline, event)) return nothingDone;
    if (altered !== undefined && (await this.#maintainsNothing(altered, logged, signal))) return nothingDone;
    // Also if a filter or an operator keeps the statement from the target.
    if (outline !== null && isFollowed) {
      definitions.mark(concernedNames(outline, event.schema));
      warnOfFilteredRows(this.#options, outline, event);
      warnOfSystemNames(this.#options, outline, event);
      await warnOfCopiedChanges(this.#options, this.#charsets, outline, event, signal);
      warnOfOvertakenFilters(this.#options, () => logged.tryStatements(), event);
    }
    if (outline?.what.endsWith("database") === true)
      definitions.markSchemas(outline.what === "drop database" || outline.orReplace ? (outline.names[0]?.schema ?? null) : null);
    const [created] = outline?.what.startsWith("create table") === true ? concernedNames(outline, event.schema) : [];
    // A run has ended amid the rows of CREATE TABLE … SELECT. Those that it applied are left out, so the table must not be replaced again.
    if (created !== undefined && !event.endsTransaction && places.hasBegun(keyOf(created.schema, created.name), place)) {
      operators.meet(place.start);
      return nothingDone;
    }
    if (outline?.what === "create table" && !outline.saysCharset) await this.#learnCharset(outline, event, signal);
    if (created !== undefined) await this.#spellings.check(created, signal);
    refuseStrayInstructions(this.#options, place.start, event);
    const isInstructed = operators.at(place.start).some(({ kind }) => kind !== "inject");
    if (outline !== null && isFollowed && !isInstructed) refuseWriteToSource(this.#options, outline, logged);
    await this.#steps.begin(event, signal);
    const mayAlter = outline?.what === "alter table" || (outline?.what === "rename table" && this.#options.online !== null);
    const targetsBefore = await readTargetsBefore(
      this.#options,
      this.#steps,
      mayAlter ? concernedNames(outline, event.schema) : [],
      signal,
    );
    const outcome = await (shards === null
      ? this.#instructed(logged, place.start, null, signal)
      : this.#sharded(shards, logged, place, signal));
    if (outline !== null && isFollowed) {
      for (const table of noteOmissions(this.#options, outline, logged, isInstructed))
        await warnOfCascadeIntoKept(this.#options, table, signal);
      // Not left to the next checkpoint, since a repair may begin as soon as the statement counts as applied.
      await omissions.save(signal);
      await this.#restoreKeys(outline, event, signal);
    }
    if (outline?.what === "create table" && outcome.executed > 0) await startCounter(this.#options, logged, signal);
    await noteAlteredTables(this.#options, logged, outcome, signal);
    if (outcome.executed > 0) warnOfNewCascades(this.#options, outcome.changes);
    if (outcome.executed > 0)
      await warnOfLastingDoubts({ ...this.#options, zones: this.#zones, settled, targetsBefore }, outcome.changes, logged, signal);
    // The source's defaults have changed even if the target's have not.
    else if (outline?.what.endsWith("database") === true) this.#charsets.follow(outline.names[0]?.schema ?? event.schema, null);
    if (outcome.executed === 0 || shards !== null) return outcome;
    return merge([outcome, { ...nothingDone, changes: await followReplacedIndexes(this.#options, outcome.changes, event, signal) }]);
  }

  /** Servers log ANALYZE PARTITION and its like for a missing table. Tracking that would take the structure of a later one. */
  async #maintainsNothing(table: PlaceName, logged: LoggedDdl, signal: AbortSignal): Promise<boolean> {
    const { tables } = this.#options;
    if (!tables.isWanted(table.schema, table.name) || tables.current(table.schema, table.name) !== null) return false;
    const [alter] = logged.tryStatements() ?? [];
    const maintains = alter?.kind === "alterTable" && alter.changes[0]?.kind === "maintainPartition";
    return maintains && !(await this.#readBack.isThere(table, signal));
  }

  async #restoreKeys(outline: StatementOutline, { schema: current, end }: QueryEvent, signal: AbortSignal): Promise<void> {
    const { tables, router } = this.#options;
    const parents = concernedNames(outline, current)
      .filter(({ schema, name }) => tables.isDuringCopy(end) && tables.wasCopiedBefore(schema, name, end))
      .map(({ schema, name }) => router.route(schema, name))
      .map(({ schema, table }) => ({ schema, name: table }));
    if (parents.length > 0) await restoreLaterKeys(this.#options, parents, end, signal);
  }

  async #learnCharset(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<void> {
    const { tables, definitions } = this.#options;
    const [table] = concernedNames(outline, event.schema);
    if (table === undefined || !tables.isWanted(table.schema, table.name) || tables.isCopied(table.schema, table.name, event.end)) return;
    // With IF NOT EXISTS, the source's table may be an older one.
    if ((await this.#followed.createsNothing(outline, [table], signal)) || (await this.#charsets.learn(table, outline.keywords, signal)))
      return;
    const name = quoteTable(table.schema, table.name);
    const reason = "the charset with which it was created is unknown, since the source has changed both the table's and the schema's";
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  }

  #sharded(shards: SourceShards, logged: LoggedDdl, place: EventPlace, signal: AbortSignal): Promise<DdlOutcome> {
    const { event, outline } = logged;
    const { operators, operatorFilter } = this.#options;
    const isReplaced = operators.at(place.start).some(({ kind }) => kind === "replace");
    const judged = isReplaced ? { rebuilt: this.#forOperator.rebuilt, eventFilter: operatorFilter } : { rebuilt: this.#rebuilt };
    const sharded: ShardDdl = new ShardDdl(
      { ...this.#options, ...judged, shards, steps: this.#steps, zones: this.#zones, charsets: this.#charsets },
      {
        event,
        place,
        outline,
        signal,
        parse: (sql) => (sql === undefined ? logged.statements() : parseAsServer(sql, this.#options)),
        watchTools: async () => (outline === null ? nothingDone : await this.#watchTools(outline, logged, sharded, signal)),
        replicate: () => this.#instructed(logged, place.start, sharded, signal),
      },
    );
    return isReplaced ? this.#steps.instructed("replace", event, signal, () => sharded.run()) : sharded.run();
  }

  /** The statement, or what an operator has put in its place. */
  async #instructed(logged: LoggedDdl, start: Position, sharded: ShardDdl | null, signal: AbortSignal): Promise<DdlOutcome> {
    const { operators, log } = this.#options;
    const { event } = logged;
    const told = operators.meet(start);
    const outcomes: DdlOutcome[] = [];
    const carryOut = (operator: Operator) => {
      const statements = parseAsServer(operator.sqls.join(";\n"), this.#options);
      return this.#steps.instructed(operator.kind, event, signal, () =>
        operator.kind === "inject"
          ? this.#forOperator.rebuilt.run(statements, event, signal)
          : this.#forOperator.replace(logged.tryStatements() ?? [], statements, event, signal),
      );
    };
    for (const operator of told) if (operator.kind === "inject") outcomes.push(await carryOut(operator));
    const instead = told.find(({ kind }) => kind !== "inject");
    if (instead?.kind === "skip") {
      log.info("statement is skipped on request", { position: start.offset, file: start.file });
      warnOfSkippedRows(this.#options, logged);
      outcomes.push(await this.#forOperator.skip(logged.tryStatements() ?? [], event, signal));
    } else if (instead !== undefined) outcomes.push(await carryOut(instead));
    else outcomes.push(await this.#statement(logged, sharded, signal));
    return merge(outcomes);
  }

  async #defaults(signal: AbortSignal): Promise<SessionDefaults> {
    this.#sessionDefaults ??= await readSessionDefaults(await this.#options.source(), this.#options.target, signal);
    return this.#sessionDefaults;
  }

  async #statement(logged: LoggedDdl, sharded: ShardDdl | null, signal: AbortSignal): Promise<DdlOutcome> {
    const { outline } = logged;
    if (outline === null) return nothingDone;
    return merge([await this.#watchTools(outline, logged, sharded, signal), await this.#treat(outline, logged, signal)]);
  }

  async #treat(outline: StatementOutline, logged: LoggedDdl, signal: AbortSignal): Promise<DdlOutcome> {
    const { log } = this.#options;
    const { event } = logged;
    const sql = excerpt(event.sql);
    const treatment = treatmentOf(outline);
    switch (treatment.kind) {
      case "ignore":
        if (outline.hasQuery) await refuseWritingQuery(this.#options, logged, outline, signal);
        log.debug("skipping a statement", { why: treatment.why, sql });
        return nothingDone;
      case "refuse":
        await refuseRowStatement(this.#options, logged, outline, signal);
        return nothingDone;
      case "unknown":
        return await this.#rebuilt.run(logged.statements(), event, signal);
      case "follow":
        return await this.#followed.run(outline, logged, signal);
      default:
        return treatment satisfies never;
    }
  }

  async #watchTools(outline: StatementOutline, logged: LoggedDdl, sharded: ShardDdl | null, signal: AbortSignal): Promise<DdlOutcome> {
    const { online, flavor, shadowRows, saveOnline, shards, eventFilter, router, tables, target } = this.#options;
    const { event } = logged;
    if (online === null) return nothingDone;
    const taken: DdlOutcome[] = [];
    const targetOf = (schema: string, name: string) => tableName(router.route(schema, name));
    const sharesTarget = ({ schema, name }: PlaceName) => targetOf(schema, name) === targetOf(schema, online.classify(name).realTable);
    const runs = new ToolRuns({
      online,
      flavor,
      shadowRows,
      isHeld: ({ ghostSchema: schema, ghostTable: table }) => shards?.holds.isHeld(shards.holdKey({ schema, table })) === true,
      save: saveOnline,
      hasFilters: ({ schema, name }) => eventFilter.hasRulesFor(schema, name),
      sharesTarget,
      isKnown: ({ schema, name }) => tables.current(schema, name) !== null || shards?.member({ schema, table: name }) !== undefined,
      isCreatedByTool: (table) => isCreatedByTool(this.#options, table, event, signal),
      isSwappedNext: (table) => isSwappedNext(this.#options, table, event, signal),
      isInTarget: (table) => this.#readBack.isThere(table, signal),
      takeAway: async (table) => {
        const drop: DdlStatement = { kind: "dropTables", tables: [table], ifExists: true };
        if (sharded !== null) return void taken.push(await sharded.drop({ schema: table.schema, table: table.name }));
        // The shadow has no rows yet, so any that its target has are another table's.
        const isOthers = sharesTarget(table) || (await hasRows(target, bytesOf(targetOf(table.schema, table.name)), signal));
        taken.push(isOthers ? this.#rebuilt.trackOnly(drop, event) : await this.#rebuilt.run([drop], event, signal));
      },
    });
    await runs.watch(outline, event, () => logged.statements());
    return merge(taken);
  }
}
