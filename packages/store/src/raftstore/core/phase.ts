/**
 * The life of a replica on a store.
 *
 *   empty ──▶ installing ◀──▶ normal ◀──▶ merging ──▶ installing          any ──▶ gone
 */
import type { Ready } from "@skein/raft";
import type { MergeState, RegionState } from "./codec.ts";

export type Phase =
  /** It votes, and waits for a snapshot or a split to bring its data. */
  | { readonly kind: "empty" }
  | Installing
  | { readonly kind: "normal" }
  /** It has taken its last write, and has waited for `ticks` to become part of its neighbour. */
  | { readonly kind: "merging"; readonly merge: MergeState; ticks: number }
  | { readonly kind: "gone" };

/** A snapshot replaces its data and its log. */
export interface Installing {
  readonly kind: "installing";
  /** Raft's output in the meantime. */
  readonly deferred: Ready[];
  /** Resolves when the installation writes no more, however it ended. */
  readonly ended: Promise<void>;
}

const successors: Readonly<Record<Phase["kind"], readonly Phase["kind"][]>> = {
  empty: ["installing", "gone"],
  installing: ["normal", "gone"],
  normal: ["installing", "merging", "gone"],
  merging: ["installing", "normal", "gone"],
  gone: [],
};

export function mayFollow(from: Phase, to: Phase): boolean {
  return successors[from.kind].includes(to.kind);
}

/** The phase of a replica loaded from disk. An interrupted installation starts over from here. */
export function phaseAtStart({ kind, merge }: RegionState): Phase {
  return kind === "merging" && merge !== null ? { kind, merge, ticks: 0 } : { kind: "normal" };
}

/** The names of the phases in records and reports. */
export const stateKindOf: Readonly<Record<Phase["kind"], RegionState["kind"]>> = {
  empty: "normal",
  installing: "applying",
  normal: "normal",
  merging: "merging",
  gone: "tombstone",
};
