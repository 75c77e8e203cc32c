/**
 * The CSS that started first takes control, and keeps it while it lives. These rules only pick who tries: safety comes from the
 * epoch, which the control node checks after every write of the state.
 */
import { nodesMax, seqnosOf } from "../../dcr/core/cluster-config.ts";
import { activeSeqnos, electionSeconds, lateSeconds, type Picture } from "./picture.ts";

export function controlCss(picture: Picture): number | undefined {
  return activeSeqnos(picture, "CSS").find((seqno) => {
    const beat = picture.seen.CSS[seqno]?.beat;
    return beat?.isControl === true && beat.epoch === highestEpoch(picture);
  });
}

/** It has missed heartbeats, but keeps its role until the tolerance is over. */
export function isControlSilent(picture: Picture): boolean {
  const control = controlCss(picture);
  return control !== undefined && (picture.seen.CSS[control]?.stillSeconds ?? 0) >= lateSeconds;
}

/** Of nodes that start together, the lowest seqno wins, so it alone need not wait for the others. */
export function shouldClaim(picture: Picture, self: number, runningSeconds: number): boolean {
  const isLowest = self === seqnosOf(picture.state.config, "CSS")[0];
  if (picture.seen.CSS[self]?.beat.isElecting && !isLowest && runningSeconds < electionSeconds) return false;
  const rank = (seqno: number) => picture.seen.CSS[seqno]?.beat.rank ?? 0;
  const [first] = activeSeqnos(picture, "CSS").sort((a, b) => rank(a) - rank(b) || a - b);
  return first === self && controlCss(picture) === undefined;
}

export function highestEpoch({ state, seen }: Picture): number {
  return Math.max(state.epoch, ...Object.values(seen.CSS).map((sighting) => sighting?.beat.epoch ?? 0));
}

/** No two nodes ever claim the same epoch. */
export function nextEpoch(picture: Picture, self: number): number {
  return (Math.floor(highestEpoch(picture) / nodesMax) + 1) * nodesMax + self;
}
