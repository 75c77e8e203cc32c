/** Groups as operators see them: locks, and what `unlock` does to one. */
import { dmErrors } from "../../errors.ts";
import { awaitedBy, decide, isWaiting, retiredColumn, rivalsOf, type Waiter } from "./decide.ts";
import {
  type AlterRequest,
  activeMembers,
  type Group,
  lockId,
  type Member,
  memberOf,
  missedBy,
  type Rules,
  type Shard,
  shardName,
  statementsOf,
  textOf,
  withMember,
} from "./group.ts";
import { columnOf, nameOf, type Structure, typeText } from "./structure.ts";
import { type Conflict, remedy, shellWord } from "./verdict.ts";

export interface Lock {
  readonly id: string;
  readonly owner: string;
  readonly statements: readonly string[];
  /** Sources in pessimistic mode, shards in optimistic mode. */
  readonly synced: readonly string[];
  readonly unsynced: readonly string[];
  readonly conflict: LockConflict | null;
}

export interface LockConflict extends Conflict {
  readonly shard: Waiter;
  readonly statements: readonly string[];
}

/** In the order of their arrival, but new shards last: they only wait for the outcome. */
export function waitersOf(group: Group): Waiter[] {
  const isNew = ({ waiting }: Waiter) => Number(waiting.request.kind === "create");
  return group.members.filter(isWaiting).sort((one, other) => isNew(one) - isNew(other) || one.waiting.turn - other.waiting.turn);
}

/** Whether it may have a lock. */
export function isOpen(group: Group): boolean {
  return group.members.some(({ waiting }) => waiting !== undefined) || lacking(group).length > 0;
}

/** The shards that have reached the waiter's statement, and the others. */
export function arrivals(group: Group, { waiting: { request } }: Waiter): { readonly arrived: Member[]; readonly awaited: Member[] } {
  const awaited = request.kind === "alter" ? awaitedBy(group, request) : [];
  const isAwaited = new Set(awaited);
  return { arrived: group.members.filter((member) => !isAwaited.has(member)), awaited };
}

export function conflictOf(group: Group, waiters: readonly Waiter[], rules: Rules): LockConflict | null {
  // Shards at the same statement get the same verdict.
  for (const waiter of new Map(waiters.toReversed().map((each) => [each.waiting.request, each])).values()) {
    const verdict = decide(group, waiter, rules);
    if (verdict.kind === "wait" && verdict.conflict !== null)
      return { ...verdict.conflict, shard: waiter, statements: statementsOf(waiter.waiting.request) };
  }
  return null;
}

export function lockOf(group: Group, rules: Rules): Lock | null {
  const id = lockId(rules.task, group);
  const waiters = waitersOf(group);
  const [first] = waiters;
  const conflict = conflictOf(group, waiters, rules);
  const statements = first === undefined ? [] : statementsOf(first.waiting.request);
  if (rules.mode === "optimistic") {
    const awaited = first === undefined ? lacking(group) : conflict === null ? arrivals(group, first).awaited : waiters;
    if (first === undefined && awaited.length === 0) return null;
    const unsynced = new Set(awaited.map(shardName));
    const synced = group.members.map(shardName).filter((name) => !unsynced.has(name));
    const owner = conflict?.shard ?? first;
    const sides = { synced: synced.sort(), unsynced: [...unsynced, ...rules.absent].sort() };
    return { id, owner: owner === undefined ? "" : shardName(owner), statements: conflict?.statements ?? statements, ...sides, conflict };
  }
  if (first === undefined) return null;
  const { synced, unsynced } = sourcesAt(group, first, rules);
  // Until one source has brought all its shards to the statement, only its own status shows it.
  if (synced.length === 0 && conflict === null) return null;
  const owner = waiters.find(({ source }) => synced.includes(source)) ?? first;
  return { id, owner: owner.source, statements, synced, unsynced, conflict };
}

function sourcesAt(group: Group, waiter: Waiter, { absent }: Rules): Pick<Lock, "synced" | "unsynced"> {
  const { arrived, awaited } = arrivals(group, waiter);
  const unsynced = new Set([...awaited.map(({ source }) => source), ...absent]);
  const synced = new Set(arrived.map(({ source }) => source).filter((source) => !unsynced.has(source)));
  return { synced: [...synced].sort(), unsynced: [...unsynced].sort() };
}

/** The shards that lack a column or an index of another. */
function lacking(group: Group): Member[] {
  const members = activeMembers(group);
  const partsOf = ({ columns, indexes }: Structure) => [
    ...columns.map((column) => `${nameOf(column)} ${typeText(column)}`),
    ...indexes.map(nameOf),
  ];
  const parts = new Map([...new Set(members.map(({ structure }) => structure))].map((structure) => [structure, partsOf(structure)]));
  // A guess is the target's structure, whose keys may differ on purpose.
  const all = new Set(members.flatMap(({ structure, isGuess }) => (isGuess === true ? [] : (parts.get(structure) ?? []))));
  const isComplete = new Map([...parts].map(([structure, own]) => [structure, [...all].every((part) => own.includes(part))]));
  return members.filter(({ structure }) => isComplete.get(structure) !== true);
}

