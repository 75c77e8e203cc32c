/** Builds what carries the binlog's events into the target: the tables, the applier of rows, and the statements. */

import { formatPosition } from "@skein/mysql";
import { whereOf } from "../../copy/core/extra-args.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import { leftOutAsSystemTable } from "../../filter/core/table-filter.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { openSourceShards } from "../../shard/source-shards.ts";
import { formerShards, ownTables, readTaskTables } from "../../shard/task-tables.ts";
import { refuseReplayedAlters } from "../ddl/checks/replayed-alters.ts";
import { FormerTables } from "../ddl/core/former-tables.ts";
import { TemporaryTables } from "../ddl/core/temporary-tables.ts";
import { differInDefaults } from "../ddl/server-defaults.ts";
import { ComparisonQueue } from "../guards/core/altered-tables.ts";
import { warnOfUncopiedTables } from "../guards/uncopied-tables.ts";
import { PositionGuard } from "../log/core/position-guard.ts";
import { LogHistory } from "../log/log-history.ts";
import { ShadowRows } from "../online/core/shadow-rows.ts";
import { saveOnline } from "../online/online-store.ts";
import { Applier } from "../rows/applier.ts";
import { RowDoubts } from "../rows/row-doubts.ts";
import { sourceSeconds } from "../source-link.ts";
import { Statements } from "../statements.ts";
import { PendingAlters } from "../tables/pending-alters.ts";
import { readPattern } from "../tables/read-pattern.ts";
import { Tables } from "../tables/tables.ts";
import { TargetDefinitions } from "../tables/target-definitions.ts";
import { vanishedTables } from "../tables/vanished-tables.ts";
import type { Run } from "./open-run.ts";
import { createRunFilters, type RunFilters } from "./run-filters.ts";
import { applierSettings } from "./run-settings.ts";
import type { UnitParts } from "./unit-parts.ts";

type TableParts = Awaited<ReturnType<typeof openTables>>;
type RowParts = Awaited<ReturnType<typeof openRows>>;

export type Pipeline = Readonly<Awaited<ReturnType<typeof buildPipeline>>>;

export async function buildPipeline(unit: UnitParts, run: Run, signal: AbortSignal) {
  const { config, order, progress, latest } = unit;
  const { source, options, overlapEnd, safeUntil } = run;
  const durationMs = options.safeModeDurationMs;
  const safeUntilSeconds = durationMs === null ? null : (await sourceSeconds(source, signal)) + durationMs / 1000;
  const guard = new PositionGuard({ order, overlapEnd, always: config.syncer.safeMode, safeUntil, safeUntilSeconds });
  const filters = await createRunFilters(unit, run, signal);
  const tableParts = await openTables(unit, run, filters, signal);
  const rowParts = await openRows(unit, run, { ...filters, ...tableParts, guard }, signal);
  latest.applier = rowParts.applier;
  latest.shards = tableParts.shards;
  progress.begin(run.master, run.target, rowParts.applier);
  const parts = { ...filters, ...tableParts, ...rowParts, guard };
  const statementParts = createStatements(unit, run, parts, signal);
  latest.statements = statementParts.statements;
  return { ...parts, ...statementParts };
}

async function openTables(unit: UnitParts, run: Run, { eventFilter, expressionFilter }: RunFilters, signal: AbortSignal) {
  const { world, config, copy, relay, subtasks, link, order, operators, latest } = unit;
  const { flavor, defaults, start, stored, target, filter, router, online, isAnew } = run;
  const source = () => link.get(signal);
  const history = new LogHistory(world, endpointOf(config.from), source, { relay, owner: run.server });
  const loaded = config.mode === "load&sync" && stored.global === null ? copy : run.earlierCopy;
  const { warnings } = unit.guards;
  if (loaded !== null) await warnOfUncopiedTables({ source: run.source, history, filter, copy: loaded, start, warnings }, signal);
  const position = () => latest.reader?.position ?? start;
  const { version: sourceVersion, lowerCaseTableNames } = defaults;
  const pending = new PendingAlters({ history, flavor, sourceVersion, lowerCaseTableNames, position });
  if (run.replayEnd !== null) await refuseReplayedAlters(pending, run.replayEnd, filter, signal);
  const shards = await openSourceShards(
    {
      world,
      config,
      flavor,
      target,
      order,
      router,
      online,
      operators,
      isAnew,
      checkpoint: start,
      sourceEnd: run.master,
      subtasks,
      warnings,
    },
    signal,
  );
  const targets = new TargetDefinitions({ target, foldName: run.foldName });
  const tables = new Tables({
    shards,
    pending,
    source,
    target,
    targets,
    order,
    tracker: run.tracker,
    readPattern: (place, asked) => readPattern(world, config.from, place, asked),
    sourceFlavor: flavor,
    filter,
    router,
    eventFilter,
    expressionFilter,
    isPartialCopy: whereOf(config) !== "",
    online,
    saved: run.structures.saved,
    copy: run.placedCopy,
    refuseOwnSource: run.refuseOwnSource,
    onWitnessed: () => latest.reader?.wake(),
  });
  latest.reader = null;
  await shards?.enrol(tables, signal);
  return { history, pending, position, shards, targets, tables };
}

