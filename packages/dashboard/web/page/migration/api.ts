/** The master's OpenAPI, and the parts of its answers that the page reads. 64-bit numbers are strings. */
import { requestsTo } from "../request.ts";

export const api = requestsTo("api/v1");
export const taskPath = (name: string): string => `/tasks/${encodeURIComponent(name)}`;
export const sourcePath = (name: string): string => `/sources/${encodeURIComponent(name)}`;

export interface Blocker {
  readonly what: string;
  readonly nextStep: string;
}

interface Problem {
  readonly ErrCode: number;
  readonly Message: string;
  readonly RawCause: string;
  readonly Workaround: string;
}

export interface Subtask {
  readonly name: string;
  readonly stage: string;
  readonly unit: string;
  readonly unresolvedDDLLockID: string;
  readonly result: { readonly errors: readonly Problem[] } | null;
  readonly warnings?: { readonly total: number; readonly first: readonly Problem[] } | null;
  readonly dump?: { readonly progress: string };
  readonly load?: { readonly progress: string };
  readonly sync?: { readonly syncerBinlog: string; readonly conflictMsg: string; readonly blockingDDLs: readonly string[] };
  readonly validation?: { readonly stage: string; readonly errorRowsStatus: string } | null;
  readonly differingRows: number;
  readonly detail: {
    readonly lagMs: string;
    readonly etaSeconds: string;
    readonly rowsPerSecond: number;
    readonly blockers: readonly Blocker[];
    readonly tables: readonly Readonly<Record<"source" | "target" | "finishedRows" | "totalRows" | "state", string>>[];
    readonly lagHistory: readonly { readonly time: number; readonly seconds: number }[];
  } | null;
}

export interface Source {
  readonly name: string;
  readonly address: string;
  readonly tasks: readonly string[];
  readonly worker: string;
  readonly blockers: readonly Blocker[];
  readonly subtasks: readonly Subtask[];
}

export interface Lock {
  readonly ID: string;
  readonly task: string;
  readonly mode: string;
  readonly owner: string;
  readonly DDLs: readonly string[];
  readonly synced: readonly string[];
  readonly unsynced: readonly string[];
  readonly conflict?: {
    readonly shard: string;
    readonly DDLs: readonly string[];
    readonly otherDDLs: readonly string[];
    readonly what: string;
    readonly nextStep: string;
  };
}

export interface Overview {
  readonly sources: readonly Source[];
  readonly locks: readonly Lock[];
}
