/**
 * Builds the parts of a store from the bottom up. Each folder imports only those below it; news travels up through the callbacks here.
 *
 *   inputs/     messages, ticks, the placement driver, the start
 *   recovery/   unsafe recovery: forced leaders, plans and reports
 *   orders/     splits, merges, membership, leadership, log compaction
 *   snapshots/  sending, receiving, installing
 *   data/       writes, reads, applying entries, the life of replicas
 *   turn/       dirty and sleeping replicas: one log write, then messages
 *   state/      the replicas in memory and their records
 *   transport/  connections between stores
 *   core/       formats and pure decisions
 */

import type { World } from "@skein/base";
import type { KeySpan } from "../engine/core/level-files.ts";
import type { Engine } from "../engine/engine.ts";
import { RegionError } from "../region-kv.ts";
import { Applier } from "./data/applier.ts";
import type { ApplyEffect } from "./data/apply.ts";
import { Lifecycle } from "./data/lifecycle.ts";
import { Reads } from "./data/reads.ts";
import { ReplicaReads } from "./data/replica-reads.ts";
import { Writes } from "./data/writes.ts";
import { DrChecks } from "./inputs/dr-checks.ts";
import { DrExchange } from "./inputs/dr-exchange.ts";
import { DrLag } from "./inputs/dr-lag.ts";
import { Duties } from "./inputs/duties.ts";
import { Inbox } from "./inputs/inbox.ts";
import { Liveness } from "./inputs/liveness.ts";
import { PdActions } from "./inputs/pd-actions.ts";
import { Reports } from "./inputs/reports.ts";
import { Startup } from "./inputs/startup.ts";
import { defaultRaftStoreOptions, type RaftStoreOptions } from "./options.ts";
import { LogGc } from "./orders/log-gc.ts";
import { Merging } from "./orders/merging.ts";
import { Orders } from "./orders/orders.ts";
import { RegionChecks } from "./orders/region-checks.ts";
import type { PdLink } from "./pd-link.ts";
import { ForcedLeaders } from "./recovery/forced-leaders.ts";
import { UnsafeRecovery } from "./recovery/unsafe-recovery.ts";
import { Installer } from "./snapshots/installer.ts";
import { Pace } from "./snapshots/pace.ts";
import { SnapshotFiles } from "./snapshots/snapshot-files.ts";
import { SnapshotReceiver } from "./snapshots/snapshot-receiver.ts";
import { SnapshotSender } from "./snapshots/snapshot-sender.ts";
import { Centres } from "./state/centres.ts";
import { CopiedReplicas } from "./state/copied-replicas.ts";
import type { Peer } from "./state/peer.ts";
import { ReadSnapshots } from "./state/read-snapshots.ts";
import { Replicas } from "./state/replicas.ts";
import { Runtime } from "./state/runtime.ts";
import { SafePoint } from "./state/safe-point.ts";
import { pausableTransport } from "./transport/pausable-transport.ts";
import type { StoreTransport } from "./transport/transport.ts";
import { LogWriter } from "./turn/log-writer.ts";
import { Outbox } from "./turn/outbox.ts";
import { RollCall } from "./turn/roll-call.ts";
import { Sleep } from "./turn/sleep.ts";
import { Turn } from "./turn/turn.ts";

export interface RaftStoreConfig {
  readonly engine: Engine;
  /** This store's folder for the Raft log and snapshots in transit. */
  readonly folder: string;
  readonly pd: PdLink;
  readonly transport: StoreTransport;
  readonly options?: Partial<RaftStoreOptions>;
  readonly segmentBytes?: number;
  readonly segmentsMax?: number;
  readonly cacheBytes?: number;
  /** Start from a log that is damaged in the middle, without the replicas that it may have touched. */
  readonly repairDamagedLog?: boolean;
  /** Engine keys lost to damage. Replicas that contain any of them are discarded. */
  readonly damagedSpans?: readonly KeySpan[];
  /** Given if the folder is a copy that may lack acknowledged writes. Called once each replica in it is confirmed or discarded. */
  readonly confirmCopy?: (() => Promise<void>) | undefined;
  /** Called once when the store cannot continue (its log or engine failed): the process must end. */
  readonly onFatal?: (error: Error) => void;
}

export type Layers = ReturnType<typeof buildLayers>;

