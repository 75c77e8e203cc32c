/**
 * Adds or removes a node by two-phase commit. A failed check ends the resize and changes nothing else.
 *
 *   prepare (every member votes) ──▶ drain (a node that leaves stops) ──▶ commit (every process loads the new generation)
 */
import {
  endpointName,
  type GroupType,
  groupOf,
  groupTypes,
  type MemberType,
  memberTypes,
  seqnosOf,
} from "../../dcr/core/cluster-config.ts";
import { type Check, isSettled, type RunningResize, seatedSeqnos, seatOf } from "../../dcr/core/cluster-state.ts";
import { removalOf } from "../../dcr/core/config-changes.ts";
import type { Resize } from "../../dcr/core/view.ts";
import { type Failure, failureOf } from "../../errors.ts";
import type { Vote } from "../../voting/core/heartbeat.ts";
import { cssErrors } from "../errors.ts";
import { dismiss } from "./failures.ts";
import { fenceAdvice } from "./fence-advice.ts";
import { activeSeqnos, isActive, isCrashOver, seatedBeat } from "./picture.ts";
import { note, type Round, union, victimSeconds, without } from "./round.ts";

const phaseSecondsMax = { drain: 900, prepare: 60 };
/** Proof of a victim's death that takes longer probably needs the operator, who must hear of it. */
const fenceSecondsMax = 20;

/** Returns the id under which the outcome will appear in `lastResize`. */
export function beginExtend(round: Round, pending: Resize | null, isDryRun: boolean): number {
  const id = ++round.state.sequence;
  if (pending) round.state.resize = { ...pending, id, isDryRun, phase: "prepare" };
  else finish(round, id, [{ subject: "DCR", failure: failureOf(cssErrors.noNewNode()) }, ...checksOf(round, null)]);
  return id;
}

export function beginShrink(round: Round, seqno: number, isDryRun: boolean): number {
  const { state } = round;
  if (!seqnosOf(state.config, "CSS").includes(seqno)) throw cssErrors.unknownNode(seqno);
  const removal = removalOf(state.config, seqno);
  if (seqnosOf(removal.config, "DB").length === 0) throw cssErrors.lastNode(seqno);
  state.resize = { ...removal, id: ++state.sequence, isDryRun, phase: "prepare" };
  return state.resize.id;
}

export function advanceResize(round: Round): void {
  const { resize } = round.state;
  if (resize === null) return;
  if (resize.phase === "commit") return awaitLoading(round, resize);
  if (isFenceOverdue(round)) return finish(round, resize.id, victimChecks(round));
  const isLate = round.stopwatch.secondsOf(`resize ${resize.id} ${resize.phase}`) > phaseSecondsMax[resize.phase];
  const checks = checksOf(round, resize);
  const failures = checks.flatMap(({ failure }) => (failure ? [failure] : []));
  if (!isLate && failures.some(({ code }) => code === cssErrors.noVote.code)) return;
  if (failures.length > 0 || resize.isDryRun) return finish(round, resize.id, checks);
  resize.phase = "drain";
  if (memberTypes.every((type) => isDrained(round, type, resize.seqno))) commit(round, resize);
  else if (isLate) finish(round, resize.id, [{ subject: "DCR", failure: failureOf(cssErrors.notDrained(resize.seqno)) }]);
}

function isFenceOverdue({ state, stopwatch }: Round): boolean {
  return memberTypes.some((type) => state.groups[type].victims.some(({ guid }) => victimSeconds(stopwatch, guid) > fenceSecondsMax));
}

function victimChecks(round: Round): Check[] {
  return memberTypes.flatMap((type) =>
    round.state.groups[type].victims.map(({ seqno }) => ({
      subject: endpointName(round.state.config, type, seqno),
      failure: failureOf(cssErrors.notFenced(fenceAdvice(round, type, seqno))),
    })),
  );
}

function isDrained(round: Round, type: MemberType, seqno: number): boolean {
  const group = round.state.groups[type];
  return !seatOf(group, seqno) && isSettled(group) && isCrashOver(round, type);
}

