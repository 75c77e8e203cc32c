/** How a group changes when a shard asks, finishes its run, or turns up with rows. Repeating any of these changes nothing. */
import { dmErrors } from "../../errors.ts";
import { decide, isAhead, retiredColumn, sameAs, versionAfter, type Waiter } from "./decide.ts";
import {
  type AlterRequest,
  emptyGroup,
  type Group,
  isShard,
  type Member,
  memberOf,
  missedBy,
  type Request,
  type Rules,
  type Run,
  type Shard,
  type StatementPlace,
  shardName,
  type TableRef,
  tableName,
  textOf,
  withMember,
  withoutMembers,
} from "./group.ts";
import { columnOf, indexOf, nameOf, type Structure, signatureOf } from "./structure.ts";
import type { Verdict } from "./verdict.ts";

export interface Question {
  readonly shard: Shard;
  readonly place: StatementPlace;
  readonly request: Request;
  /** By an operator or an event filter: the shard changes, and the target does not. */
  readonly isSkipped: boolean;
}

export interface Answer {
  readonly group: Group;
  readonly verdict: Verdict;
}

const historyMax = 100;

/** Of a table that is dropped, emptied or renamed before the task has seen it. */
const noStructure: Structure = { columns: [], indexes: [], foreignKeys: [], checks: [], charset: "", collation: "" };

export const isUnseen = ({ structure }: Member): boolean => structure.columns.length === 0;

export function ask(before: Group, question: Question, rules: Rules): Answer {
  const { shard, place, request } = question;
  const last = before.passed.find(({ source }) => source === shard.source);
  if (last?.statement === place.statement && last.parts.includes(partKey(place, shard)))
    return { group: before, verdict: { kind: "pass" } };
  const known = memberOf(before, shard);
  // A table that the task has never seen must not take the rows of another with it.
  const isStranger = known === undefined && request.kind !== "alter" && request.kind !== "create";
  const hasNoEffect = question.isSkipped || request.kind === "rename" || (before.members.length > 0 && request.kind !== "truncate");
  if (isStranger && hasNoEffect) return { group: before, verdict: { kind: "pass" } };
  const isRepeat = known?.waiting?.place.statement === place.statement && sameText(known.waiting.request, request) && !question.isSkipped;
  const start = isRepeat ? before : withdraw(before, shard);
  const turn = start.members.reduce((most, { waiting }) => Math.max(most, waiting?.turn ?? 0), 0) + 1;
  const waiting = { turn, ...(isRepeat ? known.waiting : {}), place, request, ...(question.isSkipped ? { ruling: "skip" as const } : {}) };
  const member: Waiter = { ...asking(start, shard, request, isRepeat), waiting };
  const group = withMember(start, member);
  const verdict = decide(group, member, rules);
  switch (verdict.kind) {
    case "pass":
      return { group: passed(group, member, null), verdict };
    case "run":
      return { group: { ...group, running: { shard, steps: verdict.steps, isJoint: verdict.isJoint } }, verdict };
    case "wait":
      return { group, verdict };
    case "refuse":
      return { group: withdraw(start, shard), verdict };
  }
}

/** DROP DATABASE is one part for many tables. */
export const partKey = ({ part }: StatementPlace, table: TableRef): string => `${part} ${tableName(table)}`;

const sameText = (one: Request, other: Request): boolean => textOf(one) === textOf(other);

function asking(group: Group, shard: Shard, request: Request, isRepeat: boolean): Member {
  const known = memberOf(group, shard);
  if (request.kind === "create") return newMember(group, shard, request.structure);
  if (request.kind !== "alter") return known ?? newMember(group, shard, noStructure);
  if (known === undefined) return newMember(group, shard, request.before);
  const { isGuess: _, ...member } = known;
  return isRepeat ? member : { ...member, structure: request.before };
}

/** A shard with a structure that the target has left behind is expected to repeat the statements since then. */
function newMember({ history, version, members }: Group, { source, schema, table }: Shard, structure: Structure): Member {
  const signature = signatureOf(structure);
  const isCurrent = members.some(
    (other) => other.version === version && other.waiting?.request.kind !== "create" && signatureOf(other.structure) === signature,
  );
  const at = isCurrent ? -1 : history.findLastIndex(({ before }) => before === signature);
  return { source, schema, table, structure, version: at < 0 ? version : version - history.length + at, dropped: [] };
}

/** The shard no longer waits at its statement, nor runs it. */
export function withdraw(group: Group, shard: Shard): Group {
  const known = memberOf(group, shard);
  if (known?.waiting === undefined) return group;
  const { waiting, ...member } = known;
  const rest = withoutMembers(group, (other) => isShard(other, shard));
  return waiting.request.kind === "create" || isUnseen(member) ? rest : { ...withMember(group, member), running: rest.running };
}

/** The shard's statement has run in the target. */
export function finish(group: Group, shard: Shard): Group {
  const { running } = group;
  const member = memberOf(group, shard);
  if (running === null || !isShard(running.shard, shard) || member?.waiting === undefined) return group;
  return passed({ ...group, running: null }, { ...member, waiting: member.waiting }, running);
}

