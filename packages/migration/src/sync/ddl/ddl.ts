/**
 * Replicates DDL, after all earlier changes are applied. Within a family a statement runs verbatim (`written-ddl.ts`). It is rewritten
 * (`rebuilt-ddl.ts`) only for another dialect, a filter, an online schema change or an operator's instruction.
 */

import { type DdlStatement, type Position, type QueryEvent, quoteTable, type StatementOutline, schemaOfName } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isSystemSchema } from "../../filter/core/table-filter.ts";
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
import { isSignedRetreat, ToolRuns } from "../online/tool-runs.ts";
import { isCreatedByTool, isDroppedForSwap, isSwappedNext } from "../online/tool-steps.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { refuseRowStatement, refuseWritingQuery, warnOfSkippedRows } from "../rows/row-statements.ts";
import { warnOfFilteredRows } from "./checks/filtered-rows.ts";
import { checkAlterOfKeptRows, strictForKeptRows, warnOfCascadeIntoKept, warnOfNewCascades } from "./checks/kept-rows.ts";
import { warnOfOvertakenFilters } from "./checks/overtaken-filters.ts";
import { refuseWriteToSource } from "./checks/own-source.ts";
import { meetsOwnValues } from "./checks/own-values.ts";
import { refuseOwnValues, refuseRewrite } from "./checks/refused-alters.ts";
import { isConditional, refuseChangeOfDropped, refuseConditionalChange, refuseDropOfTwin } from "./checks/refused-drops.ts";
import { refuseRemoteEngine } from "./checks/remote-engine.ts";
import { warnOfReplacedTables } from "./checks/replaced-tables.ts";
import {
  refuseOtherExtracts,
  refuseSharedAlter,
  refuseSharedRemoval,
  removalOf,
  warnOfLeftovers,
  warnOfPresentColumns,
} from "./checks/shared-tables.ts";
import { warnOfSystemNames } from "./checks/system-names.ts";
import { refuseViewInTheWay } from "./checks/target-views.ts";
import { refuseUnreadableName } from "./checks/unreadable-names.ts";
import type { SessionDefaults } from "./core/ddl-session.ts";
import { type DdlWay, ddlWay } from "./core/ddl-way.ts";
import { nameChangesOfOutline } from "./core/former-tables.ts";
import { isIgnored, judgeSequences } from "./core/judge-statement.ts";
import { isFailedReplacement, parseAsServer } from "./core/logged-statement.ts";
import { type Rename, renamesOf } from "./core/rename-evidence.ts";
import { renamesAndChanges } from "./core/renames-first.ts";
import { encodingDifference, modeDifference } from "./core/session-differences.ts";
import { treatmentOf } from "./core/statement-treatment.ts";
import { dependsOnVersion } from "./core/version-differences.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import { type DdlHandlerOptions, type DdlOutcome, merge, nothingDone } from "./ddl-options.ts";
import { DdlSteps } from "./ddl-steps.ts";
import { dropSchemaPartly } from "./dropped-schema.ts";
import { followReplacedIndexes } from "./follow-indexes.ts";
import { correctGeneratedCreate } from "./generated-create.ts";
import { dropLaterKeys, restoreLaterKeys } from "./later-keys.ts";
import { LoggedDdl } from "./logged-ddl.ts";
import { noteOmissions } from "./note-omissions.ts";
import { OtherSpellings } from "./other-spellings.ts";
import { hasOtherNames, ReadBack } from "./read-back.ts";
import { RebuiltDdl } from "./rebuilt/rebuilt-ddl.ts";
import { renamesParent } from "./rebuilt/renamed-keys.ts";
import { SchemaCharsets } from "./schema-charsets.ts";
import { commentVersion, readSessionDefaults } from "./server-defaults.ts";
import { isView } from "./source-views.ts";
import { refuseStrayInstructions } from "./stray-instructions.ts";
import { keepingMergedCounter, startCounter, startCounterIfNew } from "./table-counters.ts";
import { realRenames } from "./temporary-renames.ts";
import { TimeZones } from "./time-zones.ts";
import { runAsWritten, type WrittenDdlOptions } from "./written-ddl.ts";

