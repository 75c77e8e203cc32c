/** What `query-status` says about the locks that hold up a source, or wait for it. */
import type { Blocker, UnresolvedGroup } from "../../unit.ts";
import { type Circle, circleConflict } from "./circles.ts";
import { decide } from "./decide.ts";
import { type Group, isShard, lockId, type Member, type Request, type Rules, shardName, statementsOf, tableName, textOf } from "./group.ts";
import { arrivals, conflictOf, type LockConflict, unlockCommand, waitersOf } from "./locks.ts";

export interface Waits {
  /** The first lock that holds up this source; "" if none does. */
  readonly lockId: string;
  readonly blocker: Blocker | null;
  readonly conflict: LockConflict | null;
  readonly statements: readonly string[];
  readonly groups: readonly UnresolvedGroup[];
}

export const noWaits: Waits = { lockId: "", blocker: null, conflict: null, statements: [], groups: [] };

/** Scripts written for TiDB DM look for this text. */
const notReached = "this DM-worker doesn't receive any shard DDL of this group";
const namesShownMax = 5;

export function waitsOf(groups: readonly Group[], circles: readonly Circle[], source: string, rules: Rules): Waits {
  const all = groups.map((group) => waitsIn(group, circleConflict(circles, group), source, rules));
  const first = all.find(({ conflict }) => conflict !== null) ?? all.find(({ blocker }) => blocker !== null) ?? noWaits;
  return { ...first, statements: all.flatMap(({ statements }) => statements), groups: all.flatMap((each) => each.groups) };
}

/** The source's shards that would be told to wait again. */
export function stillWaiting(group: Group, source: string, rules: Rules): Member[] {
  // A thousand shards at one statement need one verdict, unless they differ in what it depends on.
  const verdicts = new Map<Request, Map<string, boolean>>();
  return waitersOf(group).filter((member) => {
    const { request, ruling } = member.waiting;
    if (member.source !== source || (group.running !== null && isShard(group.running.shard, member))) return false;
    const known = verdicts.get(request) ?? new Map<string, boolean>();
    const key = JSON.stringify([ruling, member.version, member.dropped]);
    const waits = known.get(key) ?? decide(group, member, rules).kind === "wait";
    verdicts.set(request, known.set(key, waits));
    return waits;
  });
}

function waitsIn(group: Group, circle: LockConflict | null, source: string, rules: Rules): Waits {
  const target = tableName(group);
  const isOwn = (member: Member) => member.source === source;
  const waiters = waitersOf(group);
  const own = waiters.filter(isOwn);
  const [first] = own;
  if (first === undefined) {
    const [other] = waiters;
    const isAwaited = rules.mode === "pessimistic" && other !== undefined && arrivals(group, other).awaited.some(isOwn);
    return isAwaited ? { ...noWaits, groups: [{ target, ddls: [], firstLocation: "", synced: [], unsynced: [notReached] }] } : noWaits;
  }
  const verdict = decide(group, first, rules);
  if (verdict.kind !== "wait") return noWaits;
  const id = lockId(rules.task, group);
  const { request, place } = first.waiting;
  const { arrived, awaited } = arrivals(group, first);
  const [synced, unsynced] = [arrived.filter(isOwn).map(tableName).sort(), awaited.filter(isOwn).map(tableName).sort()];
  const conflict = conflictOf(group, own, rules) ?? (circle !== null && isOwn(circle.shard) ? circle : null);
  const shown = conflict ?? conflictOf(group, waiters, rules) ?? circle;
  const more = verdict.awaited.length > namesShownMax ? ` and ${verdict.awaited.length - namesShownMax} more` : "";
  const names = `${verdict.awaited.toSorted().slice(0, namesShownMax).join(", ")}${more}`;
  const blocker =
    shown === null
      ? { what: `lock ${id}: ${shardName(first)} waits at ${textOf(request)} for ${names}`, nextStep: nextStep(group, first, rules) }
      : { what: shown.error.detail, nextStep: shown.error.workaround };
  const ddls = statementsOf(request);
  return {
    lockId: id,
    blocker,
    conflict,
    statements: unsynced.length === 0 ? ddls : [],
    groups: [{ target, ddls, firstLocation: place.location, synced, unsynced }],
  };
}

function nextStep(group: Group, member: Member, rules: Rules): string {
  if (group.running !== null) return `Wait until ${group.running.shard.source} has run its statement in the target.`;
  if (rules.absent.length > 0) return `Wait until ${rules.absent.join(", ")} has finished its copy, or start the task there.`;
  return `Run the statement on those shards. To go on without them, use \`${unlockCommand(group, member, rules)}\`.`;
}
