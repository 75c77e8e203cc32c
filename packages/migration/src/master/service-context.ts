/** The methods of `pb.Master` as types, and what their commands work with. */

import type { TlsFiles, World } from "@skein/base";
import type { EtcdCluster, Metastore } from "@skein/metastore";
import type { Message } from "@skein/rpc";
import type { CheckOutcome } from "../check/check-task.ts";
import type { PasswordCipher } from "../config/crypto.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Leader } from "./leader.ts";
import type { WorkerClients } from "./worker-client.ts";

export type MasterMethod =
  | "StartTask"
  | "RestartTask"
  | "OperateTask"
  | "UpdateTask"
  | "QueryStatus"
  | "ShowDDLLocks"
  | "UnlockDDLLock"
  | "OperateWorkerRelayTask"
  | "PurgeWorkerRelay"
  | "CheckTask"
  | "OperateSource"
  | "RegisterWorker"
  | "OfflineMember"
  | "OperateLeader"
  | "ListMember"
  | "OperateSchema"
  | "GetSubTaskCfg"
  | "GetCfg"
  | "HandleError"
  | "GetMasterCfg"
  | "TransferSource"
  | "OperateRelay"
  | "StartValidation"
  | "StopValidation"
  | "GetValidationStatus"
  | "GetValidationError"
  | "OperateValidationError"
  | "UpdateValidation"
  | "RepairValidation"
  | "ClearValidationWarnings"
  | "Cutover"
  | "Encrypt"
  | "ListTaskConfigs"
  | "ListSourceConfigs";

export type MasterCall = (request: Message, signal?: AbortSignal) => Promise<Message>;

/** Requests may leave fields out; answers hold what is set (`wireSchema.complete` fills the rest). */
export type MasterService = Readonly<Record<MasterMethod, MasterCall>>;

export interface MasterParts {
  /** Runs the prechecks; counts limit how many items of a kind the text shows. */
  readonly checkTask: (
    subtasks: readonly SubtaskConfig[],
    options: {
      readonly errorCount: number;
      readonly warnCount: number;
      readonly startTime: string;
      readonly removesMeta?: boolean;
      readonly isRunning?: boolean;
      readonly started: readonly SubtaskConfig[];
      readonly stopped: readonly SubtaskConfig[];
      readonly signal: AbortSignal;
    },
  ) => Promise<CheckOutcome>;
  /** Drops what a task keeps in its target. */
  readonly removeMeta: (subtask: SubtaskConfig, signal: AbortSignal) => Promise<void>;
}

export interface ServiceContext {
  readonly world: World;
  readonly name: string;
  readonly advertiseAddr: string;
  readonly peerUrls: readonly string[];
  readonly configToml: string;
  readonly store: Metastore;
  /** Null when the store is embedded: this master is the only one. */
  readonly cluster: EtcdCluster | null;
  readonly workers: WorkerClients;
  readonly cipher: PasswordCipher;
  /** Handed to workers that register; null without a key. */
  readonly secretKey: Uint8Array | null;
  readonly tls?: TlsFiles;
  readonly parts: MasterParts;
  /** Waits a moment for a leader that is starting; throws 46001. Only the leader's methods are called on a leader. */
  readonly leader: () => Promise<Leader>;
  /** Shown by `query-status` without arguments; usually empty. */
  readonly notice: () => string;
  readonly evict: (isEvicted: boolean) => Promise<void>;
  /** The configuration of another master, asked there. */
  readonly masterConfigAt: (url: string, signal: AbortSignal) => Promise<string>;
}
