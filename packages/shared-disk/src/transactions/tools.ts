import type { World } from "@skein/base";
import type { PageStore } from "../latches/page-store.ts";
import type { Mesh } from "../link/mesh.ts";
import type { RangeClaims } from "./range-claims.ts";
import type { RowLocks } from "./row-locks.ts";
import type { Snapshots } from "./snapshots.ts";

/** What the transactions of a node share. */
export interface Tools {
  readonly world: World;
  readonly mesh: Mesh;
  readonly pages: PageStore;
  readonly locks: RowLocks;
  readonly ranges: RangeClaims;
  readonly snapshots: Snapshots;
  /** The wall clock, which never goes back and can be pushed forward. */
  readonly nowMs: (atLeastMs?: number) => number;
}

/** The engine's own keys. Those of the SQL layer begin with "m" or "t". */
export const prefixes = { counter: "c", droppedSpace: "d", role: "r" };
