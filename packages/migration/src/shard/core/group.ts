/**
 * A group is a target table and its shards: the tables of all sources that are routed into it. It is a value that lives in one row of
 * the target. A worker that meets a shard's statement asks (`ask.ts`), and stores the next value in the same transaction.
 *
 *   ask ──▶ pass     the shard has its new structure; the target needs nothing
 *       ──▶ run      the asker has the target table to itself until `finish`
 *       ──▶ wait     the shard's later events are held back, and it asks again when the answer would be another
 *       ──▶ refuse   the task stops
 */
import { quoteTable } from "@skein/mysql";
import type { Change } from "./change.ts";
import type { Structure } from "./structure.ts";

export interface TableRef {
  readonly schema: string;
  readonly table: string;
}

export interface Shard extends TableRef {
  readonly source: string;
}

export interface AlterRequest {
  readonly kind: "alter";
  readonly before: Structure;
  readonly after: Structure;
  readonly changes: readonly Change[];
  /** The session's time zone, if a new default or partition bound depends on it. */
  readonly zone?: string;
}

export type Request =
  | AlterRequest
  | { readonly kind: "create"; readonly sql: string; readonly structure: Structure }
  /** `move`: renamed to a table of another group. */
  | { readonly kind: "drop" | "truncate" | "move"; readonly sql: string }
  | { readonly kind: "rename"; readonly sql: string; readonly to: TableRef };

/** One step of a logged statement. */
export interface StatementPlace {
  /** The same on every server of the source's topology. */
  readonly statement: string;
  readonly part: number;
  /** For `binlog skip -b`. */
  readonly position: string;
  /** For `query-status`. */
  readonly location: string;
}

export interface Waiting {
  readonly place: StatementPlace;
  readonly request: Request;
  /** Orders arrivals. */
  readonly turn: number;
  /** Decided already, by another shard's run or by `unlock`. */
  readonly ruling?: "run" | "skip";
}

export interface Member extends Shard {
  readonly structure: Structure;
  /** The structure is the target's from when the task started, since the binlog has not shown the shard's own yet. */
  readonly isGuess?: true;
  /** The number of the group's joint statements that it has passed. */
  readonly version: number;
  /** Columns that it has dropped and the target still has. */
  readonly dropped: readonly string[];
  readonly waiting?: Waiting;
}

/** A statement that ran once for all shards. */
export interface JointStatement {
  readonly text: string;
  /** The signature of the structure that it started from. */
  readonly before: string;
  readonly retires: readonly string[];
}

/**
 * For each change of an ALTER. `widen`: the target has the new column already, with a narrower type.
 * `replace`: it has another index under the new one's name.
 */
export type Step = "run" | "skip" | "widen" | "replace";

export interface Run {
  readonly steps: readonly Step[];
  /** It runs for all shards. */
  readonly isJoint: boolean;
}

export interface Group extends TableRef {
  readonly members: readonly Member[];
  /** The target table has had more than one shard. */
  readonly isMerged: boolean;
  /** A shard was dropped or emptied, and its rows have stayed. */
  readonly hasKeptRows?: true;
  readonly version: number;
  /** The last joint statements, up to `version`, for shards that come late. */
  readonly history: readonly JointStatement[];
  readonly running: (Run & { readonly shard: Shard }) | null;
  /** Each source's last statement, which it meets again if it is killed before its checkpoint. */
  readonly passed: readonly { readonly source: string; readonly statement: string; readonly parts: readonly string[] }[];
  /** The statements that added columns which some shards still lack. */
  readonly additions: readonly { readonly column: string; readonly sql: string }[];
  /**
   * What single shards have given the target since the last joint statement. The other shards do not show it: one that repeats their
   * statements takes the target through forms that they have left behind.
   */
  readonly lastRun?: Pick<Structure, "columns" | "indexes"> | undefined;
}

export interface Rules {
  readonly task: string;
  readonly mode: "pessimistic" | "optimistic";
  readonly isStrict: boolean;
  /** Sources that have not named their shards yet, because they are still copying or were never started. */
  readonly absent: readonly string[];
}

export function emptyGroup({ schema, table }: TableRef): Group {
  return { schema, table, members: [], isMerged: false, version: 0, history: [], running: null, passed: [], additions: [] };
}

export const isShard = (one: Shard, other: Shard): boolean =>
  one.table === other.table && one.schema === other.schema && one.source === other.source;

export const memberOf = (group: Group, shard: Shard): Member | undefined => group.members.find((member) => isShard(member, shard));

export const tableName = ({ schema, table }: TableRef): string => quoteTable(schema, table);
export const shardName = (shard: Shard): string => `${shard.source}-${tableName(shard)}`;
export const lockId = (task: string, target: TableRef): string => `${task}-${tableName(target)}`;

/** Those whose CREATE TABLE is still waiting have no rows in the target, so nobody waits for them. */
export function activeMembers({ members }: Group): Member[] {
  return members.filter(({ waiting }) => waiting?.request.kind !== "create");
}

export function withMember(group: Group, member: Member): Group {
  const isNew = memberOf(group, member) === undefined;
  const members = isNew ? [...group.members, member] : group.members.map((each) => (isShard(each, member) ? member : each));
  return { ...group, members, isMerged: group.isMerged || members.length > 1 };
}

export function withoutMembers(group: Group, isGone: (shard: Shard) => boolean): Group {
  const running = group.running !== null && isGone(group.running.shard) ? null : group.running;
  return { ...group, members: group.members.filter((member) => !isGone(member)), running };
}

/** The joint statements that the member has yet to pass. */
export function missedBy({ history, version }: Group, member: Member): readonly JointStatement[] {
  return member.version >= version ? [] : history.slice(member.version - version);
}

/** The changes that matter to the target. */
export const changesOf = ({ changes }: AlterRequest): Change[] => changes.filter(({ effect }) => effect.kind !== "none");

export function statementsOf(request: Request): string[] {
  return request.kind === "alter" ? changesOf(request).map(({ sql }) => sql) : [request.sql];
}

export const textOf = (request: Request): string => statementsOf(request).join("; ");