function passed(before: Group, { waiting: { place, request }, ...member }: Waiter, run: Run | null): Group {
  const { source } = member;
  const { statement } = place;
  const last = before.passed.find((each) => each.source === source);
  const parts = [...(last?.statement === statement ? last.parts : []), partKey(place, member)];
  const group = { ...before, passed: [...before.passed.filter((each) => each !== last), { source, statement, parts }] };
  const rest = withoutMembers(group, (other) => isShard(other, member));
  switch (request.kind) {
    case "create":
    case "truncate":
      return isUnseen(member) ? rest : withMember(group, member);
    case "rename":
      return withMember(rest, { ...member, ...request.to });
    case "drop":
    case "move":
      // Rows that stay behind are mixed with those of any later shard.
      return run !== null && rest.members.length === 0 ? { ...emptyGroup(group), passed: group.passed } : { ...rest, isMerged: true };
    case "alter":
      return tidied(run?.isJoint === true ? afterJointRun(group, member, request) : afterOwnChange(group, member, request, run));
  }
}

/** The others that waited need nothing but to be told, so the next statement can find them all at the new structure. */
function afterJointRun(group: Group, runner: Member, request: AlterRequest): Group {
  const version = group.version + 1;
  const retires = request.changes.flatMap((change) => change.retires);
  const isSame = sameAs(request);
  const members = group.members.map((each): Member => {
    const member = { ...each, dropped: each.dropped.filter((name) => !retires.includes(name)) };
    if (isShard(member, runner)) return { ...runner, dropped: member.dropped, structure: request.after, version };
    const { waiting } = member;
    if (waiting?.request.kind === "alter" && isSame(member))
      return { ...member, version, structure: waiting.request.after, waiting: { ...waiting, ruling: "skip" } };
    return isAhead(group, member, request) ? { ...member, version } : member;
  });
  const statement = { text: textOf(request), before: signatureOf(request.before), retires };
  return { ...group, members, version, lastRun: undefined, history: [...group.history, statement].slice(-historyMax) };
}

function afterOwnChange(group: Group, member: Member, request: AlterRequest, run: Run | null): Group {
  const late = versionAfter(group, member, request);
  const ran = request.changes.filter((_, at) => run?.steps[at] === "run");
  const gone = ran.flatMap(({ retires }) => retires);
  const isStillThere = (name: string) =>
    group.members.some((other) => !isShard(other, member) && (other.version < group.version || columnOf(other.structure, name)));
  const kept = request.changes.flatMap(({ effect }) => (effect.kind === "dropColumn" && isStillThere(effect.name) ? [effect.name] : []));
  const dropped = [...member.dropped, ...(late === null ? kept : [])].filter((name) => columnOf(request.after, name) === undefined);
  const next = withMember(group, { ...member, structure: request.after, version: late ?? member.version, dropped: [...new Set(dropped)] });
  const added = ran.flatMap(({ sql, effect }) => (effect.kind === "addColumn" ? [{ column: nameOf(effect.column), sql }] : []));
  return {
    ...next,
    members: next.members.map((each) => ({ ...each, dropped: each.dropped.filter((name) => !gone.includes(name)) })),
    additions: [...next.additions, ...added],
    lastRun: lastRunAfter(next, request, run),
  };
}

function lastRunAfter({ lastRun, members }: Group, { changes, after }: AlterRequest, run: Run | null): Group["lastRun"] {
  const effects = changes.filter((_, at) => run !== null && run.steps[at] !== "skip").map(({ effect }) => effect);
  const columns = effects.flatMap((effect) => ("column" in effect ? effect.column : []));
  const indexes = effects.flatMap((effect) => (effect.kind === "addIndex" ? (indexOf(after, effect.name) ?? []) : []));
  const latest = <T extends { readonly name: string }>(all: readonly T[], find: (structure: Structure, name: string) => T | undefined) =>
    [...new Map(all.map((each) => [nameOf(each), each])).values()].filter((each) =>
      members.some(({ structure }) => find(structure, nameOf(each)) !== undefined),
    );
  return {
    columns: latest([...(lastRun?.columns ?? []), ...columns], columnOf),
    indexes: latest([...(lastRun?.indexes ?? []), ...indexes], indexOf),
  };
}

function tidied(group: Group): Group {
  const isPartial = (column: string) => new Set(group.members.map(({ structure }) => columnOf(structure, column) === undefined)).size > 1;
  return { ...group, additions: group.additions.filter(({ column }) => isPartial(column)) };
}

/** Adds a shard that exists where its source starts to replicate. */
export function enrol(group: Group, shard: Shard, structure: Structure, isGuess: boolean): Group {
  if (memberOf(group, shard) !== undefined) return group;
  return withMember(group, { ...newMember(group, shard, structure), ...(isGuess ? { isGuess } : {}) });
}

/** Rows with this structure are about to be applied. Throws 36141 if their columns have come to mean others. */
export function admit(group: Group, shard: Shard, structure: Structure): Group {
  const known = memberOf(group, shard);
  const { isGuess, ...member } = known === undefined ? newMember(group, shard, structure) : { ...known, structure };
  const outdated = retiredColumn(missedBy(group, member), structure);
  if (outdated !== null) throw dmErrors.shardOutdated([shardName(shard), outdated.name, tableName(group)]);
  const isKnown = known !== undefined && isGuess !== true && signatureOf(known.structure) === signatureOf(structure);
  // After a restart, rows from before a statement may be read again while the shard waits at it.
  return isKnown || known?.waiting !== undefined ? group : withMember(group, member);
}
