/** The store's interface to the placement driver. `createPdLink` wraps a client; tests use a model. */

import {
  type dr,
  type eraftpb,
  type metapb,
  type pdpb,
  type RegionMeta,
  regionMessage,
  regionOf,
  type replication_modepb,
  type StoreMeta,
} from "@skein/kvproto";
import { type PdClient, pdClientErrors } from "@skein/kvproto/client";
import type { Input } from "@skein/rpc";
import type { Epoch, PeerChange, Region, SplitPart } from "./core/region.ts";
import { raftstoreErrors } from "./errors.ts";
import type { ReadLoad } from "./read-load.ts";

/** An instruction from the placement driver, in response to a leader's heartbeat. */
export type RegionAction =
  | { readonly kind: "changePeers"; readonly regionId: number; readonly epoch: Epoch; readonly changes: readonly PeerChange[] }
  | { readonly kind: "transferLeader"; readonly regionId: number; readonly epoch: Epoch; readonly peerId: number }
  | { readonly kind: "split"; readonly regionId: number; readonly epoch: Epoch; readonly keys: readonly Uint8Array[] }
  | { readonly kind: "merge"; readonly regionId: number; readonly epoch: Epoch; readonly target: Region };

export interface RegionReport {
  readonly region: Region;
  readonly leaderPeerId: number;
  readonly term: number;
  readonly committedIndex: number;
  readonly downPeers: readonly { readonly peerId: number; readonly downSeconds: number }[];
  readonly pendingPeers: readonly number[];
  /** Null in majority mode. */
  readonly replication: replication_modepb.RegionReplicationStatus | null;
  /** Bytes; 0 when it was not measured yet. */
  readonly approximateBytes: number;
  readonly approximateKeys: number;
  /** Since the last report. */
  readonly bytesWritten: number;
  readonly keysWritten: number;
  readonly reads: Readonly<ReadLoad>;
  readonly intervalStartS: number;
  readonly intervalEndS: number;
}

export interface StoreReport {
  readonly storeId: number;
  readonly regionCount: number;
  readonly sendingSnapCount: number;
  readonly receivingSnapCount: number;
  readonly applyingSnapCount: number;
  readonly isBusy: boolean;
  readonly startTimeS: number;
  readonly bytesWritten: number;
  readonly keysWritten: number;
  /** Totals since the last report for all regions here, led or not, and figures for the busiest ones. */
  readonly reads: Readonly<ReadLoad>;
  readonly peerReads: readonly PeerReads[];
  readonly intervalStartS: number;
  readonly intervalEndS: number;
  /** Regions whose local replica was discarded because of disk damage. */
  readonly damagedRegionIds: readonly number[];
}

export interface PeerReads extends Readonly<ReadLoad> {
  readonly regionId: number;
}

export interface PdLink {
  clusterId(): Promise<bigint>;
  allocId(): Promise<number>;
  isBootstrapped(): Promise<boolean>;
  /** False when the cluster was bootstrapped by another store already. */
  bootstrap(storeId: number, region: Region): Promise<boolean>;
  /** The region as last reported to the placement driver. */
  regionById(regionId: number): Promise<Region | null>;
  /** The region that holds a key, as last reported. */
  regionByKey(key: Uint8Array): Promise<Region | null>;
  /** A store's address for peer messages; null if the store is unknown or removed. */
  storeAddress(storeId: number): Promise<string | null>;
  askBatchSplit(region: Region, count: number): Promise<readonly SplitPart[]>;
  reportBatchSplit(regions: readonly Region[]): void;
  /** Rejects with `storeTombstone` when the store was removed from the cluster. */
  storeHeartbeat(report: StoreReport): Promise<{ readonly isRecovering: boolean }>;
  /** Returns the next plan of an unsafe recovery, or null when none runs. An empty report only asks for it. */
  recoveryReport(storeId: number, report: Input<pdpb.StoreReport>): Promise<pdpb.RecoveryPlan | null>;
  exchangeReplication(report: dr.Report): Promise<dr.Order>;
  /** Responses go to `onRegionAction`. Returns false if the stream is down or has too much in flight. */
  regionHeartbeat(report: RegionReport): boolean;
  onRegionAction(listener: (action: RegionAction) => void): void;
  /** The placement driver may have lost earlier reports. */
  onConnected(listener: () => void): void;
  /** Called when reports are accepted again after one was refused. */
  onRoom(listener: () => void): void;
}

