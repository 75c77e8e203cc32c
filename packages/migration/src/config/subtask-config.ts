/**
 * One task on one source, with all defaults applied. Frozen and free of run-time state. `makeSubtasks` builds it from task.yaml and
 * source.yaml, `subtaskToToml` stores it, and the worker's `subtaskFromToml` combines it with the source's current configuration.
 */
import type { Secret } from "@skein/base";
import type { MysqlTls } from "@skein/mysql";

export type TaskMode = "full" | "incremental" | "all" | "dump" | "load" | "load&sync";
export type ShardMode = "" | "pessimistic" | "optimistic";

export interface DbConfig {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** In clear: decrypted where it was encrypted. */
  readonly password: Secret;
  /** Session variables, as text. */
  readonly session: Readonly<Record<string, string>>;
  readonly tls: MysqlTls | null;
}

export interface TablePattern {
  readonly schema: string;
  /** "" is the whole schema. */
  readonly table: string;
}

export interface TableFilterRules {
  readonly doDbs: readonly string[];
  readonly ignoreDbs: readonly string[];
  readonly doTables: readonly TablePattern[];
  readonly ignoreTables: readonly TablePattern[];
}

export interface RouteRule {
  readonly schemaPattern: string;
  readonly tablePattern: string;
  readonly targetSchema: string;
  readonly targetTable: string;
  readonly extractTable: { readonly regexp: string; readonly column: string } | null;
  readonly extractSchema: { readonly regexp: string; readonly column: string } | null;
  readonly extractSource: { readonly regexp: string; readonly column: string } | null;
}

export interface EventFilterRule {
  readonly schemaPattern: string;
  readonly tablePattern: string;
  readonly events: readonly string[];
  readonly sqlPatterns: readonly string[];
  readonly action: "Do" | "Ignore" | "Error";
}

export interface ExpressionFilterRule {
  readonly name: string;
  readonly schema: string;
  readonly table: string;
  readonly insertValueExpr: string;
  readonly updateOldValueExpr: string;
  readonly updateNewValueExpr: string;
  readonly deleteValueExpr: string;
}

export interface DumperConfig {
  readonly threads: number;
  /** Bytes per data file. */
  readonly chunkFilesizeBytes: number;
  /** As written: `64`, `64M`. */
  readonly chunkFilesize: string;
  /** Bytes per INSERT; 0 selects the default of 1,000,000. */
  readonly statementSizeBytes: number;
  /** Rows per chunk; with 0, the copy chooses by the size of the table. */
  readonly rows: number;
  readonly where: string;
  readonly skipTzUtc: boolean;
  readonly extraArgs: string;
}

export interface LoaderConfig {
  readonly poolSize: number;
  /** With the task's suffix. */
  readonly dir: string;
  readonly importMode: "logical" | "physical" | "import-into";
  /** Unset, it replaces every row but another shard's. */
  readonly onDuplicateLogical: "" | "replace" | "error" | "ignore";
  /** Kept for the file's sake; every import mode runs as the same copy. */
  readonly physical: {
    readonly onDuplicate: "none" | "manual";
    readonly sortingDir: string;
    readonly diskQuota: number;
    readonly checksum: "required" | "optional" | "off";
    readonly analyze: "required" | "optional" | "off";
    readonly rangeConcurrency: number;
    readonly compressKvPairs: string;
    readonly pdAddr: string;
  };
}

export interface SyncerConfig {
  readonly workerCount: number;
  readonly batch: number;
  readonly queueSize: number;
  readonly checkpointFlushIntervalMs: number;
  readonly compact: boolean;
  readonly multipleRows: boolean;
  readonly safeMode: boolean;
  readonly safeModeDurationMs: number;
  /** True if absent. */
  readonly compareRows?: boolean;
}

export interface ValidatorConfig {
  readonly mode: "none" | "fast" | "full";
  readonly workerCount: number;
  readonly validateIntervalMs: number;
  readonly checkIntervalMs: number;
  readonly rowErrorDelayMs: number;
  readonly metaFlushIntervalMs: number;
  readonly batchQuerySize: number;
  readonly maxPendingRowSize: string;
  readonly maxPendingRowCount: number;
}

