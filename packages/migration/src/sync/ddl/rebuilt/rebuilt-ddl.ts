/**
 * DDL that the target cannot take as it was written: parsed, split into single changes, filtered, tracked, renamed by the routes,
 * and printed in the target's dialect.
 *
 *   split → online tools → block-allow-list (not tracked) → event filter (tracked) → tracker → route → target
 */

import { isCodedError } from "@skein/base";
import {
  type AlterTable,
  type DdlDialect,
  type DdlStatement,
  dialectOf,
  mapTables,
  type QueryEvent,
  quoteTable,
  splitStatement,
  statementRenames,
  statementSchema,
  statementTables,
  type TableDefinition,
  type TableName,
  type TrackedChange,
  withDefaultSchema,
  withRenameApart,
} from "@skein/mysql";
import { collationRisks, newCollations } from "../../../check/core/collation-risks.ts";
import { readingZone } from "../../../copy/source/source.ts";
import { dmErrors } from "../../../errors.ts";
import { isSystemSchema } from "../../../filter/core/table-filter.ts";
import { excerpt } from "../../core/excerpt.ts";
import { warnOfMisreadDefaults } from "../../guards/lasting-doubts.ts";
import { withKnownKeyNames } from "../../online/core/tool-key-names.ts";
import { onlineStatement } from "../../online/online-store.ts";
import { checkSwap, checkTool, dropCopiedToolTable, onSwappedTable, toolAction, withToolSession } from "../../online/tool-statements.ts";
import { warnOfKeptKeys, warnOfKeptPartitions, warnOfReusedNames } from "../checks/ignored-statements.ts";
import { warnOfOvertakenFilters } from "../checks/overtaken-filters.ts";
import { meetsOwnValues } from "../checks/own-values.ts";
import { refuseDifferentValues, refuseKeyPartitions, refuseShiftedTimes } from "../checks/refused-alters.ts";
import { refuseLossByRename } from "../checks/refused-drops.ts";
import { refuseRemotePattern } from "../checks/remote-engine.ts";
import { checkNumbers, numbersRows } from "../checks/row-numbers.ts";
import { checkSkipped } from "../checks/skipped-ddl.ts";
import { withNullDocuments, withOptionalIndexes } from "../core/alter-for-mariadb.ts";
import { withoutSkippedChanges } from "../core/conditional-changes.ts";
import { type SessionDefaults, sessionFacts } from "../core/ddl-session.ts";
import { withFinalColumns } from "../core/final-columns.ts";
import { nameChangesOf } from "../core/former-tables.ts";
import { parentsWithoutColumns } from "../core/implied-parents.ts";
import { filterClauses, isIgnored, judgeStatement } from "../core/judge-statement.ts";
import { keywordsOf, parseAsServer } from "../core/logged-statement.ts";
import { keepsTarget } from "../core/rename-evidence.ts";
import { renamesAndChanges, withRenamesFirst } from "../core/renames-first.ts";
import type { PlaceName } from "../core/written-statement.ts";
import { type DdlHandlerOptions, type DdlOutcome, merge, nothingDone } from "../ddl-options.ts";
import type { DdlSteps } from "../ddl-steps.ts";
import { isLetPass } from "../logged-ddl.ts";
import type { SchemaCharsets } from "../schema-charsets.ts";
import { keepingCounter } from "../table-counters.ts";
import type { TimeZones } from "../time-zones.ts";
import { sessionEngine } from "../unlogged-options.ts";
import { adaptRebuilt } from "./adapt-rebuilt.ts";
import { executeRebuilt } from "./execute-rebuilt.ts";
import { printRebuilt, setsCharset } from "./print-rebuilt.ts";
import { renamesParent } from "./renamed-keys.ts";
import { suspendChecks } from "./suspended-checks.ts";

export interface RebuiltDdlOptions extends DdlHandlerOptions {
  readonly steps: DdlSteps;
  readonly zones: TimeZones;
  readonly charsets: SchemaCharsets;
  readonly defaults: (signal: AbortSignal) => Promise<SessionDefaults>;
}

