/** What the SQL servers of one database agree on. It is kept apart from Storage and survives a loss of data there. */

export interface Cluster {
  /** Unique among all servers that ever ran. */
  readonly serverId: number;
  /** Lists this server in `servers` for as long as it lives. */
  register(info: ServerInfo): Promise<void>;
  servers(): Promise<readonly ServerInfo[]>;

  /**
   * Reserves `count` consecutive ids, all greater than `above` (default 0) and than any reserved before, and returns the first. A count of
   * 0 only raises the counter and returns the next id.
   */
  allocateIds(counter: string, count: number, above?: bigint): Promise<bigint>;
  dropCounter(counter: string): Promise<void>;

  /** Tells every server, this one included, that something has changed: "schema", "ddl-jobs", "accounts", … */
  notify(topic: string): Promise<void>;
  /** Calls `refresh` after notifications and when some may have been missed: one call at a time, and again if it rejects. */
  subscribe(topic: string, refresh: () => Promise<void>): Disposable;

  /** Unix milliseconds on the clock that orders commits. It never goes back. */
  now(): Promise<number>;

  /** Waits until this server is the one that has the role, such as "ddl". */
  campaign(role: string, signal: AbortSignal): Promise<Ownership>;
  hasOwner(role: string): Promise<boolean>;
}

export interface ServerInfo {
  readonly host: string;
  readonly port: number;
  readonly statusPort: number;
  readonly version: string;
  readonly startedAtMs: number;
}

/** Disposing of it resigns. An owner may learn late that it was replaced, so it must guard each step with a transaction. */
export interface Ownership extends AsyncDisposable {
  readonly lost: AbortSignal;
}
