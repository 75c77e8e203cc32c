/** Runs a statement verbatim, with routed names and the logged session settings, and reads the new structures back from the target. */

import { mapCollation, type QueryEvent, type StatementOutline, schemaOfName, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { refusalIn } from "../../target/target-errors.ts";
import { excerpt } from "../core/excerpt.ts";
import { watchDroppedRows } from "./checks/dropped-rows.ts";
import { differInTimestamps, refuseDifferentValues, refuseOwnValues, refuseRewrite, refuseShiftedTimes } from "./checks/refused-alters.ts";
import { checkNumbers, numbersRows } from "./checks/row-numbers.ts";
import { sessionFacts, writtenSession } from "./core/ddl-session.ts";
import { reusesColumnName } from "./core/reused-names.ts";
import { encodingDifference } from "./core/session-differences.ts";
import { type PlaceName, writtenStatement } from "./core/written-statement.ts";
import { type DdlOutcome, nothingDone } from "./ddl-options.ts";
import { wasThereErrors } from "./ddl-steps.ts";
import { dropImpliedDefaults } from "./generated-create.ts";
import { LoggedDdl } from "./logged-ddl.ts";
import { ReadBack } from "./read-back.ts";
import { RebuiltDdl, type RebuiltDdlOptions } from "./rebuilt/rebuilt-ddl.ts";
import { withRoomInRows } from "./row-room.ts";
import { commentVersion, supportedEngine } from "./server-defaults.ts";
import { isCompressedByDefault, sessionEngine } from "./unlogged-options.ts";
import { retryWithoutDemands } from "./unmet-demands.ts";

export interface WrittenDdlOptions extends RebuiltDdlOptions {
  readonly readBack: ReadBack;
  readonly rebuilt: RebuiltDdl;
}

const missingParent = 1452;

export async function runAsWritten(
  options: WrittenDdlOptions,
  outline: StatementOutline,
  names: readonly PlaceName[],
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<DdlOutcome> {
  const { router, target, tables, log, flavor, collationNames, steps, zones, charsets, readBack, rebuilt } = options;
  const { event, sqlMode } = logged;
  const sql = excerpt(event.sql);
  const route = (schema: string, name: string): PlaceName => {
    const to = router.route(schema, name);
    return { schema: to.schema, name: to.table };
  };
  const [subject] = outline.names;
  const schemaOf = subject?.schema ?? event.schema;
  for (const { schema, name } of names) await charsets.createRouted(schema, route(schema, name).schema, signal);
  if (outline.what === "alter database") await charsets.createRouted(schemaOf, router.routeSchema(schemaOf), signal);
  const saysNone = outline.what === "create table" && outline.optionsStart !== null && !outline.saysCharset;
  const own = saysNone ? await charsets.difference(schemaOf, route(schemaOf, subject?.name ?? "").schema, signal) : null;
  const charset = own && { ...own, collation: mapCollation(own.collation, flavor, target.collations).name };
  const written = writtenStatement(
    event.sql,
    outline,
    event.schema,
    { table: route, schema: (schema) => router.routeSchema(schema) },
    charset,
  );
  await options.beforeExecute();
  if (!written.isAsLogged) refuseRewrite(sql, encodingDifference(event, { flavor, sqlMode }));
  await refuseOwnValues(options, outline, names[0], signal);
  const before = await readBack.before([...names, ...(await trackPattern(options, outline, event, signal))], signal);
  const tracked = [...before.values()][0]?.tracked;
  if (outline.what === "alter table" && mayConvertTimes(event, tracked)) {
    const [alter] = logged.statements();
    await refuseShiftedTimes(options, alter, tracked, event, signal);
  }
  const [place] = names;
  if (outline.what === "alter table" && differInTimestamps(options) && /\bTIMESTAMP\b/i.test(event.sql)) {
    const [alter] = logged.statements();
    if (alter?.kind === "alterTable" && place !== undefined) await refuseDifferentValues(options, alter, place, tracked, event, signal);
  }
  const checkSurvivors = await watchDroppedRows(options, outline, tracked, signal);
  const exchanged =
    logged.tryStatements()?.some(reusesColumnName) === true ? subject : outline.names.find(({ role }) => role === "exchanged");
  const isCreate = /^create (?:table|sequence)$/.test(outline.what) && place !== undefined;
  const sourceEngine = isCreate ? await sessionEngine(options, place, outline.keywords, signal) : null;
  const engine = sourceEngine === null ? null : await supportedEngine(target, sourceEngine, signal);
  const parents = outline.names.flatMap(({ role, schema = event.schema, name }) => (role === "referenced" ? [{ schema, name }] : []));
  const session = writtenSession(event, {
    defaults: { ...(await options.defaults(signal)), ...(engine === null ? {} : { engine }) },
    flavor,
    targetVersion: commentVersion(target.serverVersion),
    timezone: await zones.of(event, signal),
    collationNames,
    isAsLogged: written.isAsLogged,
    lacksKeyRows:
      parents.some(({ schema, name }) => !tables.isWanted(schema, name)) ||
      (parents.length > 0 && [...names, ...parents].some(({ schema, name }) => tables.mayBeCopied(schema, name, event.end))),
  });
  if (isCreate && (await isCompressedByDefault(options, place, outline.keywords, signal))) session.push("innodb_compression_default = 1");
  const routed = names.map(({ schema, name }) => route(schema, name));
  const outcome = await steps.run(
    {
      tables: routed,
      exchanged: exchanged && route(exchanged.schema ?? event.schema, exchanged.name),
      isRepeatable: names.length === 0 || /^(?:drop|truncate) table$|^drop sequence$/.test(outline.what),
      execute: async (hasRun) => {
        const bytes = written.isAsLogged ? Buffer.from(event.sqlBytes).toString("latin1") : bytesOf(written.text);
        const runWith = (assignments: readonly string[]) =>
          retryWithoutDemands(bytes, { flavor, sqlMode }, (text) =>
            target.ddl(text, { signal, schema: written.schema, assignments, isVerbatim: true, hasRun, expects: wasThereErrors }),
          );
        const run = () =>
          runWith(session).catch((error: unknown) => {
            // Some servers check the existing foreign keys when they copy a table. Its rows may be orphans, or their parent not migrated.
            if (refusalIn(error)?.errno !== missingParent || parents.length > 0) throw error;
            return runWith([...session, "foreign_key_checks = 0"]);
          });
        try {
          if (outline.what !== "alter table" || place === undefined) return await run();
          return await withRoomInRows(target, route(place.schema, place.name), run, signal);
        } catch (error) {
          // A statement logged with an error was partly applied in the source. The same error here means the same result.
          if (refusalIn(error)?.errno === event.errorCode) return true;
          throw error;
        }
      },
    },
    signal,
  );
  if (isCreate && outcome !== "wasThere") await dropImpliedDefaults(options, place, event, session, signal);
  tables.forget(names.length > 0 ? routed : undefined);
  // A server drops none of several tables if a route has given two of them one name.
  if (outcome === "wasThere" && outline.what === "drop table" && names.length > 1)
    return await rebuilt.run(logged.statements(), event, signal);
  if (outcome === "wasThere" && !outline.what.startsWith("drop ")) {
    // The table is shared with other sources or was created in advance, so apply the missing parts one by one.
    log.info("the target already has part of the change", { sql });
    const parts = await rebuilt.run(logged.statements(), event, signal);
    const missing = await readBack.missingColumns(names, signal);
    if (missing.length === 0) return parts;
    throw dmErrors.ddlJob(
      [sql],
      new Error(`the target already had part of the change, but lacks ${missing.join(", ")}; add them there, and use \`binlog skip\``),
    );
  }
  await checkSurvivors?.();
  const numbering = numbersRows(outline, logged.tryStatements()?.[0], tracked, null);
  if (place !== undefined && numbering !== null) {
    const to = route(place.schema, place.name);
    const definition = await tables.targetDefinition(to.schema, to.name, signal);
    if (definition !== null) await checkNumbers(options, { source: place, before: tracked, target: definition }, numbering, signal);
  }
  const keepsDefaults =
    outline.ifExists || (outline.what === "alter database" && !/ (?:CHAR(?:SET|ACTER)?|COLLATE) /.test(outline.keywords));
  if (names.length === 0) await charsets.note(schemaOf, keepsDefaults ? null : router.routeSchema(schemaOf), signal);
  const changes = await readBack.after(
    names,
    before,
    { statements: () => logged.statements(), session: sessionFacts(event, collationNames) },
    signal,
  );
  log.info("DDL is applied", { sql, outcome });
  return { ...nothingDone, changes, executed: 1 };
}

/** The table after LIKE, if it is migrated. Where the target's differs from the source's, so does the new one. */
async function trackPattern(
  { tables, tracker, readBack }: WrittenDdlOptions,
  outline: StatementOutline,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<PlaceName[]> {
  const like = outline.names.find(({ role }) => role === "like");
  const pattern = like && { schema: schemaOfName(like, outline, event.schema), name: like.name };
  if (pattern === undefined || !tables.isWanted(pattern.schema, pattern.name)) return [];
  await readBack.track(pattern, null, signal);
  return tracker.table(pattern.schema, pattern.name) === undefined ? [] : [pattern];
}

/** Spares other statements the parser, which knows less than the server. */
function mayConvertTimes({ sql, timeZone }: QueryEvent, table: TableDefinition | undefined): boolean {
  if (timeZone === null || !/\b(?:MODIFY|CHANGE)\b/i.test(sql)) return false;
  return /\bTIMESTAMP\b/i.test(sql) || table?.columns.some(({ type }) => type.name === "timestamp") === true;
}
