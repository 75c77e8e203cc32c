/** One run of a worker, put together as `run/pipeline.ts` does, from the task and what the target has stored. Only the servers are fakes. */
import type { World } from "@skein/base";
import { type Connection, createSchemaTracker, type Position } from "@skein/mysql";
import { scopeOfTask } from "../../compare/core/scope.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { createExpressionFilter } from "../../expression/core/expression-filter.ts";
import { createEventFilter } from "../../filter/core/event-filter.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import type { Target } from "../../target/target.ts";
import { Operators } from "../core/operators.ts";
import { FormerTables } from "../ddl/core/former-tables.ts";
import { TemporaryTables } from "../ddl/core/temporary-tables.ts";
import { LogOrder } from "../log/core/log-order.ts";
import { PositionGuard } from "../log/core/position-guard.ts";
import { LogReader } from "../log/log-reader.ts";
import { Omissions } from "../omissions.ts";
import { ShadowRows } from "../online/core/shadow-rows.ts";
import { Progress } from "../progress.ts";
import { Applier } from "../rows/applier.ts";
import { SourceLink } from "../source-link.ts";
import { Statements } from "../statements.ts";
import { PendingAlters } from "../tables/pending-alters.ts";
import { Structures } from "../tables/structures.ts";
import { Tables } from "../tables/tables.ts";
import { TargetDefinitions } from "../tables/target-definitions.ts";
import { answer } from "./schema-answers.ts";
import type { SchemaHistory } from "./schema-history.ts";

const unused = (): never => {
  throw new Error("this model has no large or prepared transactions, no filters and no online tools");
};

/** Returns at the binlog's end. The source is there from the start, so its present structures would mislead. */
export async function replicate(world: World, config: SubtaskConfig, history: SchemaHistory, target: Target): Promise<void> {
  const { log, clock } = world;
  const { signal } = new AbortController();
  const binlog = history.log;
  const server = { flavor: "mariadb", sourceVersion: 101_100, lowerCaseTableNames: 0 } as const;
  const source = async () => ({ query: async (sql: string) => answer(history.source, sql) }) as unknown as Connection;
  async function* transactions(from: Position) {
    yield* binlog.transactions.slice(binlog.countAt(from));
  }
  async function* since(from: Position) {
    for await (const events of transactions(from)) yield* events;
  }

  await target.takeOver();
  const order = new LogOrder(config.enableGtid ? "gtid" : "file");
  const store = createCheckpointStore(target, server.flavor, "source");
  const stored = await store.load();
  const structures = new Structures(store, order, stored);
  const start = stored.global?.position ?? binlog.start;
  const safeUntil = stored.global && order.leftBy(stored.global, binlog.end);
  const guard = new PositionGuard({ order, always: false, safeUntil, safeUntilSeconds: null });
  const position = (): Position => reader.position;
  const eventFilter = createEventFilter(config.filters, config);
  const shared = {
    ...selectionOf(config),
    source,
    target,
    eventFilter,
    expressionFilter: createExpressionFilter([], { ...config, timezone: "+00:00", nowMs: () => 0 }),
    tracker: createSchemaTracker({ flavor: server.flavor, version: server.sourceVersion }),
    pending: new PendingAlters({ ...server, history: { since }, position }),
    foldName: (name: string) => name,
    readPattern: unused,
    online: null,
    shards: null,
  };
  const targets = new TargetDefinitions(shared);
  const tables = new Tables({ ...shared, order, targets, sourceFlavor: server.flavor, saved: structures.saved, copy: null });
  const applier: Applier = new Applier({
    world,
    target,
    store,
    order,
    guard,
    limits: { lanesMax: 1, statementRowsMax: 3, statementBytesMax: 1000, packetBytesMax: 100_000, laneRowsMin: 1, multipleRows: true },
    batchChangesMax: 4,
    batchBytesMax: 1_000_000,
    flushIntervalMs: config.syncer.checkpointFlushIntervalMs,
    start,
    extraStatements: () => tables.takeUnsaved().map((table) => structures.keepStatement(table, applier.applied)),
    placeStatement: ({ schema, table }, place) => structures.placeStatement(schema, table, place, shared.tracker.table(schema, table)),
    signal,
  });
  const { isFiltered } = scopeOfTask(config);
  const omissions = new Omissions(target, config);
  await omissions.load(signal);
  const operators = new Operators();
  const progress = new Progress(world, log, new SourceLink(world, config), order);
  const statements = new Statements({
    ddl: {
      ...server,
      ...shared,
      history: { since },
      tables,
      temporary: new TemporaryTables([]),
      formerTables: new FormerTables([]),
      definitions: { mark: () => {}, markSchemas: () => {}, warn: () => {}, standing: () => null },
      altered: null,
      operatorFilter: eventFilter,
      isFiltered,
      isLeftOutAsSystemTable: () => false,
      omitsCascades: false,
      omissions,
      onDuplicate: "",
      isMeantToKeepRows: ({ schema, name }) => isFiltered(schema, name) || eventFilter.hasRulesFor(schema, name),
      shadowRows: new ShadowRows(),
      operators,
      taskTables: async () => [],
      refuseOwnSource: null,
      spellOut: false,
      collationNames: new Map(),
      timezone: "+00:00",
      log,
      clock,
      saveOnline: unused,
    },
    order,
    applier,
    store,
    guard,
    structures,
    progress,
    transactionStart: position,
  });
  const reader = new LogReader({
    log,
    clock,
    open: () => transactions(start),
    start,
    order,
    applier,
    guard,
    tables,
    places: structures.places,
    statements,
    operators,
    history: { endOf: unused, preparedRows: unused },
    progress,
  });
  await applier.flush();
  await reader.follow(signal);
}
