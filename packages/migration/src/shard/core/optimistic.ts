/**
 * Optimistic mode keeps the target wide enough for all shards, so that none has to wait: it has every column and plain index that some
 * shard has, each column with the widest type. The first shard to add something runs the statement, and so does the last to drop it.
 */
import { type ColumnDefinition, isUnique } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Change } from "./change.ts";
import { type AlterRequest, activeMembers, type Group, isShard, lockId, type Member, type Rules, type Step, shardName } from "./group.ts";
import {
  columnOf,
  fillsAlike,
  hasIndex,
  holds,
  indexOf,
  isSameColumn,
  isSameIndex,
  nameOf,
  type Structure,
  typeText,
} from "./structure.ts";
import { type Conflict, remedy, type Verdict, waitFor } from "./verdict.ts";

interface Asking {
  readonly group: Group;
  readonly member: Member;
  readonly others: readonly Member[];
  readonly rules: Rules;
  readonly after: Structure;
}

type Outcome = Step | "together" | (Conflict & { readonly awaited: readonly string[] });

/** Null if the statement can only run for all shards at once. */
export function optimisticVerdict(group: Group, member: Member, request: AlterRequest, rules: Rules): Verdict | null {
  const others = activeMembers(group).filter((other) => !isShard(other, member));
  const retired = request.changes.flatMap(({ retires }) => retires);
  if (retired.some((name) => columnOf(request.after, name) !== undefined)) return null;
  const outcomes = request.changes.map((change) => outcomeOf({ group, member, others, rules, after: request.after }, change));
  if (outcomes.includes("together")) return null;
  const conflict = outcomes.find((outcome) => typeof outcome === "object");
  if (conflict !== undefined) return waitFor(conflict.awaited, conflict);
  const steps = outcomes.filter((outcome) => typeof outcome === "string" && outcome !== "together");
  return steps.every((step) => step === "skip") ? { kind: "pass" } : { kind: "run", steps, isJoint: false };
}

function outcomeOf(asking: Asking, { sql, effect, isMissing = false }: Change): Outcome {
  const { group, others } = asking;
  // The columns of a shard that has yet to pass a joint statement do not show what it will need.
  const isSomeBehind = others.some(({ version }) => version < group.version);
  switch (effect.kind) {
    case "none":
      return "skip";
    case "addColumn":
      return addColumn(asking, sql, effect.column);
    case "widenColumn":
      return isSomeBehind ? "together" : widenColumn(asking, effect.column, isMissing);
    case "dropColumn":
      return isSomeBehind || holdersOf(others, effect.name).length > 0 ? "skip" : "run";
    case "addIndex":
      return addIndex(asking, effect.name, isMissing);
    case "dropIndex":
      return others.some(({ structure }) => hasIndex(structure, effect.name)) ? "skip" : "run";
    case "together":
    case "refused":
      return "together";
  }
}

function holdersOf(others: readonly Member[], name: string) {
  return others.flatMap((member) => {
    const column = columnOf(member.structure, name);
    return column === undefined ? [] : [{ member, column }];
  });
}

function addColumn({ group, member, others, rules }: Asking, sql: string, column: ColumnDefinition): Outcome {
  const name = nameOf(column);
  const id = lockId(rules.task, group);
  const workaround = remedy(rules.task, member);
  const holders = holdersOf(others, name);
  const awaited = holders.map((holder) => shardName(holder.member));
  if (member.dropped.includes(name)) {
    const problem = `${shardName(member)} has ${sql}, but the target keeps its former values until ${awaited[0] ?? "the target"} drops the column too`;
    const error = dmErrors.optimisticReAdd([id, problem]);
    return { error: error.with({ workaround: `The shard goes on once all others have dropped it. ${workaround}` }), others: [], awaited };
  }
  const [first] = holders;
  if (first === undefined) return "run";
  if (holders.every((holder) => fillsAlike(holder.column, column))) {
    if (holders.some((holder) => holds(holder.column, column))) return "skip";
    if (holders.every((holder) => holds(column, holder.column))) return "widen";
  }
  const { defaultSql } = first.column;
  const theirs =
    group.additions.find((addition) => addition.column === name)?.sql ??
    `the column as ${typeText(first.column)}${defaultSql === undefined ? "" : ` with the default ${defaultSql}`}`;
  const problem = `${shardName(member)} has ${sql}, but ${shardName(first.member)} has ${theirs}`;
  return { error: dmErrors.optimisticLock([id, problem]).with({ workaround }), others: [theirs], awaited };
}

/** A shard that drops an index and adds another of its name finds the old one in the target, which the others still have. */
function addIndex({ group: { lastRun }, others, after }: Asking, name: string, isMissing: boolean): Outcome {
  const [theirs] = others.flatMap(({ structure }) => indexOf(structure, name) ?? []);
  const ran = lastRun && indexOf(lastRun, name);
  if (theirs === undefined || (isMissing && ran === undefined)) return "run";
  const there = ran ?? theirs;
  return isUnique(there) || isSameIndex(there, indexOf(after, name)) ? "skip" : "replace";
}

function widenColumn({ group: { lastRun }, member, others, after }: Asking, column: ColumnDefinition, isMissing: boolean): Outcome {
  const theirs = holdersOf(others, nameOf(column)).map((holder) => holder.column);
  const was = columnOf(member.structure, nameOf(column));
  // Rows of shards that lack the column must keep getting the default that those shards will add it with.
  const hasYetToAdd = ({ structure, dropped }: Member) =>
    columnOf(structure, nameOf(column)) === undefined && !dropped.includes(nameOf(column));
  if (others.some(hasYetToAdd) && was !== undefined && !fillsAlike(was, column)) return "together";
  const there = lastRun && columnOf(lastRun, nameOf(column));
  // A run that the group records may be later than the look at the target.
  if (isMissing && there === undefined) return "run";
  const isThere = (there === undefined ? theirs : [there]).some((other) => isSameColumn(other, column));
  if (isThere && !movesColumns(member.structure, after)) return "skip";
  const all = theirs.concat(there ?? []);
  if (all.every((other) => holds(column, other))) return "run";
  return all.some((other) => holds(other, column)) ? "skip" : "together";
}

function movesColumns(before: Structure, after: Structure): boolean {
  const orderIn = (own: Structure, other: Structure) =>
    own.columns
      .map(nameOf)
      .filter((name) => columnOf(other, name) !== undefined)
      .join();
  return orderIn(before, after) !== orderIn(after, before);
}