export interface PdLinkOptions {
  /** The store's description of itself. */
  readonly store: (storeId: number) => StoreMeta;
  /** Space on the data disk, in bytes. */
  readonly space: () => Promise<{ readonly capacity: number; readonly available: number; readonly usedSize: number }>;
}

function metaOf({ id, startKey, endKey, confVer, version, peers }: Region): RegionMeta {
  return { id, startKey, endKey, epoch: { confVer, version }, peers: peers.map((peer) => ({ ...peer, isWitness: false })) };
}

function descriptionOf({ id, startKey, endKey, epoch, peers }: RegionMeta): Region {
  return { id, startKey, endKey, ...epoch, peers: peers.map((peer) => ({ id: peer.id, storeId: peer.storeId, role: peer.role })) };
}

export const regionToWire = (region: Region): Input<metapb.Region> => regionMessage(metaOf(region));
export const regionFromWire = (region: metapb.Region): Region => descriptionOf(regionOf(region));

const changeKinds: Readonly<Record<eraftpb.ConfChangeType, PeerChange["kind"] | null>> = {
  AddNode: "addVoter",
  AddLearnerNode: "addLearner",
  RemoveNode: "remove",
  unrecognized: null,
};

/** Null if any step is unrecognised. Dropping it would produce a different change, and an empty list would leave a joint configuration. */
function changesOf(changes: readonly pdpb.ChangePeer[]): PeerChange[] | null {
  const known: PeerChange[] = [];
  for (const { peer, change_type } of changes) {
    const kind = changeKinds[change_type];
    if (peer === null || kind === null) return null;
    known.push({ kind, peerId: peer.id, storeId: peer.store_id });
  }
  return known;
}

/** At most one action is in an answer; an empty `change_peer_v2` leaves a joint configuration. */
export function actionOf(response: pdpb.RegionHeartbeatResponse): RegionAction | null {
  const { region_id: regionId, region_epoch } = response;
  const epoch: Epoch = { confVer: region_epoch?.conf_ver ?? 0, version: region_epoch?.version ?? 0 };
  const asked = response.change_peer_v2?.changes ?? (response.change_peer === null ? null : [response.change_peer]);
  if (asked !== null) {
    const changes = changesOf(asked);
    return changes === null ? null : { kind: "changePeers", regionId, epoch, changes };
  }
  const transfer = response.transfer_leader;
  if (transfer !== null) {
    const peerId = transfer.peer?.id ?? transfer.peers[0]?.id;
    return peerId === undefined ? null : { kind: "transferLeader", regionId, epoch, peerId };
  }
  if (response.split_region !== null) return { kind: "split", regionId, epoch, keys: response.split_region.keys };
  const target = response.merge?.target ?? null;
  return target === null ? null : { kind: "merge", regionId, epoch, target: regionFromWire(target) };
}