export class DdlHandler {
  readonly #options: DdlHandlerOptions;
  readonly #steps: DdlSteps;
  readonly #zones: TimeZones;
  readonly #charsets: SchemaCharsets;
  readonly #rebuilt: RebuiltDdl;
  readonly #forOperator: RebuiltDdl;
  readonly #readBack: ReadBack;
  readonly #spellings: OtherSpellings;
  readonly #written: WrittenDdlOptions;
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
    this.#forOperator = new RebuiltDdl({ ...shared, eventFilter: options.operatorFilter });
    this.#written = { ...shared, readBack: this.#readBack, rebuilt: this.#rebuilt };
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
    await noteAlteredTables(this.#options, logged, outcome.changes, signal);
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
    if ((await this.#createsNothing(outline, [table], signal)) || (await this.#charsets.learn(table, event.sql, signal))) return;
    const name = quoteTable(table.schema, table.name);
    const reason = "the charset with which it was created is unknown, since the source has changed both the table's and the schema's";
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  }

  #sharded(shards: SourceShards, logged: LoggedDdl, place: EventPlace, signal: AbortSignal): Promise<DdlOutcome> {
    const { event, outline } = logged;
    const { operators, operatorFilter } = this.#options;
    const isReplaced = operators.at(place.start).some(({ kind }) => kind === "replace");
    const judged = isReplaced ? { rebuilt: this.#forOperator, eventFilter: operatorFilter } : { rebuilt: this.#rebuilt };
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
          ? this.#forOperator.run(statements, event, signal)
          : this.#forOperator.replace(logged.tryStatements() ?? [], statements, event, signal),
      );
    };
    for (const operator of told) if (operator.kind === "inject") outcomes.push(await carryOut(operator));
    const instead = told.find(({ kind }) => kind !== "inject");
    if (instead?.kind === "skip") {
      log.info("statement is skipped on request", { position: start.offset, file: start.file });
      warnOfSkippedRows(this.#options, logged);
      outcomes.push(await this.#rebuilt.skip(logged.tryStatements() ?? [], event, signal));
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
        return await this.#follow(outline, logged, signal);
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

  async #follow(outline: StatementOutline, logged: LoggedDdl, signal: AbortSignal): Promise<DdlOutcome> {
    const { tables, filter, omissions, log } = this.#options;
    const { event, sqlMode } = logged;
    const sql = excerpt(event.sql);
    refuseUnreadableName(outline, event, sql);
    const names = concernedNames(outline, event.schema);
    const database = names.length === 0 ? (outline.names[0]?.schema ?? event.schema) : null;
    if (database !== null && (isSystemSchema(database) || !filter.schemaAllowed(database))) return nothingDone;
    await refuseDropOfTwin(this.#options, logged, existing(outline, event.schema), signal);
    if (database !== null) {
      const isDropped = outline.what === "drop database" || outline.orReplace;
      const partly = isDropped && logged.isLetPass() ? await dropSchemaPartly(this.#options, this.#rebuilt, database, event, signal) : null;
      if (partly !== null) return partly;
    }
    const isDue = ({ schema, name }: PlaceName) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end);
    // Filters tell a narrower type or a unique key by the table as it was.
    if (!this.#options.eventFilter.isEmpty && /^(?:alter table|(?:create|drop) index)$/.test(outline.what) && names.every(isDue))
      await this.#trackExisting(outline, event, signal);
    const ofSequences = names.some(isDue) ? judgeSequences(this.#options, outline, event) : null;
    if (ofSequences !== null && isIgnored(ofSequences)) return nothingDone;
    if (outline.hasQuery && names.some(isDue) && logged.isLetPass()) throw dmErrors.statementInBinlog([sql]);
    if (await isDroppedForSwap(this.#options, outline, event, signal)) return nothingDone;
    const removal = removalOf(outline, event.sql);
    if (removal !== null) await refuseSharedRemoval(this.#options, removal, logged.unfiltered(names), event, signal);
    // A rename may be that of a view or a temporary table.
    if ((isConditional(outline) || outline.what === "rename table") && !this.#steps.isRepeat) {
      const met = logged.unfiltered(existing(outline, event.schema)).filter(isDue);
      if (isConditional(outline)) await refuseConditionalChange(this.#options, met, event, signal);
      const inSchema = database !== null && logged.isLetPass() ? omissions.dropped.filter(({ schema }) => schema === database) : [];
      if (!outline.orReplace || logged.isLetPass()) await refuseChangeOfDropped(this.#options, [...met, ...inSchema], event, signal);
    }
    if (isFailedReplacement(event, outline)) {
      log.info("the source dropped a table and failed to recreate it", { sql, errorCode: event.errorCode });
      return await this.#rebuilt.run(logged.statements(), event, signal);
    }
    let way = this.#way(outline, names, logged);
    if (way.kind === "asWritten" && (await this.#dropsByOtherName(outline, event, signal)))
      way = { kind: "rebuilt", why: "the target has other names for the table's constraints" };
    if (way.kind === "asWritten" && this.#mayWantTakenName(outline, names, event))
      way = { kind: "rebuilt", why: "a table that was copied later may have the name of its constraint" };
    if (way.kind === "asWritten" && (await this.#mayLoseChildren(logged, signal)))
      way = { kind: "rebuilt", why: "MySQL must rename a parent in a statement of its own" };
    if (way.kind === "asWritten" && (await this.#meetsOwnValues(outline, logged, signal)))
      way = { kind: "rebuilt", why: "a clause that the source has skipped names a column or partition of the target" };
    if (way.kind !== "nothing" && (await this.#createsNothing(outline, names, signal))) {
      await startCounterIfNew(this.#options, logged, signal);
      return nothingDone;
    }
    const real = way.kind === "nothing" ? null : await realRenames(this.#options, outline, event, signal);
    if (real !== null) {
      log.debug("skipping the rename of temporary tables", { sql });
      return await this.#rebuilt.run([{ kind: "renameTables", pairs: real }], event, signal);
    }
    const [table] = names;
    const runs = way.kind === "rebuilt" || way.kind === "asWritten";
    if (runs && logged.isLetPass()) await refuseOtherExtracts(this.#options, renamesOf(outline, event.schema), event);
    if (runs && logged.isLetPass() && !this.#steps.isRepeat)
      await warnOfReplacedTables(this.#options, nameChangesOfOutline(outline, event.schema), event.end, signal);
    if (runs && table !== undefined) await refuseViewInTheWay(this.#options, logged, table, signal);
    if (runs && table !== undefined) await refuseRemoteEngine(this.#options, logged, table, signal);
    if (runs && table !== undefined && !this.#steps.isRepeat) await warnOfLeftovers(this.#options, logged, table, signal);
    if (runs && outline.what === "alter table" && table !== undefined) {
      await refuseSharedAlter(this.#options, table, logged.tryStatements(), event, signal);
      await checkAlterOfKeptRows(this.#options, table, () => logged.tryStatements(), event, signal);
      if (!this.#steps.isRepeat) await warnOfPresentColumns(this.#options, table, logged.tryStatements() ?? [], event, signal);
    }
    const kept = runs && outline.what === "alter table" ? await keepingMergedCounter(this.#options, logged, signal) : null;
    if (kept !== null) way = { kind: "rebuilt", why: "it would lower the counter of a merged table" };
    switch (way.kind) {
      case "nothing":
        log.debug("skipping a statement", { why: way.why, sql });
        return nothingDone;
      case "refuse":
        throw dmErrors.ddlJob(
          [sql],
          new Error(
            `${way.why}; make the target table match the source and use \`binlog skip\`, or stop the task, empty the target's tables, and start it with --remove-meta`,
          ),
        );
      case "leave": {
        if (!logged.isLetPass()) return await this.#rebuilt.run(logged.statements(), event, signal);
        log.warn("dropping tables that were renamed out of the task", { sql });
        const drop: DdlStatement = { kind: "dropTables", tables: way.names, ifExists: true };
        return await this.#rebuilt.run([drop], event, signal);
      }
      case "rebuilt":
        log.debug("rewriting a statement", { why: way.why, sql });
        // The target gets no sequence, but loses the table that it replaces.
        if (outline.what === "create sequence" && outline.orReplace)
          return await this.#rebuilt.run([{ kind: "dropTables", tables: names, ifExists: true }], event, signal);
        if (logged.isLetPass()) {
          const dialect = { flavor: this.#options.flavor, sqlMode };
          refuseRewrite(sql, modeDifference(event.sql, dialect) ?? encodingDifference(event, dialect));
          await refuseOwnValues(this.#options, outline, names[0], signal);
        }
        return await this.#rebuilt.run(kept === null ? logged.statements() : [kept], event, signal);
      case "asWritten":
        if (outline.what === "rename table" && !(await this.#areThere(outline, event, signal)))
          return await this.#rebuilt.run(logged.statements(), event, signal);
        // Track only the tables that exist before the statement.
        if (!/^create (?:table|sequence)/.test(outline.what)) await this.#trackExisting(outline, event, signal);
        return await runAsWritten(this.#written, outline, names, logged, signal);
      default:
        return way satisfies never;
    }
  }

  async #trackExisting(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<void> {
    for (const place of existing(outline, event.schema))
      await this.#readBack.track(place, nameAfter(place, renamesOf(outline, event.schema)), signal);
  }

  /** MySQL logs CREATE TABLE IF NOT EXISTS even if a table or view has the name: its columns then say nothing about the rows that follow. */
  async #createsNothing({ what, ifExists }: StatementOutline, [table]: readonly PlaceName[], signal: AbortSignal): Promise<boolean> {
    if (this.#options.flavor !== "mysql" || !what.startsWith("create table") || !ifExists || table === undefined) return false;
    return !this.#steps.isRepeat && ((await this.#readBack.isThere(table, signal)) || (await isView(this.#options, table, signal)));
  }

  async #dropsByOtherName(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<boolean> {
    const [table] = existing(outline, event.schema);
    if (outline.what !== "alter table" || table === undefined || !/\bDROP\s+(?:FOREIGN|CHECK|CONSTRAINT)\b/i.test(event.sql)) return false;
    await this.#readBack.track(table, nameAfter(table, renamesOf(outline, event.schema)), signal);
    return hasOtherNames(await this.#readBack.before([table], signal));
  }

  #mayWantTakenName({ what }: StatementOutline, [table]: readonly PlaceName[], { sql, end }: QueryEvent): boolean {
    if (what !== "alter table" || table === undefined || !/\b(?:CONSTRAINT|FOREIGN)\b/i.test(sql)) return false;
    return this.#options.tables.constraintsCopiedAfter(table.schema, end).some((name) => sql.toLowerCase().includes(name));
  }

  async #meetsOwnValues(outline: StatementOutline, logged: LoggedDdl, signal: AbortSignal): Promise<boolean> {
    const { event } = logged;
    const [table] = existing(outline, event.schema);
    const [alter] = outline.what === "alter table" && /\bEXISTS\b/i.test(event.sql) ? (logged.tryStatements() ?? []) : [];
    return table !== undefined && alter?.kind === "alterTable" && (await meetsOwnValues(this.#options, table, alter, signal));
  }

  async #mayLoseChildren(logged: LoggedDdl, signal: AbortSignal): Promise<boolean> {
    const [alter] = this.#options.flavor === "mysql" && logged.outline?.what === "alter table" ? (logged.tryStatements() ?? []) : [];
    return (
      alter?.kind === "alterTable" && renamesAndChanges(alter) && (await renamesParent(this.#options, alter, logged.event.schema, signal))
    );
  }

  async #areThere(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<boolean> {
    for (const place of existing(outline, event.schema)) if (!(await this.#readBack.isThere(place, signal))) return false;
    return true;
  }

  #way(outline: StatementOutline, names: readonly PlaceName[], logged: LoggedDdl): DdlWay {
    const { tables, online, flavor, target, sourceVersion, router } = this.#options;
    const { event, sqlMode } = logged;
    if (online !== null && isSignedRetreat(online, outline, event)) return { kind: "rebuilt", why: "it begins the swap of gh-ost" };
    const differsByVersion = dependsOnVersion(event, { flavor, sqlMode }, sourceVersion, commentVersion(target.serverVersion));
    return ddlWay(outline, {
      names,
      defaultSchema: event.schema,
      isSameDialect: !target.isTiDB && target.flavor === flavor && !differsByVersion,
      isWanted: ({ schema, name }) => tables.isWanted(schema, name),
      isToolTable: ({ schema, name }) => online?.isToolTable(schema, name) ?? false,
      isCopied: ({ schema, name }) => tables.isCopied(schema, name, event.end),
      mayBeCopied: ({ schema, name }) => tables.mayBeCopied(schema, name, event.end),
      hasExtracted: ({ schema, name }) => router.route(schema, name).extracted.length > 0,
      hasFilter: !logged.isLetPass(),
    });
  }
}

/** The tables that exist before the statement. In a chain of renames, some are only created by earlier renames. */
function existing(outline: StatementOutline, defaultSchema: string): readonly PlaceName[] {
  const made = new Set<string>();
  return outline.names.flatMap((each) => {
    const place = { schema: schemaOfName(each, outline, defaultSchema), name: each.name };
    const key = keyOf(place.schema, place.name);
    if (each.role === "newName") made.add(key);
    return each.name === "" || made.has(key) || (each.role !== "subject" && each.role !== "exchanged") ? [] : [place];
  });
}

/** Null if it keeps its name. */
function nameAfter(place: PlaceName, renames: readonly Rename[]): PlaceName | null {
  let now: PlaceName | null = null;
  for (const { from, to } of renames) {
    const { schema, name } = now ?? place;
    if (from.schema === schema && from.name === name) now = to;
  }
  return now;
}
