/** The system variables that statements act on, parsed. Immutable. A plan is reused only under equal settings. */
export interface Settings {
  /** Upper case, with ANSI and TRADITIONAL expanded. */
  readonly sqlMode: ReadonlySet<string>;
  /** STRICT_TRANS_TABLES or STRICT_ALL_TABLES. */
  readonly isStrict: boolean;
  readonly timeZone: string;
  readonly clientCharset: string;
  readonly resultsCharset: string;
  readonly connectionCollation: string;
  readonly serverCollation: string;
  /** Replaces the character set of the current database as that of loaded files. */
  readonly databaseCharset?: string | undefined;
  readonly autocommit: boolean;
  /** The session's own isolation level is this or lower. */
  readonly isReadCommitted: boolean;
  readonly foreignKeyChecks: boolean;
  readonly autoIncrementIncrement: number;
  readonly autoIncrementOffset: number;
  readonly groupConcatBytesMax: number;
  readonly recursionDepthMax: number;
  /** What a statement's operators may hold together before they spill to disk. */
  readonly memoryBytesMax: number;
  readonly rowLockWaitMs: number;
  readonly schemaLockWaitMs: number;
  /** For queries; 0 is no limit. */
  readonly executionMsMax: number;
  /** Null is no limit. */
  readonly selectRowsMax: number | null;
}
