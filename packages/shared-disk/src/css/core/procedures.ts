/** The command sequences of a group. A step is issued when every target of the step before it has answered. */
import { assert } from "@skein/base";
import { groupOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { type CommandName, type Procedure, type Seat, type Step, seatedSeqnos } from "../../dcr/core/cluster-state.ts";
import type { View } from "../../dcr/core/view.ts";
import { expelAll, refuseJoin } from "./failures.ts";
import { seatedBeat } from "./picture.ts";
import { note, noteCommand, noteControl, type Round, without } from "./round.ts";

/** For a step of a join or a stop. Recovery takes as long as the logs need, and there is nothing better to do than to wait for it. */
const stepSecondsMin = 600;

export function beginStart(round: Round, type: MemberType, seats: readonly Seat[]): void {
  const group = round.state.groups[type];
  group.seats = [...seats];
  const members = seatedSeqnos(group);
  group.errors = without(group.errors, members);
  setView(round, type, "start", members);
  const oneByOne = members.map((seqno): Step => ({ name: "EP START", targets: [seqno] }));
  const redo = type === "DB" ? stepsFor(members, "EP START2") : [];
  begin(round, type, "start", members, [...oneByOne, ...redo, ...stepsFor(members, "EP OPEN", "EP REAL OPEN")]);
}

export function beginJoin(round: Round, type: MemberType, seat: Seat): void {
  const group = round.state.groups[type];
  const joined = [seat.seqno];
  group.seats.push(seat);
  setView(round, type, "join", joined);
  const steps = [
    ...stepsFor(joined, "EP START"),
    ...stepsFor(seatedSeqnos(group), "EP CHECK", "EP RECOVER"),
    ...stepsFor(joined, "EP OPEN", "EP REAL OPEN"),
  ];
  begin(round, type, "join", joined, steps);
}

export function beginCrashHandling(round: Round, type: MemberType): void {
  setView(round, type, "crash", []);
  begin(round, type, "crash", [], stepsFor(seatedSeqnos(round.state.groups[type]), "EP_CRASH"));
}

export function beginStop(round: Round, type: MemberType, seqnos: readonly number[]): void {
  begin(round, type, "stop", seqnos, stepsFor(seqnos, "EP STOP"));
}

export function advance(round: Round, type: MemberType, procedure: Procedure): void {
  const unanswered = procedure.commands.find(({ seqno, sequence }) => (seatedBeat(round, type, seqno)?.answered ?? 0) < sequence);
  if (unanswered === undefined) {
    const name = procedure.commands[0]?.name;
    const [objection] =
      name === "EP CHECK" ? procedure.commands.flatMap(({ seqno }) => seatedBeat(round, type, seqno)?.objection ?? []) : [];
    if (objection !== undefined) {
      for (const seqno of procedure.subjects) refuseJoin(round, type, seqno, objection.text);
      return;
    }
    note(round, type, `command [${name}] finished`, `命令[${name}]处理结束`);
    issueNext(round, type, procedure);
  } else if (procedure.kind === "join" || procedure.kind === "stop") {
    const secondsMax = Math.max(stepSecondsMin, 2 * groupOf(round.state.config, type).diskCheckSeconds);
    if (round.stopwatch.secondsOf(`command ${unanswered.sequence}`) > secondsMax) expelAll(round, type, procedure.subjects, "timedOut");
  }
}

function stepsFor(targets: readonly number[], ...names: CommandName[]): Step[] {
  return names.map((name) => ({ name, targets }));
}

/** The control node keeps its role while it is a member, even when a lower seqno joins. */
function setView(round: Round, type: MemberType, kind: View["kind"], joined: readonly number[]): void {
  const group = round.state.groups[type];
  const members = seatedSeqnos(group);
  const control = members.find((seqno) => seqno === group.view?.control) ?? members[0];
  assert(control !== undefined, "a view has a member");
  if (control !== group.view?.control) noteControl(round, type, control);
  group.view = { number: ++round.state.sequence, kind, members, control, joined, lost: [...group.lost] };
}

function begin(round: Round, type: MemberType, kind: Procedure["kind"], subjects: readonly number[], steps: Step[]): void {
  const procedure = { kind, subjects, commands: [], remaining: steps };
  round.state.groups[type].procedure = procedure;
  issueNext(round, type, procedure);
}

function issueNext(round: Round, type: MemberType, procedure: Procedure): void {
  const group = round.state.groups[type];
  const step = procedure.remaining.shift();
  if (step === undefined) return finish(round, type, procedure);
  procedure.commands = step.targets.map((seqno) => ({ name: step.name, seqno, sequence: ++round.state.sequence }));
  for (const { name, seqno, sequence } of procedure.commands) noteCommand(round, type, name, seqno, sequence);
  if (step.name !== "EP REAL OPEN") return;
  // Users can connect from here on, so the nodes must already count as full members.
  group.errors = without(group.errors, procedure.subjects);
  group.procedure = { ...procedure, subjects: [] };
}

function finish(round: Round, type: MemberType, { kind, subjects }: Procedure): void {
  const group = round.state.groups[type];
  group.procedure = null;
  group.lost = [];
  if (kind === "stop") expelAll(round, type, subjects, subjects.length === group.seats.length ? "groupStopped" : "stopped");
}
