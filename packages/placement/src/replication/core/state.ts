/** The durable state of DR Auto-Sync, and its JSON form. */

import type { dr } from "@skein/kvproto";
import type { StoreId } from "../../core/model.ts";

/** The label that separates the centres, and its value in each. */
export interface Centres {
  readonly labelKey: string;
  readonly primary: string;
  readonly dr: string;
}

export interface DrState {
  readonly phase: dr.Phase;
  /** Every change gets a new, greater id. */
  readonly id: number;
  readonly centres: Centres;
  readonly primaryStores: readonly StoreId[];
  readonly drStores: readonly StoreId[];
  /** In `async_wait` and `async`: the only stores that replicate. */
  readonly available: readonly StoreId[];
  /** Stores that were down during `sync_recover`. They may still commit by plain majority. */
  readonly absent: readonly StoreId[];
  /** The DR centre holds all regions as of one moment. */
  readonly isConsistent: boolean;
  /** Wall time at which the state, as operators see it, began. */
  readonly sinceMs: number;
  readonly reason: string;
}

export const majorityState: DrState = {
  phase: "majority",
  id: 0,
  centres: { labelKey: "", primary: "", dr: "" },
  primaryStores: [],
  drStores: [],
  available: [],
  absent: [],
  isConsistent: false,
  sinceMs: 0,
  reason: "",
};

export type StateName = "majority" | "sync" | "async_wait" | "async" | "sync_recover";

export function stateName(phase: dr.Phase): StateName {
  return phase === "catch_up" || phase === "enforce" || phase === "verify" ? "sync_recover" : phase;
}

/** Every acknowledged write is in both centres. */
export function isLossless(phase: dr.Phase): boolean {
  return phase === "sync" || phase === "async_wait";
}

/** The stores with which no other store exchanges Raft messages. */
export function pausedStores({ phase, available, absent }: DrState, stores: readonly StoreId[]): readonly StoreId[] {
  if (phase === "async_wait" || phase === "async") return stores.filter((id) => !available.includes(id) || absent.includes(id));
  // An absent store could be alive but cut off from the placement driver. Without messages it can neither be elected nor commit.
  return phase === "catch_up" ? [] : absent;
}

export function encodeState(state: DrState): string {
  return JSON.stringify({ state: stateName(state.phase), state_id: state.id, detail: state });
}

/** A record without `detail` was never enforced by any store, so it counts as majority mode. Throws on text that is not JSON. */
export function decodeState(text: string): DrState {
  return { ...majorityState, ...(JSON.parse(text) as { readonly detail?: DrState }).detail };
}
