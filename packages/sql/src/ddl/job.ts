/** A schema change as stored data: everything that any server needs to finish it or to roll it back. */
import type { SqlError } from "@skein/expression";
import type { CatalogChange, CatalogState, Gate, JobEntry, Stored, TableEntry } from "../catalog/entry.ts";
import type { Settings } from "../context/settings.ts";

/** `publish` and `gate` are recorded together with the job's position. All other steps are safe to repeat. */
export type Step =
  /** Opens the job's gates. `filledTable` has data that older snapshots lack. */
  | ({ readonly kind: "publish"; readonly filledTable?: number | undefined } & CatalogChange)
  | { readonly kind: "gate"; readonly gate: Gate }
  /** Waits until every server, and every transaction that uses the job's tables, has seen the steps so far. */
  | { readonly kind: "sync" }
  | { readonly kind: "allocate" | "discard"; readonly tables: readonly TableData[] }
  /** Raises AUTO_INCREMENT to a number, to where another counter stands, or past the rows of a table. */
  | { readonly kind: "raiseCounter"; readonly counterId: number; readonly next: bigint | { readonly counterId: number } | TableEntry }
  | FillStep
  | CopyStep
  | SelectStep
  | ValidateStep;

export interface TableData {
  readonly tableId: number;
  readonly indexIds: readonly number[];
  readonly withRows: boolean;
  readonly counterId?: number | undefined;
}

export interface FillStep {
  readonly kind: "fill";
  readonly tableId: number;
  readonly indexIds: readonly number[];
}

/** Columns are matched by id. */
export interface CopyStep {
  readonly kind: "copy";
  readonly tableId: number;
  readonly target: TableEntry;
}

/** Fills a new table with the result of a query. Columns are matched by name. */
export interface SelectStep {
  readonly kind: "select";
  readonly target: TableEntry;
  readonly sql: string;
  readonly database: string | null;
  /** The query then reads a snapshot and takes no locks. */
  readonly isReadCommitted?: boolean;
}

/** Fails if a query finds a row in the table as it is about to be. */
export interface ValidateStep {
  readonly kind: "validate";
  readonly target: TableEntry;
  readonly probes: readonly { readonly sql: string; readonly error: StoredError }[];
}

export type StoredError = Pick<SqlError, "errno" | "sqlState" | "message">;

/** Until the first step of `commit` is recorded, a failure or a cancellation leads to `undo`. */
export interface Phases {
  readonly prepare: readonly Step[];
  readonly commit: readonly Step[];
  readonly undo: readonly Step[];
}

export interface JobSubject {
  /** Such as `add index`. */
  readonly type: string;
  readonly database: string;
  readonly table: string;
}

export interface JobPlan {
  readonly subject: JobSubject;
  readonly phases: Phases;
  /** The existing tables that gates apply to. */
  readonly tableIds: readonly number[];
}

/** A lower-case name that no other job may touch. Without a table it covers the database. */
export interface Claim {
  readonly database: string;
  readonly table: string | undefined;
}

export interface Job extends JobEntry, JobPlan {
  readonly claims: readonly Claim[];
  readonly sql: string;
  readonly settings: Omit<Settings, "sqlMode"> & { readonly sqlMode: readonly string[] };
  readonly startedAtMs: number;
  /** What NOW() gives in its session, which may have set `timestamp`. Absent in a job that an older server has stored. */
  readonly nowMicros?: number;
  /** The lease of the server that runs the job. */
  readonly owner: number;
  readonly phase: keyof Phases;
  /** The steps of the phase that are known to be done. */
  readonly position: number;
  readonly error?: StoredError | undefined;
}

export const storedError = ({ errno, sqlState, message }: SqlError): StoredError => ({ errno, sqlState, message });

export function jobIn(state: CatalogState, id: number): Stored<Job> | undefined {
  const entry = state.entries.get(id);
  return entry?.kind === "job" ? (entry as Stored<Job>) : undefined;
}

export function jobsIn(state: CatalogState): Stored<Job>[] {
  return [...state.entries.values()].filter((entry): entry is Stored<Job> => entry.kind === "job");
}

export function claimsOverlap(left: readonly Claim[], right: readonly Claim[]): boolean {
  const overlap = (a: Claim, b: Claim) =>
    a.database === b.database && (a.table === undefined || b.table === undefined || a.table === b.table);
  return left.some((a) => right.some((b) => overlap(a, b)));
}