export interface Unlocking {
  /** Pessimistic: the source that runs the statement; "" for the lock's owner. */
  readonly owner: string;
  /** The one shard to release; required in optimistic mode. */
  readonly shard: Shard | null;
  readonly action: "skip" | "exec";
  readonly isForced: boolean;
}

/** Gives one waiting shard its ruling, and returns that shard. Throws if this would lose a statement or put rows into wrong columns. */
export function unlock(group: Group, unlocking: Unlocking, rules: Rules): { readonly group: Group; readonly shard: Shard } {
  const id = lockId(rules.task, group);
  if (!isOpen(group)) throw dmErrors.lockMissing([id]);
  const waiter = unlocking.shard === null ? ownerOf(group, unlocking.owner, rules) : waiterOf(group, unlocking.shard, id);
  const { request } = waiter.waiting;
  const runs = request.kind !== "create" && (unlocking.shard === null || unlocking.action === "exec");
  if (runs) {
    const [rival] = unlocking.shard === null ? rivalsOf(group, waiter) : [];
    if (rival !== undefined) {
      const sides = [`${shardName(waiter)} has ${textOf(request)}`, `${shardName(rival)} has ${textOf(rival.waiting.request)}`] as const;
      const workaround = `Nothing was unlocked, because the second statement would be lost. ${remedy(rules.task, rival)}`;
      throw dmErrors.shardDdlDifferent([id, ...sides]).with({ workaround });
    }
    const { awaited } = arrivals(group, waiter);
    if (request.kind === "alter" && !unlocking.isForced) refuseReusedName(group, request, awaited);
    const [late] = [...awaited.map(shardName), ...rules.absent];
    const harm = late === undefined || unlocking.isForced ? null : request.kind === "alter" ? harmOf(request) : "may remove its rows";
    if (harm !== null) {
      throw dmErrors.lockResolving([`${late} has not reached ${textOf(request)}, which ${harm}`]).with({
        workaround: "Nothing was unlocked. Please wait for it, or use `--force-remove` if it will send no more rows.",
      });
    }
  }
  return { group: withMember(group, { ...waiter, waiting: { ...waiter.waiting, ruling: runs ? "run" : "skip" } }), shard: waiter };
}

/** An earlier unlock has taken a column from a shard that is left behind. A new one of that name would hide the loss. */
function refuseReusedName(group: Group, request: AlterRequest, awaited: readonly Member[]): void {
  for (const member of awaited) {
    const name = retiredColumn(missedBy(group, member), member.structure, request.after)?.name;
    if (name === undefined || columnOf(request.before, name) !== undefined) continue;
    throw dmErrors
      .lockResolving([`${shardName(member)} still has a column ${name}, whose values ${textOf(request)} would not bring back`])
      .with({
        workaround:
          "Nothing was unlocked. Please wait for it. If it ran the statement before its copy, use `--force-remove`, and then `validation repair --all-rows`.",
      });
  }
}

/** The command that runs the waiter's statement without the other shards. */
export function unlockCommand(group: Group, { source, schema, table }: Shard, { task, mode }: Rules): string {
  const shard = mode === "optimistic" ? ` -s ${shellWord(source)} -d ${shellWord(schema)} -t ${shellWord(table)} -a exec` : "";
  return `dmctl shard-ddl-lock unlock ${shellWord(lockId(task, group))}${shard}`;
}

/** What could happen to the rows of a shard that is left behind, without any error. */
export function harmOf({ changes, after }: AlterRequest): string | null {
  const reused = retiredColumn(changes, after)?.name;
  if (reused !== undefined) return `gives the name ${reused} to another column`;
  return changes.some(({ effect }) => effect.kind === "together" && effect.reason === "removesRows") ? "removes its rows too" : null;
}

function ownerOf(group: Group, wanted: string, rules: Rules): Waiter {
  const waiters = waitersOf(group);
  const [first] = waiters;
  if (first === undefined) throw dmErrors.lockMissing([lockId(rules.task, group)]);
  const awaited = new Set(arrivals(group, first).awaited);
  const candidates = waiters.filter((waiter) => !awaited.has(waiter));
  const source = wanted || (lockOf(group, rules)?.owner ?? first.source);
  const owner = candidates.find((waiter) => waiter.source === source);
  if (owner === undefined) throw dmErrors.lockOwner([source, [...new Set(candidates.map((waiter) => waiter.source))].sort()]);
  return owner;
}

function waiterOf(group: Group, shard: Shard, id: string): Waiter {
  const member = memberOf(group, shard);
  if (member === undefined) throw dmErrors.lockResolving([`lock ${id} has no shard ${shardName(shard)}; name one with -s, -d and -t`]);
  if (!isWaiting(member)) throw dmErrors.lockResolving([`shard ${shardName(shard)} of lock ${id} is not waiting, and has no conflict`]);
  return member;
}

/** Takes back a ruling that its shard has not acted on. */
export function relock(group: Group, shard: Shard): Group {
  const member = memberOf(group, shard);
  if (member?.waiting?.ruling !== "run" || group.running !== null) return group;
  const { ruling: _, ...waiting } = member.waiting;
  return withMember(group, { ...member, waiting });
}
