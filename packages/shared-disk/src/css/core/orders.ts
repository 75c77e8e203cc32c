/** Operators' commands that change the cluster's state. Each one checks first, and throws before it has changed anything. */
import { endpointName, groupOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { isOpen, isSettled, seatedSeqnos, seatOf } from "../../dcr/core/cluster-state.ts";
import type { Resize } from "../../dcr/core/view.ts";
import { dcrErrors } from "../../dcr/errors.ts";
import { cssErrors } from "../errors.ts";
import { dismiss, expel, expelAll, failuresOf, releaseVictims } from "./failures.ts";
import { activeSeqnos, candidates, isActive, isSeenAlive, lateSeconds, type Picture } from "./picture.ts";
import { beginStop } from "./procedures.ts";
import { beginExtend, beginShrink } from "./resize.ts";
import { type Round, without } from "./round.ts";
import { forceOpen, mayBegin, tryJoin } from "./supervise.ts";

export type Order =
  | { readonly kind: "openForce" | "stop" | "break" | "recover"; readonly type: MemberType }
  | { readonly kind: "halt" | "crash"; readonly type: MemberType; readonly seqno: number }
  | { readonly kind: "haltCss"; readonly seqno: number }
  | { readonly kind: "autoCheck"; readonly isOn: boolean }
  | { readonly kind: "extend"; readonly isDryRun: boolean }
  | { readonly kind: "shrink"; readonly isDryRun: boolean; readonly seqno: number };

/** `pending` is the node that `extend dcrdisk` has written. Returns the id of a resize. */
export function applyOrder(round: Round, order: Order, pending: Resize | null): number | void {
  // These two may be what a resize is waiting for.
  if (round.state.resize !== null && order.kind !== "halt" && order.kind !== "crash") throw cssErrors.busy();
  switch (order.kind) {
    case "openForce":
      return openForce(round, order.type);
    case "stop":
      return stopGroup(round, order.type);
    case "halt":
      return halt(round, order.type, order.seqno);
    case "haltCss":
      return haltCss(round, order.seqno);
    case "crash":
      return declareDead(round, order.type, order.seqno);
    case "break":
      return handleFailures(round, order.type);
    case "recover":
      return rejoin(round, order.type);
    case "autoCheck":
      round.state.isAutoCheck = order.isOn;
      return;
    case "extend":
      return beginExtend(round, pending, order.isDryRun);
    case "shrink":
      if (pending) throw dcrErrors.extensionPending(pending.seqno);
      return beginShrink(round, order.seqno, order.isDryRun);
  }
}

function groupName({ state }: Picture, type: MemberType): string {
  return groupOf(state.config, type).name;
}

function openForce(round: Round, type: MemberType): void {
  if (!round.state.isAutoCheck) throw cssErrors.autoCheckOff();
  if (round.state.groups[type].seats.length > 0 || candidates(round, type).length === 0) throw cssErrors.notWaiting(groupName(round, type));
  if (!mayBegin(round, type)) throw cssErrors.inProcedure(groupName(round, type));
  forceOpen(round, type);
}

export function checkStop(picture: Picture, type: MemberType): void {
  const hasDatabase = activeSeqnos(picture, "DB").length > 0 || picture.state.groups.DB.seats.length > 0;
  if (type === "ASM" && hasDatabase) throw cssErrors.databaseActive(groupName(picture, "DB"));
  if (activeSeqnos(picture, type).length === 0) throw cssErrors.noActiveEndpoint(groupName(picture, type));
  if (!isSettled(picture.state.groups[type])) throw cssErrors.inProcedure(groupName(picture, type));
}

function stopGroup(round: Round, type: MemberType): void {
  checkStop(round, type);
  const group = round.state.groups[type];
  const active = activeSeqnos(round, type);
  for (const seqno of without(active, seatedSeqnos(group))) dismiss(round, type, seqno, "groupStopped");
  if (group.seats.length > 0) beginStop(round, type, seatedSeqnos(group));
}

function halt(round: Round, type: MemberType, seqno: number): void {
  if (seatOf(round.state.groups[type], seqno)) expelAll(round, type, [seqno], "halted");
  else if (isActive(round, type, seqno)) dismiss(round, type, seqno, "halted");
  else throw cssErrors.noActiveEndpoint(endpointName(round.state.config, type, seqno));
}

function haltCss(round: Round, seqno: number): void {
  const guid = round.seen.CSS[seqno]?.beat.guid;
  if (guid === undefined || !isActive(round, "CSS", seqno))
    throw cssErrors.noActiveEndpoint(endpointName(round.state.config, "CSS", seqno));
  round.state.haltedCss[seqno] = guid;
}

/** The operator's word is the proof of last resort. It is refused while there is any sign of life. */
function declareDead(round: Round, type: MemberType, seqno: number): void {
  const { seats, victims } = round.state.groups[type];
  const name = endpointName(round.state.config, type, seqno);
  const seat = [...seats, ...victims].find((each) => each.seqno === seqno);
  if (seat === undefined) return;
  const sighting = round.seen[type][seqno];
  if (sighting?.beat.guid === seat.guid && sighting.stillSeconds < lateSeconds && !round.dead.includes(seat.guid))
    throw cssErrors.stillBeating(name);
  expelAll(round, type, [seqno], "declaredDead");
  // A CSS that can see the process kills it, which is better than anybody's word.
  if (!isSeenAlive(round, seat.guid)) releaseVictims(round, type, ({ guid }) => guid === seat.guid);
}

function handleFailures(round: Round, type: MemberType): void {
  if (round.state.isAutoCheck) throw cssErrors.autoCheckOn();
  if (type === "DB" && failuresOf(round, "ASM").size > 0) throw cssErrors.asmFirst(groupName(round, "ASM"));
  const failures = failuresOf(round, type);
  if (failures.size === 0) throw cssErrors.nothingBroken(groupName(round, type));
  expel(round, type, failures);
}

function rejoin(round: Round, type: MemberType): void {
  if (round.state.isAutoCheck) throw cssErrors.autoCheckOn();
  if (!mayBegin(round, type)) throw cssErrors.inProcedure(groupName(round, type));
  if (!isOpen(round.state.groups[type]) || !tryJoin(round, type)) throw cssErrors.nothingToRecover(groupName(round, type));
}
