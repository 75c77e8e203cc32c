/** What one CSS knows at one moment. Decisions, `show` and `why` are all functions of it. */
import { type GroupType, groupOf, type MemberType, seqnosOf } from "../../dcr/core/cluster-config.ts";
import { type ClusterState, isSettled, type Seat, seatOf } from "../../dcr/core/cluster-state.ts";
import type { CssHeartbeat, MemberHeartbeat } from "../../voting/core/heartbeat.ts";
import type { Sightings } from "../../voting/core/sightings.ts";

export interface Picture {
  readonly state: ClusterState;
  readonly seen: { readonly CSS: Sightings<CssHeartbeat> } & Readonly<Record<MemberType, Sightings<MemberHeartbeat>>>;
  /** The guids of processes that provably write no more. */
  readonly dead: readonly number[];
}

/** Three missed heartbeats. A process this late is given no new work, but is not yet a failure. */
export const lateSeconds = 3;
/** How long a new CSS waits for others to show signs of life. */
export const electionSeconds = 5;

export function isActive({ state, seen, dead }: Picture, type: GroupType, seqno: number): boolean {
  const sighting = seen[type][seqno];
  if (!sighting || dead.includes(sighting.beat.guid)) return false;
  return sighting.stillSeconds < (sighting.hasMoved ? groupOf(state.config, type).diskCheckSeconds : electionSeconds);
}

export function isPunctual(picture: Picture, type: GroupType, seqno: number): boolean {
  const sighting = picture.seen[type][seqno];
  return isActive(picture, type, seqno) && sighting?.hasMoved === true && sighting.stillSeconds < lateSeconds;
}

export function activeSeqnos(picture: Picture, type: GroupType): number[] {
  return seqnosOf(picture.state.config, type).filter((seqno) => isActive(picture, type, seqno));
}

export function isSeenAlive(picture: Picture, guid: number): boolean {
  return activeSeqnos(picture, "CSS").some((css) => isPunctual(picture, "CSS", css) && picture.seen.CSS[css]?.beat.alive.includes(guid));
}

/** The heartbeat of the process that holds the seat, not of its successor. */
export function seatedBeat({ state, seen }: Picture, type: MemberType, seqno: number): MemberHeartbeat | undefined {
  const beat = seen[type][seqno]?.beat;
  return beat?.guid === seatOf(state.groups[type], seqno)?.guid ? beat : undefined;
}

/** What a removed node has left in its region says nothing about a new node with its seqno. */
export function lastBeat({ state, seen }: Picture, type: MemberType, seqno: number): MemberHeartbeat | undefined {
  const beat = seen[type][seqno]?.beat;
  const departure = state.groups[type].departures[seqno];
  return departure?.cause === "removed" && departure.guid === beat?.guid ? undefined : beat;
}

/** Processes that wait for a seat and have what they need on their own node. */
export function candidates(picture: Picture, type: MemberType): Seat[] {
  const { config, groups } = picture.state;
  return seqnosOf(config, type).flatMap((seqno) => {
    const beat = picture.seen[type][seqno]?.beat;
    if (beat?.status !== "INSTALL" || seatOf(groups[type], seqno) || groups[type].departures[seqno]?.guid === beat.guid) return [];
    const hasAsm = type === "ASM" || seatedBeat(picture, "ASM", seqno)?.stopRequest === null;
    const isReady = hasAsm && isPunctual(picture, type, seqno) && isPunctual(picture, "CSS", seqno);
    return isReady ? [{ seqno, guid: beat.guid, process: beat.process }] : [];
  });
}

/** The OK nodes that a closed group still waits for. */
export function absentees(picture: Picture, type: MemberType): number[] {
  const { config, groups } = picture.state;
  const present = candidates(picture, type).map(({ seqno }) => seqno);
  return seqnosOf(config, type).filter((seqno) => !groups[type].errors.includes(seqno) && !present.includes(seqno));
}

export function isCrashOver(picture: Picture, type: MemberType): boolean {
  const group = picture.state.groups[type];
  const isHandled = isSettled({ ...group, procedure: null });
  return isHandled && group.seats.every(({ seqno }) => seatedBeat(picture, type, seqno)?.isCrashOver === true);
}
