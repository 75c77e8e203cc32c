/** A statement about tables or schemas that the task follows: what may stop it, and whether it runs as written or is rebuilt. */

import { type DdlStatement, type QueryEvent, type StatementOutline, schemaOfName } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isSystemSchema } from "../../filter/core/table-filter.ts";
import { excerpt } from "../core/excerpt.ts";
import { isSignedRetreat } from "../online/tool-runs.ts";
import { isDroppedForSwap } from "../online/tool-steps.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { checkAlterOfKeptRows } from "./checks/kept-rows.ts";
import { meetsOwnValues } from "./checks/own-values.ts";
import { refuseOwnValues, refuseRewrite } from "./checks/refused-alters.ts";
import {
  isConditional,
  refuseChangeOfDropped,
  refuseConditionalChange,
  refuseDropOfTwin,
  refuseRenameOfView,
} from "./checks/refused-drops.ts";
import { refuseRemoteEngine } from "./checks/remote-engine.ts";
import { checkReplacedTables } from "./checks/replaced-tables.ts";
import {
  checkLeftovers,
  refuseOtherExtracts,
  refuseSharedAlter,
  refuseSharedRemoval,
  removalOf,
  warnOfPresentColumns,
} from "./checks/shared-tables.ts";
import { refuseViewInTheWay } from "./checks/target-views.ts";
import { refuseUnreadableName } from "./checks/unreadable-names.ts";
import { type DdlWay, ddlWay } from "./core/ddl-way.ts";
import { nameChangesOfOutline } from "./core/former-tables.ts";
import { isIgnored, judgeSequences } from "./core/judge-statement.ts";
import { isFailedReplacement } from "./core/logged-statement.ts";
import { keyOfPlace, type Rename, renamesOf } from "./core/rename-evidence.ts";
import { renamesAndChanges } from "./core/renames-first.ts";
import { encodingDifference, modeDifference } from "./core/session-differences.ts";
import { dependsOnVersion } from "./core/version-differences.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import { type DdlHandlerOptions, type DdlOutcome, nothingDone } from "./ddl-options.ts";
import { DdlSteps } from "./ddl-steps.ts";
import { dropSchemaPartly } from "./dropped-schema.ts";
import { LoggedDdl } from "./logged-ddl.ts";
import { hasOtherNames, ReadBack } from "./read-back.ts";
import { RebuiltDdl } from "./rebuilt/rebuilt-ddl.ts";
import { renamesParent } from "./rebuilt/renamed-keys.ts";
import { commentVersion } from "./server-defaults.ts";
import { isView } from "./source-views.ts";
import { keepingMergedCounter, startCounterIfNew } from "./table-counters.ts";
import { realRenames } from "./temporary-renames.ts";
import { runAsWritten, type WrittenDdlOptions } from "./written-ddl.ts";

export class FollowedDdl {
  readonly #options: DdlHandlerOptions & WrittenDdlOptions;
  readonly #steps: DdlSteps;
  readonly #rebuilt: RebuiltDdl;
  readonly #readBack: ReadBack;

  constructor(options: DdlHandlerOptions & WrittenDdlOptions) {
    this.#options = options;
    this.#steps = options.steps;
    this.#rebuilt = options.rebuilt;
    this.#readBack = options.readBack;
  }

