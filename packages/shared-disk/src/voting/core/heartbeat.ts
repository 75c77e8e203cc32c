/** What each process writes to its own region of the voting file, once a second and whenever it has news. */
import type { Address } from "../../config/address.ts";
import type { GroupType, MemberType } from "../../dcr/core/cluster-config.ts";
import type { ProcessIdentity } from "../../dcr/process-identity.ts";
import type { Failure } from "../../errors.ts";

export interface Heartbeat {
  readonly guid: number;
  readonly process: ProcessIdentity;
  readonly pid: number;
  readonly hostName: string;
  /** Increases with every write. Readers time its changes by their own clock. */
  count: number;
  /** The generation of the configuration that the process has loaded. */
  generation: number;
  /** Set in the last heartbeat, when the process has no write in flight and will start none. */
  end: "SHUTDOWN" | "STOP" | "SYSHALT" | null;
  failure: Failure | null;
}

export interface CssHeartbeat extends Heartbeat {
  /** The order of starting. Nodes that start within one election share it. */
  readonly rank: number;
  /** True until the process has seen a control node. */
  isElecting: boolean;
  readonly port: number;
  readonly hasFenceCommand: boolean;
  /** The highest epoch that this node has claimed. It survives restarts. */
  epoch: number;
  isControl: boolean;
  /** The version of this node's stored state, once no later control node can miss it. */
  decided: number;
  /** The guids of processes that this node has proven dead. */
  dead: number[];
  /** Those that it sees running, and could kill. */
  alive: number[];
  autoRestart: Record<MemberType, boolean>;
}

export interface MemberHeartbeat extends Heartbeat {
  status: "INSTALL" | "STARTUP" | "AFTER REDO" | "OPEN" | "MOUNT" | "SUSPEND" | "CRASH_RECV" | "SHUTDOWN";
  /** The number of the last command finished. */
  answered: number;
  /** Set when the last EP CHECK has failed. */
  objection: Failure | null;
  /** Where it listens for its peers, from EP START on. */
  malAddress: Address | null;
  archiveFailure: Failure | null;
  isCrashOver: boolean;
  /** The peers whose MAL link has been silent for too long. */
  unreachable: readonly number[];
  /** Present from the first seconds of a silence on, for `why`. */
  silence?: LinkSilence | undefined;
  /** Reported by the ASM control node. */
  failedDisks: readonly FailedDisk[];
  /** The answer to LINK_CHECK. A node is isolated if it has a witness and cannot reach it. */
  link: { readonly id: number; readonly isIsolated: boolean } | null;
  vote: Vote | null;
  stopRequest: "node" | "group" | null;
}

export interface LinkSilence {
  readonly peers: readonly { readonly seqno: number; readonly seconds: number }[];
  /** After so long, a peer is unreachable. Null if links are not checked. */
  readonly failSeconds: number | null;
  readonly hasWitness: boolean;
}

export interface FailedDisk {
  readonly group: string;
  readonly name: string;
  /** It was replaced or dropped, and its data is being copied from the mirrors. */
  readonly isLeaving: boolean;
}

export interface Vote {
  readonly id: number;
  readonly malDigest: string;
  readonly failure: Failure | null;
}

export type HeartbeatOf<Type extends GroupType> = Type extends "CSS" ? CssHeartbeat : MemberHeartbeat;

const failureLengthMax = 300;

/** Shortened to fit a heartbeat. */
export function clipped({ code, text }: Failure): Failure {
  return { code, text: { en: text.en.slice(0, failureLengthMax), zh: text.zh.slice(0, failureLengthMax) } };
}
