/**
 * Locks that wait for each other. A waiting shard holds the tables that cascades join to it, so these cannot reach their own statements:
 *
 *   source a   ALTER parent (waits for b)  ···  ALTER child (held)
 *   source b   ALTER child  (waits for a)  ···  ALTER parent (held)
 *
 * Letting a held table go ahead would change what the cascades hit. Instead, one statement stops waiting, and all rows keep their order.
 */
import { type ColumnDefinition, typeFacts } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { defaultValue } from "../../sync/core/column-defaults.ts";
import { keyOf } from "../../sync/rows/core/table-key.ts";
import type { Change } from "./change.ts";
import { awaitedBy, decide, rivalsOf, sameAs, type Waiter } from "./decide.ts";
import {
  type AlterRequest,
  changesOf,
  type Group,
  lockId,
  type Member,
  memberOf,
  type Rules,
  shardName,
  statementsOf,
  tableName,
  textOf,
  withMember,
} from "./group.ts";
import type { Cause } from "./holds.ts";
import { harmOf, type LockConflict, unlockCommand, waitersOf } from "./locks.ts";
import { typeText } from "./structure.ts";
import { binlogWords, shellWord } from "./verdict.ts";

/** By source, then by the `keyOf` of the held table. */
export type HeldTables = ReadonlyMap<string, ReadonlyMap<string, Cause>>;

export interface Circle {
  readonly groups: readonly Group[];
  /** The statement that should stop waiting. Every worker picks the same. */
  readonly yielding: Stuck;
  /** Null if that statement can run early without an operator. */
  readonly conflict: LockConflict | null;
}

interface Stuck {
  readonly group: Group;
  readonly waiter: Waiter;
  readonly request: AlterRequest;
}

/** The lock waits for `late`, which is held while `holder` waits in the lock `next`. */
interface Link extends Stuck {
  readonly late: Member;
  readonly holder: Waiter;
  readonly next: Stuck;
}

/** Whether it is worth reading the holds. */
export const mayHaveCircles = (groups: readonly Group[]): boolean => groups.filter((group) => waitersOf(group).length > 0).length > 1;

/** No lock is in two of them. */
export function circlesOf(groups: readonly Group[], held: HeldTables, rules: Rules): Circle[] {
  const stuck = new Map(groups.flatMap((group) => stuckIn(group, rules)).map((each) => [tableName(each.group), each]));
  const links = new Map([...stuck.values()].map((each) => [each, linksOf(each, stuck, held)]));
  const circles: Circle[] = [];
  for (const start of stuck.values()) {
    const path = pathTo(start, start, links, new Set());
    if (path === null) continue;
    for (const { next } of path) links.delete(next);
    circles.push(circleOf(path, rules));
  }
  return circles;
}

export function circleConflict(circles: readonly Circle[], group: Group): LockConflict | null {
  return circles.find(({ groups }) => groups.includes(group))?.conflict ?? null;
}

/** Does what `unlock` does, unless the shard has moved on since the circle was seen. */
export function runEarly(group: Group, { waiter, request }: Stuck): Group {
  const member = memberOf(group, waiter);
  if (member?.waiting?.place.statement !== waiter.waiting.place.statement || member.waiting.ruling !== undefined) return group;
  if (!sameAs(request)(member) || rivalsOf(group, { ...member, waiting: member.waiting }).length > 0) return group;
  return withMember(group, { ...member, waiting: { ...member.waiting, ruling: "run" } });
}

/** A lock with a conflict of its own has other advice, and one with a ruling is about to move. */
function stuckIn(group: Group, rules: Rules): Stuck[] {
  const waiters = waitersOf(group);
  const [waiter] = waiters;
  if (waiter?.waiting.request.kind !== "alter" || group.running !== null || rules.absent.length > 0) return [];
  if (waiters.some(({ waiting }) => waiting.ruling !== undefined) || rivalsOf(group, waiter).length > 0) return [];
  const verdict = decide(group, waiter, rules);
  return verdict.kind === "wait" && verdict.conflict === null ? [{ group, waiter, request: waiter.waiting.request }] : [];
}

function linksOf(from: Stuck, stuck: ReadonlyMap<string, Stuck>, held: HeldTables): Link[] {
  return awaitedBy(from.group, from.request).flatMap((late) => {
    const cause = held.get(late.source)?.get(keyOf(late.schema, late.table));
    const next = cause === undefined ? undefined : stuck.get(tableName(cause.target));
    if (cause === undefined || next === undefined || next === from) return [];
    const holder = memberOf(next.group, { ...cause.shard, source: late.source });
    // The stored hold may be one for an earlier statement.
    if (holder?.waiting?.place.position !== `${cause.start.file}:${cause.start.offset}` || !sameAs(next.request)(holder)) return [];
    return [{ ...from, late, holder: { ...holder, waiting: holder.waiting }, next }];
  });
}