export function createPdLink(client: PdClient, options: PdLinkOptions): PdLink & Disposable {
  let listener: ((action: RegionAction) => void) | null = null;
  let connected: (() => void) | null = null;
  let room: (() => void) | null = null;
  const heartbeats = client.regionHeartbeats({
    answer: (response) => {
      const action = actionOf(response);
      if (action !== null) listener?.(action);
    },
    connected: () => connected?.(),
    room: () => room?.(),
  });
  return {
    clusterId: () => client.clusterId(),
    allocId: () => client.allocId(),
    isBootstrapped: () => client.isBootstrapped(),
    bootstrap: async (storeId, region) => (await client.bootstrap(options.store(storeId), metaOf(region))).isFirst,
    regionById: async (regionId) => {
      const found = await client.getRegionById(regionId);
      return found === null ? null : descriptionOf(found.meta);
    },
    regionByKey: async (key) => {
      const found = await client.getRegion(key);
      return found === null ? null : descriptionOf(found.meta);
    },
    storeAddress: async (storeId) => {
      const store = await client.getStore(storeId);
      if (store === null || store.state === "tombstone") return null;
      return store.peerAddress === "" ? store.address : store.peerAddress;
    },
    askBatchSplit: (region, count) => client.askBatchSplit(metaOf(region), count),
    reportBatchSplit: (regions) => void client.reportBatchSplit(regions.map(metaOf)).catch(() => {}), // heartbeats say it, too
    storeHeartbeat: async (report) => {
      const { capacity, available, usedSize } = await options.space();
      const sent = client.storeHeartbeat({
        stats: {
          store_id: report.storeId,
          capacity,
          available,
          used_size: usedSize,
          region_count: report.regionCount,
          sending_snap_count: report.sendingSnapCount,
          receiving_snap_count: report.receivingSnapCount,
          applying_snap_count: report.applyingSnapCount,
          start_time: report.startTimeS,
          is_busy: report.isBusy,
          bytes_written: report.bytesWritten,
          keys_written: report.keysWritten,
          bytes_read: report.reads.bytes,
          keys_read: report.reads.keys,
          query_stats: { Get: report.reads.gets, Scan: report.reads.scans },
          peer_stats: report.peerReads.map(({ regionId, bytes, keys, gets, scans }) => ({
            region_id: regionId,
            read_bytes: bytes,
            read_keys: keys,
            query_stats: { Get: gets, Scan: scans },
          })),
          interval: { start_timestamp: report.intervalStartS, end_timestamp: report.intervalEndS },
          damaged_regions_id: report.damagedRegionIds,
        },
      });
      const answer = await sent.catch(explainTombstone(report.storeId));
      return { isRecovering: answer.recovery_plan !== null };
    },
    recoveryReport: async (storeId, report) =>
      (await client.storeHeartbeat({ stats: { store_id: storeId }, store_report: report })).recovery_plan,
    exchangeReplication: (report) => client.exchangeReplication(report),
    regionHeartbeat: (report) => {
      const region = regionToWire(report.region);
      const peerOf = (id: number) => region.peers?.find((peer) => peer.id === id) ?? null;
      return heartbeats.send({
        region,
        leader: peerOf(report.leaderPeerId),
        term: report.term,
        committed_index: report.committedIndex,
        replication_status: report.replication,
        down_peers: report.downPeers.map(({ peerId, downSeconds }) => ({ peer: peerOf(peerId), down_seconds: downSeconds })),
        pending_peers: report.pendingPeers.flatMap((id) => peerOf(id) ?? []),
        bytes_written: report.bytesWritten,
        keys_written: report.keysWritten,
        bytes_read: report.reads.bytes,
        keys_read: report.reads.keys,
        query_stats: { Get: report.reads.gets, Scan: report.reads.scans },
        approximate_size: report.approximateBytes,
        approximate_keys: report.approximateKeys,
        interval: { start_timestamp: report.intervalStartS, end_timestamp: report.intervalEndS },
      });
    },
    onRegionAction: (run) => {
      listener = run;
    },
    onConnected: (run) => {
      connected = run;
    },
    onRoom: (run) => {
      room = run;
    },
    [Symbol.dispose]: () => heartbeats.close(),
  };
}

/** The placement driver refuses a removed store even after its tombstone was deleted. */
export function explainTombstone(storeId: number): (error: unknown) => never {
  return (error) => {
    const isTombstone = pdClientErrors.refused.is(error) && error.detail.includes("STORE_TOMBSTONE");
    throw isTombstone ? raftstoreErrors.storeTombstone([storeId]) : error;
  };
}