  async run(outline: StatementOutline, logged: LoggedDdl, signal: AbortSignal): Promise<DdlOutcome> {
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
    const removal = removalOf(outline);
    if (removal !== null) await refuseSharedRemoval(this.#options, removal, logged.unfiltered(names), event, signal);
    const mayMiss = isConditional(outline, event, this.#options.flavor);
    // A rename may be that of a view or a temporary table.
    if ((mayMiss || outline.what === "rename table") && !this.#steps.isRepeat) {
      const met = logged.unfiltered(existing(outline, event.schema)).filter(isDue);
      if (mayMiss) await refuseConditionalChange(this.#options, met, event, signal);
      const inSchema = database !== null && logged.isLetPass() ? omissions.dropped.filter(({ schema }) => schema === database) : [];
      if (!outline.orReplace || logged.isLetPass()) await refuseChangeOfDropped(this.#options, [...met, ...inSchema], event, signal);
      const renames = renamesOf(outline, event.schema).filter(({ from }) => met.some((place) => keyOfPlace(place) === keyOfPlace(from)));
      await refuseRenameOfView(this.#options, renames, event, signal);
    }
    if (isFailedReplacement(event, outline)) {
      log.info("the source dropped a table and failed to recreate it", { sql, errorCode: event.errorCode });
      return await this.#rebuilt.run(logged.statements(), event, signal);
    }
    let way = await this.#way(outline, names, logged, signal);
    if (way.kind !== "nothing" && (await this.createsNothing(outline, names, signal))) {
      await startCounterIfNew(this.#options, logged, signal);
      return nothingDone;
    }
    const real = way.kind === "nothing" ? null : await realRenames(this.#options, outline, event, signal);
    if (real !== null) {
      log.debug("skipping the rename of temporary tables", { sql });
      return await this.#rebuilt.run([{ kind: "renameTables", pairs: real }], event, signal);
    }
    const runs = way.kind === "rebuilt" || way.kind === "asWritten";
    if (runs) await this.#checkEffects(outline, names, logged, signal);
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
        return await runAsWritten(this.#options, outline, names, logged, signal);
      default:
        return way satisfies never;
    }
  }

  /** For a statement that is about to run in the target. */
  async #checkEffects(outline: StatementOutline, [table]: readonly PlaceName[], logged: LoggedDdl, signal: AbortSignal): Promise<void> {
    const { event } = logged;
    const { isRepeat } = this.#steps;
    if (logged.isLetPass()) await refuseOtherExtracts(this.#options, renamesOf(outline, event.schema), event);
    if (logged.isLetPass() && !isRepeat)
      await checkReplacedTables(this.#options, nameChangesOfOutline(outline, event.schema), event.end, signal);
    if (table === undefined) return;
    await refuseViewInTheWay(this.#options, logged, table, signal);
    await refuseRemoteEngine(this.#options, logged, table, signal);
    const isReplaced = outline.orReplace && logged.isLetPass();
    if (outline.what.startsWith("create table") && !isRepeat && !isReplaced && logged.unfiltered([table]).length > 0)
      await checkLeftovers(this.#options, table, event, signal);
    if (outline.what !== "alter table") return;
    await refuseSharedAlter(this.#options, table, logged.tryStatements(), event, signal);
    await checkAlterOfKeptRows(this.#options, table, () => logged.tryStatements(), event, signal);
    if (!isRepeat) await warnOfPresentColumns(this.#options, table, logged.tryStatements() ?? [], event, signal);
  }

  async #trackExisting(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<void> {
    for (const place of existing(outline, event.schema))
      await this.#readBack.track(place, nameAfter(place, renamesOf(outline, event.schema)), signal);
  }

  /** MySQL logs CREATE TABLE IF NOT EXISTS even if a table or view has the name: its columns then say nothing about the rows that follow. */
  async createsNothing({ what, ifExists }: StatementOutline, [table]: readonly PlaceName[], signal: AbortSignal): Promise<boolean> {
    if (this.#options.flavor !== "mysql" || !what.startsWith("create table") || !ifExists || table === undefined) return false;
    return !this.#steps.isRepeat && ((await this.#readBack.isThere(table, signal)) || (await isView(this.#options, table, signal)));
  }

  async #dropsByOtherName(outline: StatementOutline, event: QueryEvent, signal: AbortSignal): Promise<boolean> {
    const [table] = existing(outline, event.schema);
    if (outline.what !== "alter table" || table === undefined || !/ DROP (?:FOREIGN|CHECK|CONSTRAINT) /.test(outline.keywords))
      return false;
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

  async #way(outline: StatementOutline, names: readonly PlaceName[], logged: LoggedDdl, signal: AbortSignal): Promise<DdlWay> {
    const way = this.#wayByNames(outline, names, logged);
    const why = way.kind === "asWritten" ? await this.#whyRebuilt(outline, names, logged, signal) : null;
    return why === null ? way : { kind: "rebuilt", why };
  }

  /** What in the target's tables keeps a statement from running as it was written; null if nothing does. */
  async #whyRebuilt(
    outline: StatementOutline,
    names: readonly PlaceName[],
    logged: LoggedDdl,
    signal: AbortSignal,
  ): Promise<string | null> {
    if (await this.#dropsByOtherName(outline, logged.event, signal)) return "the target has other names for the table's constraints";
    if (this.#mayWantTakenName(outline, names, logged.event)) return "a table that was copied later may have the name of its constraint";
    if (await this.#mayLoseChildren(logged, signal)) return "MySQL must rename a parent in a statement of its own";
    if (await this.#meetsOwnValues(outline, logged, signal))
      return "a clause that the source has skipped names a column or partition of the target";
    return null;
  }

  #wayByNames(outline: StatementOutline, names: readonly PlaceName[], logged: LoggedDdl): DdlWay {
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