function pathTo(end: Stuck, from: Stuck, links: ReadonlyMap<Stuck, readonly Link[]>, seen: Set<Stuck>): Link[] | null {
  seen.add(from);
  for (const link of links.get(from) ?? []) {
    const rest = link.next === end ? [] : seen.has(link.next) ? null : pathTo(end, link.next, links, seen);
    if (rest !== null) return [link, ...rest];
  }
  return null;
}

function circleOf(path: readonly Link[], rules: Rules): Circle {
  // The shard to release is one that holds a table, which need not be the first at its statement.
  const links = path.map((link, at) => ({ ...link, waiter: (path.at(at - 1) as Link).holder }));
  const groups = links.map(({ group }) => group);
  const harmless = links.find(({ request }) => changesOf(request).every(fitsEarlierRows));
  if (harmless !== undefined) return { groups, yielding: harmless, conflict: null };
  const sides = links.map(
    ({ group, waiter, request, late }) =>
      `in ${lockId(rules.task, group)}, ${shardName(waiter)} waits at ${textOf(request)} for ${shardName(late)}`,
  );
  const error = dmErrors.shardCircle([sides.join("; ")]);
  const options = [...ways, () => error.workaround].flatMap((advise) => links.map((link) => ({ link, advice: advise(link, rules) })));
  const { link: yielding, advice } = options.find((option) => option.advice !== null) as { link: Link; advice: string };
  return {
    groups,
    yielding,
    conflict: {
      error: error.with({ workaround: advice }),
      shard: yielding.waiter,
      statements: statementsOf(yielding.request),
      others: statementsOf(yielding.next.request),
    },
  };
}

/** Whether a row from before the change gets the same values in the changed target as the shard's own ALTER will give it. */
function fitsEarlierRows({ effect }: Change): boolean {
  if (effect.kind === "addColumn") return hasConstantDefault(effect.column);
  if (effect.kind !== "widenColumn") return effect.kind === "addIndex" || effect.kind === "dropIndex";
  const { name } = effect.column.type;
  return name === "varchar" || /^(?:integer|decimal)$/.test(typeFacts[name].family);
}

const hasConstantDefault = (column: ColumnDefinition): boolean =>
  (column.nullable || column.defaultSql !== undefined) && defaultValue(column) !== undefined;

/** The safest first. Each gives null for a statement that it does not suit. */
const ways: readonly ((link: Link, rules: Rules) => string | null)[] = [skipDrop, renameEarly, unlockEarly];

/** The shard then counts as ahead, and the others run the statement without it. */
function skipDrop({ waiter, request }: Link, { task }: Rules): string | null {
  const isOptional = (name: string) => request.before.columns.some((each) => each.name.toLowerCase() === name && hasConstantDefault(each));
  if (!changesOf(request).every(({ effect }) => effect.kind === "dropColumn" && isOptional(effect.name))) return null;
  const command = `dmctl binlog skip ${binlogWords(task, waiter.source, waiter.waiting.place.position)}`;
  return `Please use \`${command}\`. The target drops the column when the other shards do.`;
}

/** Rows are logged without names, so the late shard's can be read with the new ones at once. */
function renameEarly({ group, request, late, holder }: Link, { task }: Rules): string | null {
  const layout = ({ columns }: AlterRequest["before"]) => JSON.stringify(columns.map((each) => [typeText(each), each.type.charset]));
  const isRename = ({ effect, sql }: Change) => effect.kind === "together" && effect.reason === "rename" && !/ (?:AFTER|FIRST)\b/.test(sql);
  const reuses = harmOf(request) !== null;
  if (reuses || !changesOf(request).every(isRename) || layout(request.before) !== layout(request.after)) return null;
  const statements = statementsOf(request).map((sql) => shellWord(sql.replace(tableName(group), () => tableName(late))));
  const command = `dmctl binlog inject ${binlogWords(task, late.source, holder.waiting.place.position)} ${statements.join(" ")}`;
  const skip = `dmctl binlog skip ${shellWord(task)} -s ${shellWord(late.source)}`;
  return `Please use \`${command}\`. The task then stops at that shard's own rename: pass it with \`${skip}\`.`;
}

function unlockEarly({ group, waiter, request, late }: Link, rules: Rules): string | null {
  if (harmOf(request) !== null || request.changes.some(({ retires }) => retires.length > 0)) return null;
  const outcome = `The statement then runs before the remaining rows of ${shardName(late)}, which must fit the new structure.`;
  return `Please use \`${unlockCommand(group, waiter, rules)}\`. ${outcome}`;
}
