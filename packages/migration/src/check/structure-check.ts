/** The precheck of each table: its definition on both servers, the rules that name it, and what the target already has in it. */

import { type Connection, dialectOf, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { whereOf } from "../copy/core/extra-args.ts";
import { logsCascades } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { Route } from "../filter/core/router.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { commentVersion, nameFolding, type ServerDefaults } from "../sync/ddl/server-defaults.ts";
import { updatingParents } from "../sync/rows/core/foreign-key-roles.ts";
import { crossShardCascades } from "../target/core/definition-differences.ts";
import { remoteRowsError } from "../target/remote-tables.ts";
import { isSkeinServer } from "../target/skein-server.ts";
import { createFilterRisks } from "./core/filter-risks.ts";
import { foreignCheckpoints } from "./core/foreign-checkpoints.ts";
import { keyOrderRisks, type OrderedKey, orderedKeysOf } from "./core/key-order.ts";
import { type DeleteLink, deleteLinks, missedCascadeRisks, paddedCascadeRisks } from "./core/missed-cascades.ts";
import { type CheckProblem, fail, found, warn } from "./core/report.ts";
import { routeRisks } from "./core/route-risks.ts";
import { rowFilterProblems } from "./core/row-filters.ts";
import {
  creationProblems,
  indexProblems,
  sqlServerProblems,
  tableProblems,
  targetProblems,
  unevenShardProblems,
} from "./core/structure.ts";
import { outsideUnionRisks } from "./outside-unions.ts";
import { type RoutedSchema, readRoutedSchemas, schemaRisks } from "./schema-defaults.ts";
import { serverRisks } from "./server-risks.ts";
import { emptiedSchemas, overruledEntries, readTables, type Source, unmatchedEntries } from "./source-facts.ts";
import { switchedCheckRisks } from "./source-programs.ts";
import { strayTableRisks } from "./stray-tables.ts";
import { tableRisks } from "./table-risks.ts";
import {
  begunTables,
  earlierCopyRisks,
  leftoverRisks,
  otherSourcesTables,
  outsideChildRisks,
  unseenTriggerRisks,
  writtenTableRisks,
} from "./target-contents.ts";

/** The source is read as it is now, and the target as the task has left it. */
const unlessBehind = (problem: CheckProblem): CheckProblem =>
  problem.severity === "warn"
    ? { ...problem, short_error: `${problem.short_error}; ignore this if an ALTER is still to be replicated` }
    : problem;

/** Only before a copy. Later the target may just be behind, so the status and the cutover judge it. */
const asDifference =
  (table: string) =>
  (problem: CheckProblem): CheckProblem =>
    problem.severity === "warn" ? { ...problem, finding: dmErrors.definitionDiffers([table, [problem.short_error]]) } : problem;

interface Start {
  /** The task is about to copy its tables from the beginning. */
  readonly isFresh: boolean;
  /** It keeps what an earlier run has copied. */
  readonly continues: boolean;
  readonly replicates: boolean;
  /** Its started subtasks, if it is updated. */
  readonly former: readonly SubtaskConfig[];
  readonly targetDefaults: ServerDefaults;
  /** The sources whose server is the target. */
  readonly within: ReadonlySet<Source>;
}

export async function structureProblems(
  sources: readonly Source[],
  target: Connection,
  { isFresh, continues, replicates, former, targetDefaults, within }: Start,
  signal: AbortSignal,
): Promise<CheckProblem[]> {
  const problems: CheckProblem[] = [];
  /** The first table that goes to each. */
  const written = new Map<string, TableDefinition>();
  const merged = new Set<string>();
  const prepared = new Map<string, Route>();
  const continued = new Set<string>();
  const links: DeleteLink[] = [];
  const schemas: RoutedSchema[] = [];
  const created: TableDefinition[] = [];
  const dialect = dialectOf(target);
  const version = commentVersion(target.serverVersion);
  const isSkein = await isSkeinServer(target, signal);
  const charsets = new Set((await target.query("SHOW CHARACTER SET", signal)).rows.map(([name]) => name ?? ""));
  const targetLogsCascades = await logsCascades(target, signal);
  for (const source of sources) {
    const { subtask, connection, tables } = source;
    problems.push(
      ...(await unmatchedEntries(source, sources, signal)),
      ...overruledEntries(source).flatMap(warn),
      ...emptiedSchemas(source),
      ...source.likeSystemSchemas.map((schema) => found(dmErrors.likeSystemSchema([quoteIdentifier(schema)]))),
      ...routeRisks(subtask, tables).flatMap(warn),
    );
    const definitions = tables.flatMap(({ definition }) => definition ?? []);
    if (replicates) problems.push(...rowFilterProblems(subtask, definitions));
    const routed = routedTables(source);
    if (subtask.mode !== "dump") problems.push(...foreignCheckpoints(subtask, routed));
    const existing = await readTables(
      target,
      routed.map(({ route }) => route),
      signal,
    );
    const begun = continues ? await begunTables(source, target, signal) : null;
    for (const name of continues ? await otherSourcesTables(source, target, signal) : []) continued.add(name);
    const hasCascades = await logsCascades(connection, signal);
    if (subtask.mode !== "dump" && !hasCascades && targetLogsCascades) {
      links.push(...deleteLinks(definitions));
      problems.push(...paddedCascadeRisks(definitions).map(found));
    }
    if (replicates && !hasCascades) problems.push(...(await switchedCheckRisks(connection, definitions, signal)).map(found));
    if (replicates) problems.push(...(await outsideUnionRisks(source, signal)).map(found));
    const selection = selectionOf(subtask);
    if (subtask.mode !== "dump") schemas.push(...(await readRoutedSchemas(connection, selection, signal)));
    const isMigrated = (schema: string, table: string) => selection.filter.tableAllowed(schema, table);
    const filterRisks = createFilterRisks({ ...subtask, where: whereOf(subtask) }, isMigrated);
    const updating = new Set(definitions.flatMap(updatingParents));
    const byName = new Map(definitions.map((each) => [quoteTable(each.schema, each.name), each]));
    const definitionOf = (schema: string, table: string) => byName.get(quoteTable(schema, table)) ?? null;
    const migration = {
      source: connection,
      target,
      logsCascades: { source: hasCascades, target: targetLogsCascades },
      definitionOf,
      routesWithin: within.has(source) && subtask.mode !== "dump" ? selection.router : null,
      replication: replicates ? { isMigrated, cascadesUpdates: (table: string) => updating.has(table), filterRisks } : null,
    };
    const keys: OrderedKey[] = [];
    for (const [index, own] of routed.entries()) {
      const { schema, table, extracted } = own.route;
      if (own.definition === null) {
        problems.push({ severity: "fail", short_error: `structure of ${quoteTable(own.schema, own.table)}: ${own.problem}` });
        continue;
      }
      if (subtask.mode !== "dump" && existing[index]?.isView === true) {
        const error = dmErrors.viewInTheWay([quoteTable(schema, table)]);
        problems.push(...(isFresh ? fail(error.message) : [found(error)]));
      }
      const there = existing[index]?.definition ?? null;
      const remote = subtask.mode === "dump" ? null : await remoteRowsError(target, own.definition, there, signal);
      if (remote !== null) problems.push({ severity: "fail", short_error: remote.message });
      if (there === null) created.push(own.definition);
      keys.push(...orderedKeysOf(own.definition, there ?? { ...own.definition, schema }));
      const first = written.get(quoteTable(schema, table));
      if (first === undefined) written.set(quoteTable(schema, table), own.definition);
      else merged.add(quoteTable(schema, table));
      if (first !== undefined && there === null && isFresh)
        problems.push(...unevenShardProblems(first, own.definition, quoteTable(schema, table)));
      if (there !== null) prepared.set(quoteTable(schema, table), own.route);
      const isBegun = begun?.has(quoteTable(own.schema, own.table)) === true;
      if (isBegun) continued.add(quoteTable(schema, table));
      const crossing = there !== null && subtask.mode !== "dump" ? crossShardCascades(own.definition, there, selection.router) : [];
      const risks = [
        ...crossing.map((cascade) => dmErrors.definitionDiffers([quoteTable(own.schema, own.table), [cascade]])),
        ...(await tableRisks(own.definition, there, migration, signal)),
      ];
      // A task that continues may have finished its copy.
      if (there === null && (isFresh || continues) && (dialect !== connection.flavor || version < commentVersion(connection.serverVersion)))
        problems.push(...creationProblems(own.definition, { dialect, version }, isFresh ? "fail" : "warn"));
      if (there === null && isFresh && isSkein) problems.push(...sqlServerProblems(own.definition));
      const differs = asDifference(quoteTable(own.schema, own.table));
      if (there !== null && isFresh && !isBegun) problems.push(...indexProblems(own.definition, there, dialect).map(differs));
      const columns = extracted.map(({ column }) => column);
      problems.push(
        ...tableProblems(
          own.definition,
          charsets,
          target.isTiDB && !isSkein,
          isFresh && !subtask.mode.startsWith("load") ? "fail" : "warn",
        ),
        ...risks.map(found),
        ...targetProblems(own.definition, there, { schema, table }, columns).map((each) =>
          isBegun && replicates ? unlessBehind(each) : isFresh ? differs(each) : each,
        ),
      );
    }
    if (subtask.mode !== "dump") problems.push(...keyOrderRisks(keys, migration).map(found));
  }
  const fold = nameFolding(targetDefaults);
  const { sameTables, programs } = await writtenTableRisks(target, new Set(written.keys()), fold, signal);
  for (const { message } of sameTables) problems.push({ severity: "fail", short_error: message });
  const usersTables = new Map(prepared.entries().filter(([name]) => !continued.has(name)));
  const contents = [...missedCascadeRisks(links), ...programs, ...(await unseenTriggerRisks(target, [...usersTables.values()], signal))];
  if (replicates) contents.push(...(await outsideChildRisks(target, written.keys(), fold, signal)));
  if (replicates && sources.some(({ subtask }) => subtask.syncer.safeMode))
    for (const name of merged) contents.push(dmErrors.safeModeMerges([name]));
  for (const source of continues ? sources : []) contents.push(...(await earlierCopyRisks(source, target, signal)));
  if (isFresh && !contents.some((risk) => dmErrors.copyFinished.is(risk)))
    contents.push(...(await leftoverRisks(target, new Set(usersTables.keys()), signal)));
  if (isFresh || continues) contents.push(...(await strayTableRisks(sources, isFresh ? null : former, target, fold, signal)));
  contents.push(...(await schemaRisks(target, schemas, sources[0]?.subtask.metaSchema ?? "", fold, signal)));
  if (sources.some(({ subtask }) => subtask.mode !== "dump"))
    contents.push(...(await serverRisks(sources, target, { created, schemas, targetDefaults }, signal)));
  // First, since the report shows only the first warnings.
  return [...contents.map(found), ...problems];
}
