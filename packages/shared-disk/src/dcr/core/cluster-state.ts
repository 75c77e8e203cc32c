/**
 * Everything that the control CSS has decided. It is stored in the DCR before anybody acts on it, so a new control CSS continues
 * any procedure where the last one left off.
 */

import type { Failure } from "../../errors.ts";
import type { Text } from "../../text.ts";
import type { ProcessIdentity } from "../process-identity.ts";
import type { ClusterConfig, MemberType } from "./cluster-config.ts";
import type { Resize, View } from "./view.ts";

export interface ClusterState {
  /** The term of the control CSS that wrote it. */
  epoch: number;
  version: number;
  /** Counts changes of `config`. */
  generation: number;
  config: ClusterConfig;
  /** The last number given to a command, a view or a resize. */
  sequence: number;
  isAutoCheck: boolean;
  groups: Record<MemberType, GroupState>;
  /** By seqno: the guid of a CSS that was told to exit. */
  haltedCss: Record<number, number>;
  resize: RunningResize | null;
  lastResize: ResizeOutcome | null;
}

export interface GroupState {
  /** DCR_GRP_ERR_EP_ARR: the nodes that a start of the group does not wait for. */
  errors: number[];
  /** The processes that may write to the shared disks. */
  seats: Seat[];
  /** Processes that lost their seat and are not yet proven to have stopped writing. */
  victims: Seat[];
  /** The nodes that the next view must recover. */
  lost: number[];
  /** By seqno: the process that was last told to end. This is the KILL order. */
  departures: Record<number, Departure>;
  view: View | null;
  procedure: Procedure | null;
  /** The number of the running LINK_CHECK, or 0. */
  linkCheck: number;
}

export interface Seat {
  readonly seqno: number;
  /** Differs for every start of a process. */
  readonly guid: number;
  readonly process: ProcessIdentity;
}

export interface Departure {
  readonly guid: number;
  readonly cause: Cause;
  /** Says more than the cause does. */
  readonly detail?: Text;
}

export type Cause =
  | "stopped"
  | "groupStopped"
  | "removed"
  | "exited"
  | "silent"
  | "halted"
  | "declaredDead"
  | "cssLost"
  | "asmLost"
  | "linkLost"
  | "interrupted"
  | "timedOut";

export interface Procedure {
  readonly kind: View["kind"] | "stop";
  /** The nodes that start, join or stop. They cannot stay if the procedure is interrupted. */
  readonly subjects: readonly number[];
  /** The running step. */
  commands: Command[];
  remaining: Step[];
}

export interface Step {
  readonly name: CommandName;
  readonly targets: readonly number[];
}

export interface Command {
  readonly name: CommandName;
  readonly seqno: number;
  readonly sequence: number;
}

export type CommandName = "EP START" | "EP CHECK" | "EP START2" | "EP RECOVER" | "EP_CRASH" | "EP OPEN" | "EP REAL OPEN" | "EP STOP";

export interface RunningResize extends Resize {
  readonly id: number;
  readonly isDryRun: boolean;
  phase: "drain" | "prepare" | "commit";
}

export interface ResizeOutcome {
  readonly id: number;
  readonly checks: readonly Check[];
}

/** One row of `extend node check`. */
export interface Check {
  readonly subject: string;
  readonly failure: Failure | null;
}

export function initialState(config: ClusterConfig): ClusterState {
  const groups = { ASM: emptyGroup(), DB: emptyGroup() };
  return {
    epoch: 0,
    version: 1,
    generation: 1,
    config,
    sequence: 0,
    isAutoCheck: true,
    groups,
    haltedCss: {},
    resize: null,
    lastResize: null,
  };
}

function emptyGroup(): GroupState {
  return { errors: [], seats: [], victims: [], lost: [], departures: {}, view: null, procedure: null, linkCheck: 0 };
}

export function latestState(states: readonly (ClusterState | null)[]): ClusterState | undefined {
  return states.filter((state) => state !== null).sort((a, b) => (isNewer(a, b) ? -1 : 1))[0];
}

export function isNewer({ epoch, version }: Pick<ClusterState, "epoch" | "version">, other: ClusterState): boolean {
  return (epoch - other.epoch || version - other.version) > 0;
}

export function seatOf(group: GroupState, seqno: number): Seat | undefined {
  return group.seats.find((seat) => seat.seqno === seqno);
}

export function seatedSeqnos(group: GroupState): number[] {
  return group.seats.map((seat) => seat.seqno).sort((a, b) => a - b);
}

/** No procedure is running or due. */
export function isSettled(group: GroupState): boolean {
  return group.procedure === null && group.victims.length === 0 && group.lost.length === 0 && group.linkCheck === 0;
}

export function isOpen(group: GroupState): boolean {
  return group.seats.length > 0 && isSettled(group);
}

export function isOrderly(cause: Cause): boolean {
  return cause === "stopped" || cause === "groupStopped" || cause === "removed";
}