async function openRows(
  { world, config, order, operators, guards: { definitions, warnings } }: UnitParts,
  { source, target, store, stored, start, structures, tracker, placedCopy }: Run,
  { tables, shards, guard, omissions }: RunFilters & TableParts & { readonly guard: PositionGuard },
  signal: AbortSignal,
) {
  const uncompared = stored.global?.alteredTables ?? [];
  const altered =
    config.syncer.compareRows === false ? null : new ComparisonQueue(uncompared, (alteredTables) => store.keep({ alteredTables }));
  const doubts = new RowDoubts({ config, warnings, altered, copy: placedCopy, tables });
  if (stored.global === null) doubts.compareCopied(source.serverVersion !== target.serverVersion);
  const applier: Applier = new Applier({
    world,
    target,
    store,
    order,
    guard,
    shards,
    ...(await applierSettings(config.syncer, target, signal)),
    start,
    onApplied: () => {
      definitions.noteApplied();
      // A waiting shard meets its statement only later.
      for (const at of shards === null ? operators.takeMissed(applier.applied).map(formatPosition) : [])
        warnings.raise(`told ${at}`, () => dmErrors.missedInstruction([at]));
    },
    onMiss: (plans) => doubts.missed(plans),
    onRace: (plan) => doubts.raced(plan),
    beforeCheckpoint: async () => {
      await warnings.saveNew(target, signal);
      await omissions.save(signal);
    },
    extraStatements: () => tables.takeUnsaved().map((table) => structures.keepStatement(table, applier.applied)),
    hasUrgentStatements: () => tables.hasWitnessed,
    placeStatement: ({ schema, table }, place) => structures.placeStatement(schema, table, place, tracker.table(schema, table)),
    signal,
  });
  return { altered, doubts, applier };
}

function createStatements(
  { world, config, copy, subtasks, log, link, order, operators, progress, guards }: UnitParts,
  run: Run,
  parts: RunFilters & TableParts & RowParts & { readonly guard: PositionGuard },
  signal: AbortSignal,
) {
  const { flavor, defaults, collationNames, tracker, target, foldName, filter, router, online, store, structures } = run;
  const { pending, history, tables, shards, altered, applier, guard } = parts;
  const { eventFilter, operatorFilter, expressionFilter, isFiltered, isMeantToKeepRows, omitsCascades, omissions } = parts;
  const shadowRows = new ShadowRows();
  const ofTask = selectionOf(config).filter;
  const removed = [...run.stored.tables, ...(copy?.tables ?? [])].filter(({ schema, table }) => !ofTask.tableAllowed(schema, table));
  const taskTables = async (asking: AbortSignal) => {
    const all = await readTaskTables(world, config, target, subtasks, asking);
    // Without routes, no two tables of one source meet.
    if (config.routes.length === 0) return all;
    const present = all.filter(({ isOwnSource }) => isOwnSource);
    const seen = tables.recorded.filter(({ schema, name }) => tables.isWanted(schema, name));
    const vanished = await vanishedTables({ seen, present, kept: omissions.dropped, pending: () => pending.list(asking) });
    return [...all, ...formerShards(config, removed), ...ownTables(config, vanished)];
  };
  const statements = new Statements({
    ddl: {
      pending,
      history,
      flavor,
      source: () => link.get(signal),
      target,
      tracker,
      tables,
      temporary: new TemporaryTables(run.temporaryTables),
      formerTables: new FormerTables(run.formerTables),
      definitions: guards.definitions,
      altered,
      filter,
      isLeftOutAsSystemTable: leftOutAsSystemTable(config.blockAllowList, config),
      eventFilter,
      operatorFilter,
      expressionFilter,
      isFiltered,
      isMeantToKeepRows,
      omitsCascades,
      omissions,
      onDuplicate: config.loader.onDuplicateLogical,
      router,
      online,
      shadowRows,
      operators,
      shards,
      taskTables,
      refuseOwnSource: run.refuseOwnSource,
      spellOut: config.collationCompatible === "strict" || differInDefaults(defaults, run.targetDefaults),
      sourceVersion: defaults.version,
      lowerCaseTableNames: defaults.lowerCaseTableNames,
      foldName,
      collationNames,
      timezone: config.timezone,
      log,
      clock: world.clock,
      saveOnline: (record, isForgotten) => saveOnline(target, record, isForgotten, signal),
    },
    order,
    applier,
    store,
    guard,
    structures,
    progress,
    transactionStart: parts.position,
  });
  return { statements, shadowRows, removed };
}
