/** Options and results shared by the DDL handlers. */

import type { Logger, World } from "@skein/base";
import type { Connection, Position, SchemaTracker, TrackedChange } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import type { ExpressionFilter } from "../../expression/core/expression-filter.ts";
import type { EventFilter } from "../../filter/core/event-filter.ts";
import type { OnlineDdl, OnlineDdlRecord } from "../../filter/core/online-ddl.ts";
import type { Router } from "../../filter/core/router.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import type { TaskTable } from "../../shard/task-tables.ts";
import type { RefuseOwnSource } from "../../target/own-source.ts";
import type { Target } from "../../target/target.ts";
import type { Operators } from "../core/operators.ts";
import type { ComparisonQueue } from "../guards/core/altered-tables.ts";
import type { DefinitionGuard } from "../guards/definition-guard.ts";
import type { LogHistory } from "../log/log-history.ts";
import type { Omissions } from "../omissions.ts";
import type { ShadowRows } from "../online/core/shadow-rows.ts";
import type { TablePlaces } from "../rows/core/table-places.ts";
import type { PendingAlters } from "../tables/pending-alters.ts";
import type { Tables } from "../tables/tables.ts";
import type { FormerTables } from "./core/former-tables.ts";
import type { TemporaryTables } from "./core/temporary-tables.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { NameFolding } from "./server-defaults.ts";

export interface DdlHandlerOptions {
  readonly flavor: "mysql" | "mariadb";
  /** In text mode, with the clock of UTC; opened again when it was lost. */
  readonly source: () => Promise<Connection>;
  readonly history: Pick<LogHistory, "since">;
  readonly pending: PendingAlters;
  readonly target: Target;
  readonly tracker: SchemaTracker;
  readonly tables: Tables;
  readonly places: Pick<TablePlaces, "hasBegun">;
  readonly temporary: TemporaryTables;
  readonly formerTables: FormerTables;
  readonly definitions: Pick<DefinitionGuard, "mark" | "markSchemas" | "warn" | "standing">;
  /** Null if the task does not compare rows after schema changes. */
  readonly altered: ComparisonQueue | null;
  readonly filter: TableFilter;
  readonly isLeftOutAsSystemTable: TableFilter["tableAllowed"];
  readonly eventFilter: EventFilter;
  /** For an operator's statements. They answer a rule with `action: Error`, so it lacks those. */
  readonly operatorFilter: EventFilter;
  readonly expressionFilter: ExpressionFilter;
  /** The task omits some of the table's rows or changes. */
  readonly isFiltered: (schema: string, table: string) => boolean;
  /** By the task's present filters, also through a statement that they have held back. */
  readonly isMeantToKeepRows: (table: PlaceName) => boolean;
  /** A filter may omit deletes, and so keep the children of any table that it names, and theirs. */
  readonly omitsCascades: boolean;
  readonly omissions: Omissions;
  /** What the task file says about rows that the target had before. */
  readonly onDuplicate: SubtaskConfig["loader"]["onDuplicateLogical"];
  readonly router: Router;
  readonly online: OnlineDdl | null;
  readonly shadowRows: ShadowRows;
  readonly operators: Operators;
  /** Null without `shard-mode`. */
  readonly shards: SourceShards | null;
  /** Null if the target is another server than the source. */
  readonly refuseOwnSource: RefuseOwnSource | null;
  readonly taskTables: (signal: AbortSignal) => Promise<readonly TaskTable[]>;
  /** `collation_compatible: strict`, or a target whose defaults are others than the source's. */
  readonly spellOut: boolean;
  /** The source's version, as in versioned comments. */
  readonly sourceVersion: number;
  /** The source's setting. With 1 it stores all names in lower case. */
  readonly lowerCaseTableNames: 0 | 1 | 2;
  /** The target's. */
  readonly foldName: NameFolding;
  /** The source's collations by number. */
  readonly collationNames: ReadonlyMap<number, string>;
  /** The task's time zone, for statements logged without one. */
  readonly timezone: string;
  readonly log: Logger;
  readonly clock: Pick<World["clock"], "sleep">;
  /** Makes a saved or forgotten record of an online tool durable. */
  readonly saveOnline: (record: OnlineDdlRecord, isForgotten: boolean) => Promise<void>;
  /** Applies everything before the statement and records in the checkpoint that it may have started. */
  readonly beforeExecute: () => Promise<void>;
  /** After `beforeExecute`, where the statement's transaction begins. */
  readonly applied: () => Position;
}

export interface DdlOutcome {
  /** Structures that changed: to be kept with the checkpoint. */
  readonly changes: readonly TrackedChange[];
  /** Statements that ran in the target. */
  readonly executed: number;
  /** To be committed with the checkpoint after the statement. */
  readonly statements: readonly string[];
  /** Names that now stand for a table whose structure is not known. */
  readonly outdated?: readonly { readonly schema: string; readonly table: string }[];
}

export const nothingDone: DdlOutcome = { changes: [], executed: 0, statements: [] };

export function merge(outcomes: readonly DdlOutcome[]): DdlOutcome {
  return {
    changes: outcomes.flatMap(({ changes }) => changes),
    executed: outcomes.reduce((sum, { executed }) => sum + executed, 0),
    statements: outcomes.flatMap(({ statements }) => statements),
    outdated: outcomes.flatMap(({ outdated = [] }) => outdated),
  };
}
