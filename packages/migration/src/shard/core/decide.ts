/** The verdict for a waiting shard, from the group as it is now (SPEC.md). */
import { dmErrors } from "../../errors.ts";
import {
  type AlterRequest,
  activeMembers,
  changesOf,
  type Group,
  isShard,
  type JointStatement,
  lockId,
  type Member,
  missedBy,
  type Request,
  type Rules,
  shardName,
  statementsOf,
  tableName,
  textOf,
  type Waiting,
} from "./group.ts";
import { optimisticVerdict } from "./optimistic.ts";
import { columnOf, hasSameColumns, nameOf, type Structure, signatureOf } from "./structure.ts";
import { type Conflict, remedy, shellWord, type Verdict, waitFor } from "./verdict.ts";

export type Waiter = Member & { readonly waiting: Waiting };

const pass: Verdict = { kind: "pass" };

export function decide(group: Group, member: Waiter, rules: Rules): Verdict {
  const { request, ruling } = member.waiting;
  const { running } = group;
  if (running !== null && isShard(running.shard, member)) return { kind: "run", steps: running.steps, isJoint: running.isJoint };
  if (ruling === "skip" || request.kind === "rename") return pass;
  const settled = group.isMerged ? settledVerdict(group, member, request) : null;
  if (settled !== null) return settled;
  if (running !== null) return waitFor([shardName(running.shard)]);
  if (request.kind === "create") return createVerdict(group, member, request.structure, rules);
  if (rules.absent.length > 0 && ruling !== "run") return waitFor(rules.absent);
  if (request.kind !== "alter") return { kind: "run", steps: [], isJoint: false };
  if (!group.isMerged) return { kind: "run", steps: request.changes.map(() => "run"), isJoint: true };
  if (ruling === "run") return jointRun(request);
  const verdict = rules.mode === "optimistic" ? optimisticVerdict(group, member, request, rules) : null;
  return strictly(verdict ?? jointVerdict(group, member, request, rules), request, member, rules);
}

/** For a merged table, where the other shards make no difference. */
function settledVerdict(group: Group, member: Member, request: Request): Verdict | null {
  const names = [shardName(member), tableName(group)] as const;
  switch (request.kind) {
    case "create":
      return null;
    case "drop":
    case "rename":
      return pass;
    case "truncate":
    case "move":
      return { kind: "refuse", error: dmErrors.shardRowsMixed([request.kind === "move" ? "move" : "empty", ...names]) };
    case "alter": {
      const refused = request.changes.map(({ effect }) => effect).find((effect) => effect.kind === "refused");
      if (refused?.reason === "numbersRows") return { kind: "refuse", error: dmErrors.shardNumbers([...names]) };
      if (refused !== undefined) return { kind: "refuse", error: dmErrors.shardRowsMixed(["exchange rows of", ...names]) };
      return changesOf(request).length === 0 || versionAfter(group, member, request) !== null ? pass : null;
    }
  }
}

/** The member's version after a statement that ran before it came; null if the statement is another. */
export function versionAfter(group: Group, member: Member, request: AlterRequest): number | null {
  const missed = missedBy(group, member);
  const text = missed.length === 0 ? "" : textOf(request);
  const at = missed.findIndex((statement) => statement.text === text);
  if (at < 0 || retiredColumn(missed.slice(0, at), member.structure) !== null) return null;
  return group.version - missed.length + at + 1;
}

/** A column of all these structures that one of the statements took away. */
export function retiredColumn<T extends Pick<JointStatement, "retires">>(statements: readonly T[], ...structures: Structure[]) {
  for (const statement of statements) {
    const name = statement.retires.find((each) => structures.every((structure) => columnOf(structure, each) !== undefined));
    if (name !== undefined) return { name, statement };
  }
  return null;
}

/** A new shard with a column of its own waits for the statement that gives it to the others. */
function createVerdict(group: Group, member: Member, structure: Structure, { task }: Rules): Verdict {
  const others = activeMembers(group);
  if (others.length === 0) return { kind: "run", steps: [], isJoint: false };
  const isKnown = (name: string) => others.some((other) => columnOf(other.structure, name) !== undefined);
  const column = structure.columns.find((each) => !isKnown(nameOf(each)));
  if (column === undefined || member.version < group.version) return pass;
  const isComing = ({ waiting }: Member) =>
    waiting?.request.kind === "alter" && columnOf(waiting.request.after, nameOf(column)) !== undefined;
  if (others.some(isComing)) return waitFor(others.filter((other) => !isComing(other)).map(shardName));
  const id = lockId(task, group);
  const where = `${shellWord(id)} -s ${shellWord(member.source)} -d ${shellWord(member.schema)} -t ${shellWord(member.table)}`;
  const error = dmErrors.shardGroupNewTable([shardName(member), column.name, tableName(group)]).with({
    workaround: `Please add the column to the other shards, or add it to the target table and use \`dmctl shard-ddl-lock unlock ${where}\`.`,
  });
  return waitFor(others.map(shardName), { error, others: [] });
}