export interface MetaConfig {
  readonly binlogName: string;
  readonly binlogPos: number;
  readonly binlogGtid: string;
}

export interface CheckerConfig {
  readonly checkEnable: boolean;
  readonly backoffRollbackMs: number;
  readonly backoffMaxMs: number;
  readonly checkIntervalMs: number;
  readonly backoffMinMs: number;
  readonly backoffJitter: boolean;
  readonly backoffFactor: number;
}

/** 0 and "" switch a check off. */
export interface ThrottleConfig {
  readonly sourceThreadsRunningMax: number;
  readonly targetThreadsRunningMax: number;
  readonly sourceQuery: string;
  readonly targetQuery: string;
}

export interface SubtaskConfig {
  readonly name: string;
  readonly mode: TaskMode;
  readonly shardMode: ShardMode;
  readonly strictOptimisticShardMode: boolean;
  readonly ignoreCheckingItems: readonly string[];
  /** The blocking findings that are intended, by name. */
  readonly accept?: string[] | undefined;
  readonly metaSchema: string;
  /** "" is the target's own; else an IANA name or `±hh:mm`. */
  readonly timezone: string;
  readonly caseSensitive: boolean;
  readonly onlineDdl: boolean;
  readonly shadowTableRules: readonly string[];
  readonly trashTableRules: readonly string[];
  /** A cutover starts replication in the opposite direction. */
  readonly reverse?: boolean | undefined;
  readonly cleanDumpFile: boolean;
  readonly collationCompatible: "loose" | "strict";
  readonly asyncCheckpointFlush: boolean;

  readonly sourceId: string;
  /** "" until the source's own configuration is put in. */
  readonly flavor: "" | "mysql" | "mariadb";
  readonly serverId: number;
  readonly enableGtid: boolean;
  readonly useRelay: boolean;
  readonly relayDir: string;
  readonly checker: CheckerConfig;
  readonly from: DbConfig;
  readonly to: DbConfig;

  /** Start point of incremental mode; null takes the source's position at the start. */
  readonly meta: MetaConfig | null;
  readonly routes: readonly RouteRule[];
  readonly filters: readonly EventFilterRule[];
  readonly blockAllowList: TableFilterRules;
  readonly expressionFilters: readonly ExpressionFilterRule[];
  readonly dumper: DumperConfig;
  readonly loader: LoaderConfig;
  readonly syncer: SyncerConfig;
  readonly validator: ValidatorConfig;
  readonly throttle?: ThrottleConfig | null;
  /** Where replication ends, as given to `--until`. */
  readonly until?: string | undefined;
  /** For a way back: the old side's collations that the new side has replaced, most common first. New tables get them too. */
  readonly formerCollations?: string[] | undefined;
  /** For a way back: the new side's tables, quoted, whose rows the task had filtered. They are meant to differ from the old side's. */
  readonly filteredTables?: string[] | undefined;

  /** The task's own part of the settings that its source extends; omitted if the source added nothing. */
  readonly own?: Pick<SubtaskConfig, "caseSensitive" | "filters">;
}

/** A task's settings for one source, without the source's own settings. */
export type TaskPart = Omit<SubtaskConfig, "flavor" | "serverId" | "enableGtid" | "useRelay" | "relayDir" | "checker" | "from" | "own">;

export const emptyTableFilter: TableFilterRules = { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [] };

/** Flags of the command that started the run. */
export interface StartOptions {
  /** `2024-01-02 15:04:05`; "" is none. Only the first start honours it. */
  readonly startTime: string;
  /** Overrides the configured duration when not null. */
  readonly safeModeDurationMs: number | null;
  readonly waitTimeOnStopMs: number;
  readonly origin?: Origin;
}

/** The end of the source's binlog when a task without a start position was started. */
export interface Origin {
  readonly file: string;
  readonly offset: number;
  readonly gtids: string | null;
  readonly server: string;
}
