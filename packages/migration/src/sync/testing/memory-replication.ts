/** The real reader, tables, applier, guard and checkpoint, put together for a log in memory. Their limits are drawn, and small. */
import type { Random, World } from "@skein/base";
import type { BinlogEvent, Position, TableDefinition } from "@skein/mysql";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import type { Target } from "../../target/target.ts";
import { Operators } from "../core/operators.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import { PositionGuard } from "../log/core/position-guard.ts";
import { TransactionOutline } from "../log/core/transaction-outline.ts";
import { LogReader, type LogReaderOptions } from "../log/log-reader.ts";
import { Applier } from "../rows/applier.ts";
import { TablePlaces } from "../rows/core/table-places.ts";
import { Structures } from "../tables/structures.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import type { MemoryLog } from "./memory-source.ts";
import { memoryTables } from "./memory-tables.ts";

export interface MemoryReplication {
  readonly world: World;
  readonly random: Random;
  readonly target: Target;
  readonly order: LogOrder;
  readonly copy: CopyWatermarks;
  /** Checkpoints save the last one now and then. No other may lack a key. */
  readonly definitions: readonly TableDefinition[];
  /** The log that the source has now. */
  readonly log: () => MemoryLog;
  /** Default: the log's transactions after this offset, each whole. */
  readonly events?: (start: Position) => AsyncIterable<readonly BinlogEvent[]>;
  /** Transactions are larger than batches. */
  readonly isSplit: boolean;
  /** A safeguard to disable, to prove that a simulation notices. */
  readonly without?: "safeMode" | "tablePlaces" | "changesCounted" | undefined;
}

/** One worker's run: takes the source over, and follows the log from the checkpoint to its end. */
export async function replicate(options: MemoryReplication): Promise<void> {
  const { world, random, target, order, copy, definitions, log, events = (from) => eventsAfter(log(), from), isSplit, without } = options;
  const kept = definitions.at(-1) as TableDefinition;
  await target.takeOver();
  const store = createCheckpointStore(target, "mariadb", log().transactions[0]?.[0]?.end.file ?? "");
  const checkpoint = await store.load();
  const { global } = checkpoint;
  const structures = new Structures(store, order, checkpoint);
  const places = without === "tablePlaces" ? new TablePlaces(order) : structures.places;
  const start = global?.position ?? copy.lowest;
  const safeUntil = global === null || without === "safeMode" ? null : order.leftBy(global, log().ends.at(-1) as Position);
  const guard = new PositionGuard({ order, always: false, safeUntil, safeUntilSeconds: null });
  const { signal } = new AbortController();
  const applier = new Applier({
    world,
    target,
    store,
    order,
    guard,
    limits: { lanesMax: 4, statementRowsMax: 3, statementBytesMax: 1000, packetBytesMax: 100_000, laneRowsMin: 1, multipleRows: true },
    batchChangesMax: isSplit ? 1 : random.between(4, 12),
    batchBytesMax: 1_000_000,
    flushIntervalMs: random.chance(0.5) ? 0 : 1_000_000,
    start,
    extraStatements: () => (random.chance(0.2) ? [structures.keepStatement(kept, applier.applied)] : []),
    placeStatement: ({ schema, table }, place) =>
      structures.placeStatement(schema, table, without === "changesCounted" ? { ...place, changes: place.rowsEvent } : place, kept),
    signal,
  });
  const reader = new LogReader({
    log: world.log,
    clock: world.clock,
    open: () => events(start),
    start,
    order,
    applier,
    guard,
    tables: memoryTables(target, order, copy, definitions),
    places,
    statements: {
      handle: async () => {
        throw new Error("this log has no statements");
      },
    },
    operators: new Operators(),
    history: historyOf(log),
    progress: { events: 0, bytes: 0, rows: 0, transactions: 0, blocker: null, notePending: () => {} },
    limits: { heldBytesMax: random.pick([0, 20, 1_000_000]), preparedBytesMax: random.pick([0, 1_000_000]) },
  });
  await reader.follow(signal);
}

async function* eventsAfter({ transactions, ends }: MemoryLog, start: Position): AsyncGenerator<readonly BinlogEvent[], void, void> {
  yield* transactions.slice(ends.findIndex(({ offset }) => offset === start.offset));
}

/** Looks into the log that the source has now. */
function historyOf(log: () => MemoryLog): LogReaderOptions["history"] {
  const outlineOf = (events: readonly BinlogEvent[]) => {
    const outline = new TransactionOutline();
    for (const event of events) {
      if (event.kind === "rows") outline.addRows();
      else if (event.kind === "query" && event.role === "savepoint") outline.addSavepoint(event.sql);
    }
    return outline;
  };
  return {
    endOf: async (start) => {
      const events = log().transactions.find(([first]) => first?.startOffset === start.offset && first.end.file === start.file) ?? [];
      const last = events.at(-1);
      const isRolledBack = last?.kind === "query" && last.role === "rollback";
      return { kind: isRolledBack ? "rolledBack" : last?.kind === "xaPrepare" ? "prepared" : "committed", outline: outlineOf(events) };
    },
    async *preparedRows(xid) {
      const events = log().transactions.find((all) => all.some((event) => event.kind === "xaPrepare" && event.xid === xid)) ?? [];
      for (const event of events) if (event.kind === "rows") yield { event, mayBeUndone: false };
    },
  };
}
