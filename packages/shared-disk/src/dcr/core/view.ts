import type { ClusterConfig } from "./cluster-config.ts";

/** The nodes of a group that work together. Every process that was in an earlier view and is not in this one provably cannot write. */
export interface View {
  /** Increases with every view. It starts again after `init dcrdisk`, so it must not be stored as an epoch. */
  readonly number: number;
  /**
   * - start: all members are new and all logs need recovery. A failure during it halts the group.
   * - join: one node is new and none is lost. A failure during it halts the new node too.
   * - crash: no node is new. It may replace an unfinished join or crash view.
   */
  readonly kind: "start" | "join" | "crash";
  /** Sorted seqnos. */
  readonly members: readonly number[];
  readonly control: number;
  readonly joined: readonly number[];
  /** The nodes that failed or stopped since the last view that every member finished. */
  readonly lost: readonly number[];
}

/** One node is added to the configuration, or removed from it. */
export interface Resize {
  readonly kind: "extend" | "shrink";
  readonly seqno: number;
  /** The configuration afterwards. */
  readonly config: ClusterConfig;
}
