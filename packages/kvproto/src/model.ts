/**
 * Stores and regions as servers and clients describe them to each other.
 *
 * Ids, epochs and counts are whole numbers that grow by one (2^53 lasts); timestamps of the oracle are bigint. Keys are
 * `Uint8Array`s as they came over the wire; an empty end key is the end of all keys.
 */

/** Stores, regions and peers share one id sequence, so ids are unique within a cluster. */
export type StoreId = number;
export type RegionId = number;
export type PeerId = number;

/** A store's location or property, such as `zone` = `east`. */
export interface Label {
  readonly key: string;
  readonly value: string;
}

/** As an operator sees it; `Disconnected` and `Down` are derived from the time of the last heartbeat. */
export type StoreState = "up" | "offline" | "tombstone";
/** A store's state, as newer clients name it. */
export type NodeState = "preparing" | "serving" | "removing" | "removed";

/** The persistent description that a store registers. */
export interface StoreMeta {
  readonly id: StoreId;
  readonly address: string;
  readonly peerAddress: string;
  readonly statusAddress: string;
  readonly state: StoreState;
  readonly nodeState: NodeState;
  readonly labels: readonly Label[];
  readonly version: string;
  readonly gitHash: string;
  readonly deployPath: string;
  readonly startTimestampS: number;
  /**
   * A counter that the store increments in its data folder and then reports. A lower value reveals an older copy. Absent or 0: not
   * reported.
   */
  readonly folderAge?: number;
  /** Wall time; 0 when there was none. Persisted now and then only. */
  readonly lastHeartbeatMs: number;
  readonly isPhysicallyDestroyed: boolean;
}

export type PeerRole = "voter" | "learner" | "incomingVoter" | "demotingVoter";

export interface Peer {
  readonly id: PeerId;
  readonly storeId: StoreId;
  readonly role: PeerRole;
  readonly isWitness: boolean;
}

export interface RegionEpoch {
  readonly confVer: number;
  readonly version: number;
}

export interface RegionMeta {
  readonly id: RegionId;
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  readonly epoch: RegionEpoch;
  readonly peers: readonly Peer[];
}

export interface DownPeer {
  readonly peerId: PeerId;
  readonly downSeconds: number;
}