const effectiveAlter = (alter: AlterTable, before: TableDefinition) => withFinalColumns(withoutSkippedChanges(alter, before), before);

export class RebuiltDdl {
  readonly #options: RebuiltDdlOptions;
  readonly #dialect: DdlDialect;

  constructor(options: RebuiltDdlOptions) {
    this.#options = options;
    this.#dialect = dialectOf(options.target);
  }

  async run(statements: readonly DdlStatement[], event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    const outcomes: DdlOutcome[] = [];
    for (const statement of statements) {
      if (statement.kind === "other") continue;
      this.#options.steps.noteStatement(statement);
      const whole = withDefaultSchema(statement, event.schema);
      checkSwap(this.#options, whole, event);
      for (const single of await this.#split(whole, event, signal)) outcomes.push(await this.#single(single, event, signal));
    }
    return merge(outcomes);
  }

  /** The clauses of an ALTER can depend on each other, so it stays whole unless TiDB or a filter needs its parts. */
  async #split(written: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<readonly DdlStatement[]> {
    const needsParts = this.#dialect === "tidb" && this.#options.target.isSkein !== true;
    const statement = needsParts ? await this.#settled(written, event, signal) : written;
    const parts = splitStatement(statement);
    if (parts.length > 1) for (const part of parts) this.#refuseByFilter(part, event);
    if (statement.kind !== "alterTable" || needsParts) return parts;
    const isWhole = this.#options.eventFilter.isEmpty || [statement, ...parts].every((one) => isLetPass(this.#options, one, event));
    const singles = isWhole ? withRenameApart(statement) : parts;
    if (this.#options.flavor === "mysql" && this.#dialect === "mariadb") return singles.flatMap(withNullDocuments);
    if (this.#dialect !== "mysql") return singles;
    const safe: DdlStatement[] = [];
    for (const single of singles) safe.push(...(await this.#withParentRenamedFirst(single, event, signal)));
    return safe;
  }

  async #withParentRenamedFirst(statement: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<readonly DdlStatement[]> {
    if (statement.kind !== "alterTable" || !renamesAndChanges(statement)) return [statement];
    if (!(await renamesParent(this.#options, statement, event.schema, signal))) return [statement];
    const settled = await this.#settled(statement, event, signal);
    return settled.kind === "alterTable" ? withRenamesFirst(settled) : [settled];
  }

  /** MariaDB judges all clauses by the table as it was, which their parts would no longer see. */
  async #settled(statement: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<DdlStatement> {
    const { flavor, tables, online } = this.#options;
    if (flavor !== "mariadb" || statement.kind !== "alterTable") return statement;
    const { schema = event.schema, name } = statement.table;
    const isFollowed =
      tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end) && online?.isToolTable(schema, name) !== true;
    const before = isFollowed && statementRenames(statement).length === 0 ? await tables.track(schema, name, signal) : null;
    return before === null ? statement : effectiveAlter(statement, before);
  }

  /** A filter that stops the task must do so before any part has run, since the operator decides about the whole statement. */
  #refuseByFilter(part: DdlStatement, event: QueryEvent): void {
    const { tables, online } = this.#options;
    const names = statementTables(part).map(({ schema = event.schema, name }) => ({ schema, name }));
    const isWanted = ({ schema, name }: PlaceName) => tables.isWanted(schema, name);
    const [first] = names;
    if (first === undefined || !isWanted(first) || tables.isCopied(first.schema, first.name, event.end)) return;
    if (names.some(({ schema, name }) => online?.isToolTable(schema, name) === true)) return;
    if (statementRenames(part).some(({ to }) => online?.isToolRename(first.schema, first.name, to.name) === true)) return;
    if (isIgnored(judgeStatement(this.#options, part, event)) || names.every(isWanted)) return;
    isIgnored(judgeStatement(this.#options, { kind: "dropTables", tables: [first], ifExists: true }, event));
  }

  async #single(statement: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    await dropCopiedToolTable(this.#options, statement, event, signal);
    const online = toolAction(this.#options, statement);
    switch (online.kind) {
      case "nothing":
        return nothingDone;
      case "save":
      case "forget":
        await this.#options.saveOnline(online.record, online.kind === "forget");
        return nothingDone;
      case "execute": {
        await checkTool(this.#options, online.record, { schema: online.realSchema, name: online.realTable }, event, signal);
        const copying = await withToolSession(this.#options, online, event, signal);
        const outcomes: DdlOutcome[] = [];
        for (const ddl of online.ddls) {
          for (const saved of parseAsServer(ddl, this.#options)) {
            const real = onSwappedTable(this.#options, online, saved);
            // SQL patterns of filters are meant for the ALTER, not for the RENAME that stands for it.
            const alter = { ...copying, sql: ddl };
            warnOfOvertakenFilters(this.#options, () => [real], alter);
            for (const single of await this.#split(await keepingCounter(this.#options, real, signal), alter, signal))
              outcomes.push(await this.#real(single, alter, signal));
          }
        }
        // Deleted together with the checkpoint, since an earlier restart still needs the record.
        this.#options.online?.forget(online.record);
        return merge([...outcomes, { ...nothingDone, statements: [onlineStatement(this.#options.target, online.record, true)] }]);
      }
      case "passThrough":
        return await this.#real(statement, event, signal);
    }
  }

  /** `whole`: what the source ran, if a filter has taken clauses out of `statement`. */
  async #real(statement: DdlStatement, event: QueryEvent, signal: AbortSignal, whole?: DdlStatement): Promise<DdlOutcome> {
    const { tables, tracker, filter, router, log, target, flavor } = this.#options;
    const names = statementTables(statement).map(({ schema, name }) => ({ schema: schema ?? event.schema, name }));
    const database = statementSchema(statement);
    if (database !== undefined && (isSystemSchema(database) || !filter.schemaAllowed(database))) return nothingDone;
    const [rename] = statementRenames(statement);
    if (names.some(({ schema, name }) => !tables.isWanted(schema, name))) {
      if (rename === undefined || !tables.isWanted(rename.from.schema ?? event.schema, rename.from.name)) return nothingDone;
      // It is renamed out of the task, so the target drops it.
      return await this.#dropRenamed(statement, rename.from, event, signal);
    }

    // The copy already includes this statement's effect.
    if (names.length > 0 && names.every(({ schema, name }) => tables.isCopied(schema, name, event.end))) return nothingDone;

    if (rename !== undefined) {
      const isCopied = ({ schema, name }: { readonly schema?: string; readonly name: string }) =>
        tables.isCopied(schema ?? event.schema, name, event.end);
      if (isCopied(rename.to) && !isCopied(rename.from)) {
        // The table was already copied under its new name, so just drop the old one.
        return await this.#dropRenamed(statement, rename.from, event, signal);
      }
      if (isCopied(rename.from) && !isCopied(rename.to)) {
        throw dmErrors.ddlJob(
          [excerpt(event.sql)],
          new Error(
            `${rename.from.name} replaced ${rename.to.name} after the copy of ${rename.to.name} had begun, so the target may lack its rows; stop the task, empty the target's tables, and start it with --remove-meta`,
          ),
        );
      }
    }

    const routed = mapTables(statement, (schema, table) => {
      if (table === "") return { schema: router.routeSchema(schema), name: "" };
      const route = router.route(schema, table);
      return { schema: route.schema, name: route.table };
    });
    if (rename !== undefined && !(await this.#isThere(rename.from.schema ?? event.schema, rename.from.name, signal))) {
      // MariaDB logs the renames of temporary tables and of views like those of tables.
      log.warn("the renamed table exists in neither the source nor the target", { sql: excerpt(event.sql) });
      if (await this.#isInTarget(rename.to.schema ?? event.schema, rename.to.name, signal))
        await checkSkipped(this.#options, [routed], names, event, signal);
      return nothingDone;
    }

    using pattern =
      statement.kind === "createTableLike" ? await tables.borrow(statement.like.schema ?? event.schema, statement.like.name, signal) : null;
    let before: TableDefinition | undefined;
    if (statement.kind === "createTableLike") {
      // The new table does not exist at this position, even if either server has it by now.
      await tables.track(statement.like.schema ?? event.schema, statement.like.name, signal);
    } else if (statement.kind !== "createTable" && statement.kind !== "dropTables") {
      const renamed = rename === undefined ? null : { schema: rename.to.schema ?? event.schema, name: rename.to.name };
      for (const { schema, name } of names) before ??= (await tables.track(schema, name, signal, renamed)) ?? undefined;
    }
    if (statement.kind === "alterTable" && before !== undefined) {
      const known = withKnownKeyNames(statement, before);
      if (known !== statement) return await this.#real(known, event, signal);
    }
    if (statement.kind === "alterTable" && before !== undefined && (this.#dialect !== "mariadb" || flavor === "mysql")) {
      const effective = (this.#dialect === "mariadb" ? withOptionalIndexes : effectiveAlter)(statement, before);
      if (effective !== statement) return await this.#real(effective, event, signal, whole);
    }
    if (statement.kind === "alterTable" && before !== undefined && (await meetsOwnValues(this.#options, before, statement, signal)))
      return await this.#real(withoutSkippedChanges(statement, before), event, signal, whole);
    const [first] = names;
    const place = first ?? { schema: database ?? event.schema, name: "" };
    const isFiltered = isIgnored(judgeStatement(this.#options, statement, event, before));
    // The tracker follows a rename within a route, and the target needs none.
    const isRenamedInPlace =
      rename !== undefined && nameChangesOf(statement, event.schema).renames.every((each) => keepsTarget(this.#options, each));
    const { passing, withheld } = isFiltered ? filterClauses(this.#options, statement, event, before) : { passing: null, withheld: null };
    if (withheld !== null && !isRenamedInPlace) await warnOfReusedNames(this.#options, withheld, event, signal);
    if (withheld !== null) await warnOfKeptPartitions(this.#options, withheld, event, signal);
    if (passing !== null) return await this.#real(passing, event, signal, statement);
    if (isFiltered) await warnOfKeptKeys(this.#options, statement, event, signal);
    if (isFiltered || isRenamedInPlace) return this.trackOnly(statement, event);

    await this.#options.beforeExecute();
    if (statement.kind === "dropTables") await refuseLossByRename(this.#options, place, event, signal);
    await this.#createSchemas(statement, event, signal);
    if (statement.kind === "createTableLike" && pattern === null) warnOfStalePattern(this.#options, place, statement.like, event);
    if (statement.kind === "createTableLike" && pattern !== null)
      await refuseRemotePattern(target, tracker.table(statement.like.schema ?? event.schema, statement.like.name), place, signal);
    const lacksPattern =
      pattern !== null &&
      statement.kind === "createTableLike" &&
      !(await this.#isInTarget(statement.like.schema ?? event.schema, statement.like.name, signal));
    const hasOtherCharset = statement.kind === "createTable" && (await this.#learnCharset(statement.table, routed, event, signal));
    const isSpelledOut = lacksPattern || hasOtherCharset || this.#needsOtherExtracted(statement, event);
    // CHARACTER SET DEFAULT means the schema's.
    if (statement.kind === "alterTable" && / (?:CHARSET|SET) (?:= )?DEFAULT\b/.test(keywordsOf(event, this.#options)))
      await this.#learnCharset(statement.table, routed, event, signal);
    if (statement.kind === "alterTable") {
      await refuseDifferentValues(this.#options, statement, place, before, event, signal);
      if (this.#dialect !== flavor) refuseKeyPartitions(statement, before, event);
      await warnOfMisreadDefaults(this.#options, statement, place, event, signal);
    }
    for (const { schema = place.schema, name } of parentsWithoutColumns(statement))
      if (tables.isWanted(schema, name) && (schema !== place.schema || name !== place.name)) await tables.track(schema, name, signal);
    await refuseShiftedTimes(this.#options, statement, before, event, signal);
    const changes = this.#track(whole ?? (await this.#withEngine(statement, place, event, signal)), event);
    const options = { ...this.#options, dialect: this.#dialect };
    const adapted = await adaptRebuilt(options, routed, before, tables.constraintsCopiedAfter(place.schema, event.end), signal);
    // The pattern's text was made in other sessions.
    const own = isSpelledOut && statement.kind === "createTableLike" ? { ...event, connectionCollation: null } : event;
    const session = lacksPattern ? { ...own, timeZone: readingZone } : own;
    const run = async (step: DdlStatement) =>
      await executeRebuilt(options, step, await printRebuilt(options, statement, step, event, isSpelledOut, signal), session, signal);
    const suspended = await suspendChecks(options, adapted, signal);
    const skipped = await run(suspended?.alter ?? adapted);
    if (suspended !== null) await run(await suspended.enforcing());
    if (statement.kind !== "alterDatabase" || setsCharset(statement)) this.#warnOfCollations(changes);
    if (database !== undefined) this.#options.charsets.follow(database, setsCharset(statement) ? (tracker.schema(database) ?? null) : null);
    tables.forget(
      database === undefined
        ? names.map(({ schema, name }) => router.route(schema, name)).map(({ schema, table }) => ({ schema, name: table }))
        : undefined,
    );
    if (skipped.length > 0) await checkSkipped(this.#options, skipped, names, event, signal);
    await this.#checkNumbers(statement, before, names[0], signal);
    log.info("DDL is applied", { sql: excerpt(event.sql), target: target.flavor });
    return { ...nothingDone, changes, executed: 1 };
  }

  /** Whether the new table needs other extracted columns than it would get. A pattern has its own in the target. */
  #needsOtherExtracted(statement: DdlStatement, event: QueryEvent): boolean {
    const extractedOf = ({ schema = event.schema, name }: TableName) =>
      this.#options.router
        .route(schema, name)
        .extracted.map(({ column }) => column)
        .join();
    if (statement.kind === "createTableLike") return extractedOf(statement.table) !== extractedOf(statement.like);
    return statement.kind === "createTable" && extractedOf(statement.table) !== "";
  }

  #warnOfCollations(changes: readonly TrackedChange[]): void {
    const { tracker, target, definitions, eventFilter } = this.#options;
    const named = (schema: string) =>
      ["create database", "alter database"].every((eventType) => eventFilter.decide({ schema, table: "", eventType }) === "do")
        ? tracker.schema(schema)?.collation
        : undefined;
    const collations = changes.flatMap((change) => newCollations(change, named));
    for (const risk of collationRisks(collations, [this.#options.flavor], this.#dialect, target.collations))
      definitions.warn(risk.detail, () => risk);
  }

  /** The filters must pass both the rename and the drop that stands for it. */
  async #dropRenamed(rename: DdlStatement, table: TableName, event: QueryEvent, signal: AbortSignal): Promise<DdlOutcome> {
    const drop: DdlStatement = { kind: "dropTables", tables: [table], ifExists: true };
    return isIgnored(judgeStatement(this.#options, rename, event)) ? this.trackOnly(drop, event) : await this.#real(drop, event, signal);
  }

  async #createSchemas(statement: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<void> {
    const { router, charsets } = this.#options;
    if (statement.kind === "alterDatabase") {
      const schema = statement.name ?? event.schema;
      await charsets.createRouted(schema, router.routeSchema(schema), signal);
    }
    for (const { schema = event.schema, name } of statement.kind === "dropTables" ? [] : statementTables(statement))
      await charsets.createRouted(schema, router.route(schema, name).schema, signal);
  }

  /** For a statement that must not reach the target. */
  trackOnly(statement: DdlStatement, event: QueryEvent): DdlOutcome {
    const { tracker, tables, collationNames, log } = this.#options;
    // A saved structure is forgotten only if the tracker loses the table.
    for (const { schema = event.schema, name } of statement.kind === "dropTables" ? statement.tables : []) {
      const known = tables.isTracked(schema, name) ? tables.current(schema, name) : null;
      if (known !== null) tracker.setTable(known);
    }
    tables.forget([]);
    try {
      return { ...nothingDone, changes: tracker.apply(statement, sessionFacts(event, collationNames)) };
    } catch (error) {
      if (!isCodedError(error)) throw error;
      log.warn("a statement that is left out could not be tracked", { sql: excerpt(event.sql), error });
      if (statement.kind !== "alterTable") return nothingDone;
      // The source has run it, so the structure no longer describes its rows.
      const { schema = event.schema, name } = statement.table;
      tracker.removeTable(schema, name);
      return { ...nothingDone, outdated: [{ schema, table: name }] };
    }
  }

  /** The engine decides whether the table's foreign keys take effect. */
  async #withEngine(statement: DdlStatement, place: PlaceName, event: QueryEvent, signal: AbortSignal): Promise<DdlStatement> {
    if (statement.kind !== "createTable" || statement.options.some(({ name }) => name === "ENGINE")) return statement;
    const engine = await sessionEngine(this.#options, place, keywordsOf(event, this.#options), signal);
    return engine === null ? statement : { ...statement, options: [...statement.options, { name: "ENGINE", value: engine }] };
  }

  /** Gives the tracker the schema's default charset. Returns true if the target's schema has a different one. */
  async #learnCharset(table: TableName, routed: DdlStatement, event: QueryEvent, signal: AbortSignal): Promise<boolean> {
    const { tracker, charsets } = this.#options;
    const name = table.schema ?? event.schema;
    const charset = await charsets.source(name, signal);
    if (charset === null) return false;
    tracker.setSchema({ name, ...charset });
    const to = (routed.kind === "createTable" ? routed.table.schema : undefined) ?? name;
    return (await charsets.difference(name, to, signal)) !== null;
  }

  async #checkNumbers(
    statement: DdlStatement,
    before: TableDefinition | undefined,
    place: PlaceName | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { router, tables, flavor } = this.#options;
    if (statement.kind !== "alterTable" || place === undefined) return;
    const hadCounter = before?.columns.some(({ autoIncrement }) => autoIncrement) === true;
    const saysAutoIncrement = statement.changes.some(
      (change) =>
        (change.kind === "addColumn" || (hadCounter && (change.kind === "modifyColumn" || change.kind === "changeColumn"))) &&
        change.column.autoIncrement === true,
    );
    const otherFamily = this.#dialect === flavor ? null : this.#dialect;
    const numbering = numbersRows({ what: "alter table", saysAutoIncrement }, statement, before, otherFamily);
    if (numbering === null) return;
    const to = router.route(place.schema, place.name);
    const definition = await tables.targetDefinition(to.schema, to.table, signal);
    if (definition !== null) await checkNumbers(this.#options, { source: place, before, target: definition }, numbering, signal);
  }

  async #isThere(schema: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { tracker, steps } = this.#options;
    return steps.isRepeat || tracker.table(schema, name) !== undefined || (await this.#isInTarget(schema, name, signal));
  }

  async #isInTarget(schema: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { router, tables } = this.#options;
    const route = router.route(schema, name);
    return (await tables.targetDefinition(route.schema, route.table, signal)) !== null;
  }

  #track(statement: DdlStatement, event: QueryEvent): readonly TrackedChange[] {
    try {
      return this.#options.tracker.apply(statement, sessionFacts(event, this.#options.collationNames));
    } catch (error) {
      // The structure was read from the target, where the statement has been run already.
      if (this.#options.steps.isRepeat && isCodedError(error)) return [];
      throw error;
    }
  }
}

/** For a pattern that could not be read from the source. If it is not migrated, nothing has kept the target's up to date. */
function warnOfStalePattern({ tables, definitions }: DdlHandlerOptions, made: PlaceName, like: TableName, event: QueryEvent): void {
  const schema = like.schema ?? event.schema;
  if (tables.isWanted(schema, like.name)) return;
  const name = quoteTable(made.schema, made.name);
  const reason = `they are read by the target's ${quoteTable(schema, like.name)}, since the source has changed or dropped that pattern`;
  definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
}
