/**
 * The decisions of the control CSS for the ASM and DB groups.
 *
 *   closed ── all OK nodes wait ──▶ start ──▶ open ◀──▶ join
 *                                              │ ▲
 *                            stop or failure   ▼ │
 *   closed ◀── no survivor ── victims proven dead ──▶ crash handling
 */
import { type MemberType, memberTypes, seqnosOf } from "../../dcr/core/cluster-config.ts";
import { isOpen, isSettled, seatedSeqnos, seatOf } from "../../dcr/core/cluster-state.ts";
import { expel, failuresOf, releaseVictims } from "./failures.ts";
import { checkLinks } from "./link-check.ts";
import { absentees, candidates, isCrashOver, isPunctual, type Picture, seatedBeat } from "./picture.ts";
import { advance, beginCrashHandling, beginJoin, beginStart, beginStop } from "./procedures.ts";
import { advanceResize } from "./resize.ts";
import { note, type Round } from "./round.ts";

export function supervise(round: Round): void {
  for (const type of memberTypes) {
    if (round.state.isAutoCheck) {
      expel(round, type, failuresOf(round, type));
      checkLinks(round, type);
    }
    releaseVictims(round, type, ({ guid }) => round.dead.includes(guid));
  }
  for (const type of memberTypes) {
    const { procedure } = round.state.groups[type];
    if (procedure) advance(round, type, procedure);
    else if (mayBegin(round, type)) beginNext(round, type);
  }
  advanceResize(round);
}

export function mayBegin({ state: { groups } }: Picture, type: MemberType): boolean {
  if (groups[type].procedure !== null || groups[type].victims.length > 0) return false;
  if (type === "DB") return isOpen(groups.ASM);
  // A database writes to the disks directly, so ASM must not release a node's files while that node's database may be alive.
  return groups.DB.victims.every(({ seqno }) => seatOf(groups.ASM, seqno));
}

/** Opens a closed group with the nodes that are there. */
export function forceOpen(round: Round, type: MemberType): void {
  round.state.groups[type].errors = seqnosOf(round.state.config, type);
  beginStart(round, type, candidates(round, type));
}

export function tryJoin(round: Round, type: MemberType): boolean {
  const [seat] = candidates(round, type);
  if (seat === undefined || round.state.resize !== null || unreadyMember(round, type) !== undefined) return false;
  if (!isCrashOver(round, type)) {
    if (round.stopwatch.secondsOf(`${type} crash over`) === 0)
      note(round, type, "the last crash handling is not over, so no EP may rejoin yet", "上次故障处理未真正完成，不允许故障ep重加入");
    return false;
  }
  note(round, type, "the last crash handling is over, so an EP may rejoin", "上次故障处理已完成，允许故障ep重加入");
  beginJoin(round, type, seat);
  return true;
}

/** A member that would hold up a join. */
export function unreadyMember(picture: Picture, type: MemberType): number | undefined {
  return seatedSeqnos(picture.state.groups[type]).find(
    (seqno) => seatedBeat(picture, type, seqno)?.status !== "OPEN" || !isPunctual(picture, type, seqno),
  );
}

function beginNext(round: Round, type: MemberType): void {
  const group = round.state.groups[type];
  if (group.seats.length === 0) return tryStart(round, type);
  if (group.view === null) return beginStart(round, type, group.seats);
  if (group.lost.length > 0) return beginCrashHandling(round, type);
  const leaving = seatedSeqnos(group).filter((seqno) => wantsToStop(round, type, seqno));
  const database = round.state.groups.DB;
  const isInUse = type === "ASM" && (!isSettled(database) || leaving.some((seqno) => seatOf(database, seqno)));
  if (leaving.length > 0 && !isInUse) beginStop(round, type, leaving);
  else if (round.state.isAutoCheck) tryJoin(round, type);
}

function tryStart(round: Round, type: MemberType): void {
  const present = candidates(round, type).filter(({ seqno }) => !round.state.groups[type].errors.includes(seqno));
  if (present.length === 0 || !round.state.isAutoCheck) return;
  const { autoOpenCheckSeconds = Number.POSITIVE_INFINITY } = round.settings;
  if (absentees(round, type).length === 0) beginStart(round, type, present);
  else if (round.stopwatch.secondsOf(`${type} absentees`) >= autoOpenCheckSeconds) forceOpen(round, type);
}

/** A database stops before the ASM server that it uses. */
function wantsToStop(round: Round, type: MemberType, seqno: number): boolean {
  const { resize, groups } = round.state;
  if (resize?.phase === "drain" && resize.seqno === seqno) return true;
  if (seatedBeat(round, type, seqno)?.stopRequest) return true;
  if (groups[type].seats.some((seat) => seatedBeat(round, type, seat.seqno)?.stopRequest === "group")) return true;
  return type === "DB" && wantsToStop(round, "ASM", seqno);
}
