/** Shared state of a running copy: its tables, its target and their recorded progress. */

import type { Semaphore, World } from "@skein/base";
import { type ByteString, type Position, quoteByteString, quoteTable, type TableDefinition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Route, Router } from "../filter/core/router.ts";
import type { TaskSubtasks } from "../shard/key-collisions.ts";
import type { Landmark } from "../target/checkpoint-store.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import type { RefuseOwnSource } from "../target/own-source.ts";
import type { Target } from "../target/target.ts";
import type { CopyStore, CopyTableRow } from "./copy-store.ts";
import type { ChunkKey } from "./core/chunk-plan.ts";
import type { TableKind } from "./core/row-rules.ts";
import { nextState, type TableEvent, type TableState } from "./core/table-state.ts";
import type { PreparedShape } from "./rows/prepared-writer.ts";
import type { NameChanges } from "./source/name-changes.ts";
import type { RowCondition } from "./source/row-condition.ts";
import type { SharedSnapshot } from "./source/shared-snapshot.ts";
import type { SourceDefinition } from "./source/source.ts";
import type { TargetTablePlace } from "./tables/structures.ts";

export const restartsMax = 10;

export interface CopyLimits {
  /** Size of a chunk, and therefore of a target transaction. */
  readonly chunkBytes: number;
  /** Size of a statement sent to the target. A single large row may exceed it. */
  readonly statementBytes: number;
  /** How long a lock in the source may keep a snapshot idle. */
  readonly heldUpSeconds: number;
}

export interface CopyRun {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly subtasks: TaskSubtasks;
  readonly limits: CopyLimits;
  readonly target: Target;
  readonly store: CopyStore;
  /** Family of the source. */
  readonly flavor: "mysql" | "mariadb";
  readonly isJsonExact: boolean;
  /** First columns that foreign keys refer to, by `referenceKey`. */
  readonly referenced: Set<string>;
  /** MariaDB shows a new database before it has stored its defaults, so threads look for one and create it in turn. */
  readonly schemaTurn: Semaphore;
  readonly router: Router;
  /** Null if the target is another server than the source, or no replication follows. */
  readonly refuseOwnSource: RefuseOwnSource | null;
  readonly tables: CopyTable[];
  /** The same, by the quoted name of their target. Filled by `registerTables`. */
  byTarget: ReadonlyMap<string, readonly CopyTable[]>;
  /** Condition of the user on every table's rows. */
  readonly where: RowCondition | null;
  /** LOAD DATA may be used where it is exact. */
  readonly canLoad: boolean;
  readonly canPrepare: boolean;
  /** Tables that could do without a snapshot are read in one too, because no replication will bring them to one moment. */
  wantsOneMoment: boolean;
  /** Rows that are committed in the target. */
  count(table: CopyTable, rows: number, bytes: number): void;
  /** Rows that an open transaction has sent; negative when it ends. */
  countOpen(rows: number, bytes: number): void;
}

export interface CopyTable {
  readonly schema: string;
  readonly table: string;
  readonly kind: TableKind;
  readonly route: Route;
  readonly rowsEstimate: number;
  readonly bytesEstimate: number;
  /** As the source showed it when the table was first listed. */
  readonly createdAt: string;
  /** As stored in the target's meta schema. */
  row: CopyTableRow;
  state: TableState;
  rows: number;
  bytes: number;
  /** How often its structure changed under the copy. */
  restarts: number;
  /** Its copied definition, if that stands in the way of another table's foreign key. */
  outdated?: TableDefinition;
  /** The target's table as its rows are written for; set when its copy begins or continues. */
  place?: TargetTablePlace;
  /** How its rows are read and written; null until it is read in chunks. */
  reading: TableReading | null;
  /** Where its rows are read, and its structure there; null if they may be read at any time. */
  snapshot: TableSnapshot | null;
  /** The snapshot that all its rows come from; null if there is none, or if an earlier run read some. */
  readIn: SharedSnapshot | null;
}

/** A table's structure at its low watermark, and what has happened to names since. */
export interface TableOrigin {
  readonly source: SourceDefinition;
  readonly changes: NameChanges;
}

export interface TableSnapshot extends TableOrigin {
  readonly shared: SharedSnapshot;
  /** The table does not need it: if it is lost, the chunks stay and the rest is read later. */
  readonly isOptional: boolean;
  /** Its lock keeps DDL away. After somebody's FLUSH TABLES, any other connection that opens the table waits for that lock. */
  readonly isLocked: boolean;
}

/** How a table is cut into chunks and written. */
export interface TableReading {
  readonly key: ChunkKey;
  readonly place: TargetTablePlace;
  readonly origin: TableOrigin;
  /** Starts small, then adapts to the row size of the last chunk. */
  chunkRows: number;
  isMeasured: boolean;
  /** The latest observation of a single-integer key, used to compute chunk bounds. */
  isDense: boolean;
  /** Values of columns that a route adds: as literals, and as they are. */
  readonly constants: readonly ByteString[];
  readonly fields: readonly string[];
  useLoad: boolean;
  /** Its rows must not replace another shard's. */
  isProtected: boolean;
  /** It is known to share a row with another shard, which has been reported. */
  isFolded?: boolean;
  /** Null if prepared statements are not used. */
  readonly prepared: PreparedShape | null;
}

export function move(table: CopyTable, event: TableEvent): void {
  table.state = nextState(table.state, event);
}

/** Saves changes to the table's progress row. */
export async function saveRow(
  run: CopyRun,
  table: CopyTable,
  change: Partial<CopyTableRow>,
  before: readonly string[] = [],
): Promise<void> {
  table.row = { ...table.row, ...change };
  const statements = [...before, run.store.saveTable(table.row)];
  await run.target.transaction(statements, { repeat: () => statements });
}

/** The row without a name: where the copy began, and the position at which every table was known. */
export async function saveWhole(
  { target, store }: Pick<CopyRun, "target" | "store">,
  low: Position,
  high: Position,
  landmark: Landmark | undefined,
): Promise<void> {
  const row = { schema: "", table: "", state: "finished" as const, low, high, definition: null, landmark, isTargetOurs: false };
  await target.transaction([store.saveTable(row)], { repeat: () => [store.saveTable(row)] });
}

/** Other source tables with the same target table. */
export function sharing({ byTarget }: CopyRun, table: CopyTable): CopyTable[] {
  return (byTarget.get(quoteTable(table.route.schema, table.route.table)) ?? []).filter((one) => one !== table);
}

/** Whether the target table has rows of other tables, of this source or another. */
export async function isMerged(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<boolean> {
  return sharing(run, table).length > 0 || (await run.store.otherSources(table.route.schema, table.route.table, signal)).length > 0;
}

/** The values of columns that a route adds. */
export function constantsOf(route: Route): ByteString[] {
  return route.extracted.map(({ value }) => `_utf8mb4${quoteByteString(bytesOf(value))}`);
}

export function referenceKey(schema: string, table: string, column: string | null | undefined): string {
  return JSON.stringify([schema, table, column]).toLowerCase();
}