function jointRun({ changes }: AlterRequest): Verdict {
  return { kind: "run", steps: changes.map(({ effect }) => (effect.kind === "none" ? "skip" : "run")), isJoint: true };
}

/** The statement runs once every shard has reached it. */
function jointVerdict(group: Group, member: Waiter, request: AlterRequest, rules: Rules): Verdict {
  const conflictWith = (whose: string, others: readonly string[]): Conflict => {
    const sides = [`${shardName(member)} has ${textOf(request)}`, `${whose} has ${others.join("; ")}`] as const;
    const id = lockId(rules.task, group);
    const error =
      rules.mode === "pessimistic" ? dmErrors.shardDdlDifferent([id, ...sides]) : dmErrors.optimisticLock([id, sides.join(", but ")]);
    return { error: error.with({ workaround: remedy(rules.task, member) }), others };
  };
  const outdated = retiredColumn(missedBy(group, member), member.structure);
  if (outdated !== null) return waitFor([], conflictWith("the target", [outdated.statement.text]));
  const awaited = awaitedBy(group, request);
  if (awaited.length === 0) return jointRun(request);
  if (hasRunWithout(group, request)) return pass;
  // The statement that came first stands, also for a shard that an operator has since given it.
  const turn = group.members
    .filter(sameAs(request))
    .reduce((first, { waiting }) => Math.min(first, waiting?.turn ?? first), member.waiting.turn);
  const rival = rivalsOf(group, member).find(({ waiting }) => waiting.turn < turn);
  return waitFor(awaited.map(shardName), rival === undefined ? null : conflictWith(shardName(rival), statementsOf(rival.waiting.request)));
}

/** The shards that have not reached the statement. */
export function awaitedBy(group: Group, request: AlterRequest): Member[] {
  const isSame = sameAs(request);
  return activeMembers(group).filter((other) => !isSame(other) && !isAhead(group, other, request));
}

/** Whether a member waits at this statement. */
export function sameAs(request: Request): (member: Member) => boolean {
  const text = textOf(request);
  return ({ waiting }) =>
    waiting !== undefined && waiting.ruling !== "skip" && (waiting.request === request || textOf(waiting.request) === text);
}

/** It was copied or created after the statement, so it need never meet it. After a rename, its rows would be in another column. */
export function isAhead(group: Group, member: Member, request: AlterRequest): boolean {
  const { before, after, changes } = request;
  if (member.isGuess === true || member.version < group.version) return false;
  if (changes.some(({ effect }) => effect.kind === "together" && effect.reason === "rename")) return false;
  if (signatureOf(member.structure) !== signatureOf(after)) return false;
  if (signatureOf(before) !== signatureOf(after)) return true;
  // Defaults and comments are not in the signature.
  return keepsValues(request) && hasSameColumns(member.structure, after) && !hasSameColumns(before, after);
}

/** A shard that counted as ahead runs the statement all the same, to no effect. The others will not come to it again. */
function hasRunWithout({ history }: Group, request: AlterRequest): boolean {
  return keepsValues(request) && hasSameColumns(request.before, request.after) && history.some(({ text }) => text === textOf(request));
}

const keepsValues = (request: AlterRequest): boolean => changesOf(request).every((change) => change.keepsValues === true);

/** Shards that wait at another ALTER, so that neither can reach the other's. */
export function rivalsOf(group: Group, member: Waiter): Waiter[] {
  const { request } = member.waiting;
  if (request.kind !== "alter") return [];
  return awaitedBy(group, request)
    .filter(isWaiting)
    .filter(({ waiting: { request: theirs } }) => theirs.kind === "alter" && !isAhead(group, member, theirs));
}

export const isWaiting = (member: Member): member is Waiter => member.waiting !== undefined && member.waiting.ruling !== "skip";

/** `strict-optimistic-shard-mode` stops at whatever leaves the shards without a common structure. */
function strictly(verdict: Verdict, request: AlterRequest, member: Member, rules: Rules): Verdict {
  if (!rules.isStrict || verdict.kind !== "wait") return verdict;
  const splits = request.changes.some(({ effect }) => effect.kind === "together" && /^(?:rename|type)$/.test(effect.reason));
  if (verdict.conflict === null && !splits) return verdict;
  const problem = verdict.conflict?.error.detail ?? `${verdict.awaited[0]} keeps the column's former name or type`;
  const workaround = `${remedy(rules.task, member)} Without \`strict-optimistic-shard-mode\`, the shard would wait for the others.`;
  return { kind: "refuse", error: dmErrors.optimisticShardDdl([statementsOf(request), problem]).with({ workaround }) };
}
