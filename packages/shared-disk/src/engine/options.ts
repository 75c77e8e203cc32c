import type { World } from "@skein/base";
import type { Cluster, Storage } from "@skein/sql";
import type { Address } from "../config/address.ts";
import type { View } from "../dcr/core/view.ts";
import type { Requests } from "../latches/page-cache.ts";
import type { Silence } from "../link/link.ts";
import type { DataFile, LogFile } from "../pages/files.ts";
import type { Archive } from "../redo/log-ring.ts";
import type { Language } from "../text.ts";

export interface EngineOptions {
  readonly world: World;
  readonly seqno: number;
  /** The MAL address of a node, this one included. */
  readonly addressOf: (seqno: number) => Address;
  readonly data: DataFile;
  /** The redo files of all nodes, by seqno. Asked at the start and for each recovery. The engine closes no files. */
  readonly logs: () => Promise<ReadonlyMap<number, readonly LogFile[]>>;
  readonly cacheBytes: number;
  /** Of the errors that statements get. Default English. */
  readonly language?: Language;
  /** Gets redo in order before its space is reused, also that of lost nodes. After a crash, a position may come again. */
  readonly archive?: Archive;
  /** A recovery by this node in its first view ends a damaged log at the damage, and so may lose commits or parts of them. */
  readonly isSalvaging?: boolean;
  /** Told of each node whose log is cut. */
  readonly onSalvage?: (seqno: number) => void;
  /** Answers `askPeers`; both travel as JSON. A view change may repeat a request. */
  readonly answer?: (request: unknown) => unknown;
  /** The node cannot continue, for example because its redo cannot be written. */
  readonly halt: (error: unknown) => void;
}

/** Calls wait until the first view is in force, and during recoveries. Disposing of the engine writes nothing. */
export interface SharedEngine extends AsyncDisposable {
  readonly storage: Storage;
  readonly cluster: Cluster;
  /** When it resolves, the logs of lost nodes are no longer needed. */
  changeView(view: View, signal: AbortSignal): Promise<void>;
  /** Writes this node's changes to the data file and archives its redo. */
  checkpoint(): Promise<void>;
  /** Holds this node's commits, empties its log, and runs `work`, which may move the log to other files. If that fails, the node halts. */
  withEmptyLog(work: (log: { reshape(files: readonly LogFile[]): Promise<void> }) => Promise<void>): Promise<void>;
  /** The answers of all other members. */
  askPeers(request: unknown): Promise<unknown[]>;
  /** Of all other members. */
  silences(): Silence[];
  status(): EngineStatus;
}

export interface EngineStatus {
  readonly lsn: number;
  readonly log: { readonly checkpoint: number; readonly durable: number; readonly capacityBytes: number };
  /** Of the first change since this node's last checkpoint. */
  readonly oldestLsn: number | null;
  /** This node reads no older snapshot. */
  readonly floorLsn: number;
  /** By seqno: the LSN after the recovery that followed its last loss. */
  readonly crashLsns: Readonly<Record<number, number>>;
  readonly staleMessageCount: number;
  /** On the control node: the requests for latches that are under way. One for each page is being served. */
  readonly claims: readonly { readonly page: number; readonly seqno: number; readonly isExclusive: boolean; readonly isServed: boolean }[];
  readonly lockCounts: Readonly<Record<"granted" | "waits" | "deadlocks", number>>;
  /** In the order in which they came into the cache. */
  readonly latches: readonly { readonly page: number; readonly isExclusive: boolean; readonly lsn: number; readonly isDirty: boolean }[];
  /** This node's transactions that hold or await row locks. */
  readonly transactions: readonly {
    readonly id: number;
    readonly sessionId: number | undefined;
    readonly lockCount: number;
    readonly waitsFor: number | null;
    readonly waitMs: number;
  }[];
  readonly requests: Readonly<Requests>;
}