function checksOf(round: Round, resize: RunningResize | null): Check[] {
  return groupTypes.flatMap((type) =>
    groupOf(round.state.config, type)
      .endpoints.filter(({ seqno }) => seqno !== resize?.seqno)
      .map(({ name, seqno }) => {
        if (!isFit(round, type, seqno, resize)) return { subject: name, failure: failureOf(cssErrors.notOpen(name)) };
        return { subject: name, failure: type === "CSS" || resize === null ? null : voteFailure(round, type, seqno, resize) };
      }),
  );
}

function isFit(round: Round, type: GroupType, seqno: number, resize: RunningResize | null): boolean {
  // Of two dead nodes, neither may keep the other from being removed. One database must be there to take over.
  const database = round.state.groups.DB;
  const hasHeir = resize?.kind === "shrink" && without(seatedSeqnos(database), [resize.seqno]).length > 0;
  if (hasHeir && round.state.groups.ASM.errors.includes(seqno)) return true;
  if (!isActive(round, type, seqno)) return false;
  if (type === "CSS") return true;
  const { status, stopRequest } = seatedBeat(round, type, seqno) ?? {};
  if (stopRequest) return false;
  // A node in one of the last two states is about to be OPEN, and votes then.
  return !round.state.groups[type].errors.includes(seqno) && ["OPEN", "AFTER REDO", "CRASH_RECV"].includes(status ?? "");
}

function voteFailure(round: Round, type: MemberType, seqno: number, resize: RunningResize): Failure | null {
  const voters = without(seatedSeqnos(round.state.groups[type]), [resize.seqno]);
  if (!voters.includes(seqno)) return null;
  const nameOf = (each: number) => endpointName(round.state.config, type, each);
  const voteOf = (each: number): Vote | undefined => {
    const vote = seatedBeat(round, type, each)?.vote;
    return vote?.id === resize.id ? vote : undefined;
  };
  const vote = voteOf(seqno);
  if (vote === undefined) return failureOf(cssErrors.noVote(nameOf(seqno)));
  if (vote.failure !== null || resize.kind === "shrink") return vote.failure;
  const agreeing = voters.filter((each) => voteOf(each)?.failure === null);
  const support = (each: number) => agreeing.filter((other) => voteOf(other)?.malDigest === voteOf(each)?.malDigest).length;
  const [model = seqno] = agreeing.toSorted((a, b) => support(b) - support(a));
  return voteOf(model)?.malDigest === vote.malDigest ? null : failureOf(cssErrors.malDiffers(nameOf(seqno), nameOf(model)));
}

function commit(round: Round, resize: RunningResize): void {
  const { state } = round;
  for (const type of memberTypes) {
    const group = state.groups[type];
    group.errors = (resize.kind === "extend" ? union : without)(group.errors, [resize.seqno]);
    if (resize.kind === "shrink") dismiss(round, type, resize.seqno, "removed");
  }
  state.config = resize.config;
  state.generation++;
  resize.phase = "commit";
  const nodes = seqnosOf(state.config, "CSS").join();
  note(
    round,
    "CSS",
    `DCR_LOAD: generation ${state.generation} has the nodes {${nodes}}`,
    `DCR_LOAD: 版本 ${state.generation}，节点 {${nodes}}`,
  );
}

/** A process that fails now stops being active, and loads the new generation when it starts again. */
function awaitLoading(round: Round, resize: RunningResize): void {
  const hasLoaded = (type: GroupType, seqno: number) => round.seen[type][seqno]?.beat.generation === round.state.generation;
  if (groupTypes.every((type) => activeSeqnos(round, type).every((seqno) => hasLoaded(type, seqno)))) finish(round, resize.id, []);
}

function finish(round: Round, id: number, checks: readonly Check[]): void {
  for (const { subject, failure } of checks)
    if (failure) note(round, "CSS", `check of ${subject} failed: ${failure.text.en}`, `${subject} 检查未通过: ${failure.text.zh}`);
  round.state.resize = null;
  round.state.lastResize = { id, checks };
}
