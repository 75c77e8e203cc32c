/**
 * The interface between region peers and the layers above: linearizable snapshots, and writes through the region's log. `raftstore`
 * implements it with Raft; tests of the upper layers use a single-engine implementation.
 */
import type { EngineReader, Family } from "./engine/engine.ts";

/** The peer that a client believes it is addressing (`kvrpcpb.Context`). */
export interface RegionContext {
  readonly regionId: number;
  readonly confVer: number;
  readonly version: number;
  /** 0 when the client named none. */
  readonly peerId: number;
  /** The requested peer's store, or 0 if none was named. Any other store returns `storeNotMatch`. */
  readonly storeId: number;
  /** Reads from a replica that does not lead. */
  readonly replicaRead: boolean;
  /** The timestamp of a transactional replica read, which the leader sees before it returns the read index. */
  readonly readTs?: bigint;
  /** How the request counts in the region's read load. Writes and internal requests do not count. */
  readonly reads?: "get" | "scan" | undefined;
  /** The response may be large, so only a few such reads run at once. */
  readonly isLarge?: boolean;
  readonly signal?: AbortSignal;
}

/** A region as a peer knows it. */
export interface RegionDescription {
  readonly id: number;
  readonly startKey: Uint8Array;
  /** Empty: to the end. */
  readonly endKey: Uint8Array;
  readonly confVer: number;
  readonly version: number;
  readonly peers: readonly {
    readonly id: number;
    readonly storeId: number;
    readonly role: "voter" | "learner" | "incomingVoter" | "demotingVoter";
  }[];
}

/** Boundaries are encoded keys in transactional regions (the store encodes user keys before it asks), plain ones in raw regions. */
export interface RegionSnapshot extends Disposable {
  readonly region: RegionDescription;
  /** The leader's term when the snapshot was taken. A write based on it is rejected in any other term. */
  readonly term: number;
  readonly reader: EngineReader;
}

/** Keys are the engine's; the family `local` is out of reach. A replicated command is a list of these. */
export type RegionWrite =
  | { readonly kind: "put"; readonly family: Exclude<Family, "local">; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: "delete"; readonly family: Exclude<Family, "local">; readonly key: Uint8Array }
  | { readonly kind: "deleteRange"; readonly family: Exclude<Family, "local">; readonly start: Uint8Array; readonly end: Uint8Array };

/** All regions of one store. */
export interface RegionKv {
  /**
   * A state that has everything that was acknowledged before the call. Rejects with a `RegionError`. Keys that the caller will
   * read must be checked by it against `region` (`keyNotInRegion`).
   */
  snapshot(context: RegionContext): Promise<RegionSnapshot>;
  /**
   * Resolves when the writes are committed and applied. Rejects with a `RegionError`: `staleCommand` if `term` is over, `epochNotMatch`,
   * `notLeader`, … All mean that nothing was or will be written, except `undetermined` (the leader stepped down with the entry in flight).
   */
  write(context: RegionContext, term: number, writes: readonly RegionWrite[]): Promise<void>;
  /**
   * Call before removing versions up to `safePoint`. Any replica that serves the remaining data learns the safe point first, even after a
   * restart (`onSafePoint`). Rejects with a `RegionError`.
   */
  noteSafePoint(context: RegionContext, safePoint: bigint): Promise<void>;
  /** Reads below it may miss something on this store from now on. It only grows; called at once for what is known already. */
  onSafePoint(listener: (safePoint: bigint) => void): void;
  /** Called when a peer of this store begins to lead a region in a term, before it serves anything; and when a merge widens it. */
  onLead(listener: (region: RegionDescription, term: number) => void): void;
  /**
   * Called on the leader before a replica read at `readTs`. The read waits for the returned promise, if any, and sees the writes that it
   * waited for. If it rejects, the read is not answered.
   */
  onReplicaRead(listener: (region: RegionDescription, readTs: bigint) => Promise<void> | null): void;
}

/** The errors of `errorpb.Error`, one to one; services put them into `region_error`. */
export type RegionErrorReason =
  | { readonly kind: "notLeader"; readonly regionId: number; readonly leader: { readonly id: number; readonly storeId: number } | null }
  | { readonly kind: "regionNotFound"; readonly regionId: number }
  | { readonly kind: "keyNotInRegion"; readonly key: Uint8Array; readonly region: RegionDescription }
  | { readonly kind: "epochNotMatch"; readonly current: readonly RegionDescription[] }
  | { readonly kind: "serverIsBusy"; readonly reason: string; readonly backoffMs: number }
  | { readonly kind: "staleCommand" }
  | { readonly kind: "storeNotMatch"; readonly requestStoreId: number; readonly actualStoreId: number }
  | { readonly kind: "raftEntryTooLarge"; readonly regionId: number; readonly sizeBytes: number }
  | { readonly kind: "maxTimestampNotSynced" }
  | { readonly kind: "readIndexNotReady"; readonly regionId: number; readonly reason: string }
  | { readonly kind: "proposalInMergingMode"; readonly regionId: number }
  | { readonly kind: "regionNotInitialized"; readonly regionId: number }
  | { readonly kind: "diskFull"; readonly storeIds: readonly number[]; readonly reason: string }
  | { readonly kind: "recoveryInProgress"; readonly regionId: number }
  | { readonly kind: "mismatchPeerId"; readonly requestPeerId: number; readonly storePeerId: number }
  | { readonly kind: "undetermined"; readonly message: string };

/** A request that this store, or this state of the region, does not serve; the client finds out by `reason` where to go. */
export class RegionError extends Error {
  readonly reason: RegionErrorReason;

  constructor(reason: RegionErrorReason, message: string) {
    super(message);
    this.name = "RegionError";
    this.reason = reason;
  }
}