export function buildLayers(world: World, config: RaftStoreConfig, onLead: (peer: Peer) => void) {
  const { engine, pd } = config;
  const centres = new Centres();
  const transport = pausableTransport(config.transport, (storeId) => centres.isPaused(storeId));
  const options = { ...defaultRaftStoreOptions, ...config.options };

  const runtime = new Runtime(world, engine, options, {
    onStop: (reason) => {
      const error = new RegionError({ kind: "serverIsBusy", reason, backoffMs: 0 }, reason);
      for (const peer of replicas.peers.values()) peer.failAll(error);
    },
    onFatal: (error) => config.onFatal?.(error),
  });
  const copied = new CopiedReplicas(runtime, config.confirmCopy);
  const replicas: Replicas = new Replicas(runtime, centres, copied, { onGone: (peer) => logGc.forget(peer) });
  const state = {
    runtime,
    replicas,
    copied,
    centres,
    pd,
    transport,
    safePoint: new SafePoint(engine),
    readSnapshots: new ReadSnapshots(engine),
  };

  const outbox: Outbox = new Outbox(state, {
    onPosted: () => turn.runSoon(),
    onSnapshotNeeded: (peer, to) => snapshotSender.send(peer, to),
  });
  const logWriter: LogWriter = new LogWriter(
    { runtime, outbox },
    {
      onPending: () => turn.runSoon(),
      onDurable: (peer) => {
        applier.retry(peer);
        turn.include(peer);
      },
      onWritten: () => turn.run(),
    },
  );
  const turn: Turn = new Turn(
    { ...state, outbox, logWriter },
    {
      onVisit: (peer) => {
        writes.proposeQueued(peer);
        reads.askQueued(peer);
      },
      onLead: announceLeader,
      onCommitted: (peer, entries) => {
        drLag.committed(peer, entries);
        applier.enqueue(peer, entries);
      },
      onReadIndexes: (peer, answers) => reads.answered(peer, answers),
      onEnd: () => applier.start(),
    },
  );
  const sleep = new Sleep({ ...state, outbox, turn });
  const turns = { ...state, outbox, logWriter, turn, sleep, rollCall: new RollCall({ runtime, outbox, sleep }) };

  const writes = new Writes(turns);
  const replicaReads = new ReplicaReads(turns);
  const reads = new Reads({ ...turns, replicaReads });
  const applier = new Applier(turns, { onEffect: carryOut, onApplied: (peer) => reads.serve(peer) });
  const lifecycle: Lifecycle = new Lifecycle(turns, {
    onRegionChanged: (peer) => reports.region(peer),
    onSplit: (leader, parts) => {
      reports.region(leader);
      pd.reportBatchSplit(parts);
    },
    onMergePrepared: (source) => merging.check(source),
    onGrown: announceLeader,
    onDestroyed: (regionId) => snapshotFiles.removeAllOf(regionId),
  });
  const data = { ...turns, writes, replicaReads, reads, applier, lifecycle };

  const pace = new Pace(world.clock, options.snapshotBytesPerSecond);
  const snapshotFiles = new SnapshotFiles(world.disk, `${config.folder}/snap`);
  const installer = new Installer({ ...data, snapshotFiles });
  const snapshotSender = new SnapshotSender({ ...data, pace });
  const snapshotReceiver = new SnapshotReceiver({ ...data, pace, snapshotFiles, installer });
  const snapshots = { ...data, snapshotFiles, installer, snapshotSender, snapshotReceiver };

  const orders = new Orders(turns);
  const merging = new Merging({ ...state, orders });
  const regionChecks = new RegionChecks({ runtime, orders });
  const logGc = new LogGc({ runtime, logWriter, orders }, config.segmentsMax ?? 8);

  const forcedLeaders = new ForcedLeaders({ ...data, orders }, { onRecovered: announceLeader });
  const unsafeRecovery = new UnsafeRecovery({ ...data, forcedLeaders });

  const reports = new Reports({ ...snapshots, unsafeRecovery });
  const all = { ...snapshots, orders, merging, regionChecks, logGc, reports, liveness: new Liveness(turns) };
  const inbox = new Inbox(all);
  const drLag = new DrLag(all);
  const drExchange = new DrExchange({ ...all, inbox, drLag, drChecks: new DrChecks(all) });
  return { ...all, inbox, drExchange, duties: new Duties(all), pdActions: new PdActions(all), startup: new Startup(all) };

  function announceLeader(peer: Peer): void {
    onLead(peer);
    reports.region(peer);
  }

  function carryOut(peer: Peer, effect: ApplyEffect): void {
    if (effect.kind === "compacted") logGc.compacted(peer, effect.index);
    else if (effect.kind === "computeHash") regionChecks.computeHash(peer, effect.index);
    else if (effect.kind === "verifyHash") regionChecks.verifyHash(peer, effect.index, effect.hash);
    else lifecycle.carryOut(peer, effect);
  }
}
