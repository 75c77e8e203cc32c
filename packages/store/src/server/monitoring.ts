/** Where the metrics and status pages of a store get their values. */

import { hexOfKey, type World } from "@skein/base";
import { stateKindOf } from "../raftstore/core/phase.ts";
import type { RaftStore } from "../raftstore/raft-store.ts";
import { configDocument } from "./config.ts";
import { leadersOf } from "./leaders.ts";
import { createStoreMetrics, type StoreMetrics } from "./metrics.ts";
import { spaceOf } from "./registration.ts";
import type { StatusPages } from "./status-server.ts";
import type { StoreParts } from "./store-parts.ts";
import { storeVersion } from "./version.ts";

export interface ProcessFacts {
  memory(): { readonly rss: number; readonly heapUsed: number };
  cpuSeconds(): number;
}

export function metricsOf(world: World, parts: StoreParts, facts: ProcessFacts, startTimeS: number): StoreMetrics {
  const { config, folder, store, concurrency, transactions, notServing } = parts;
  return createStoreMetrics({
    regionCount: () => store.peers.size,
    leaderCount: () => leadersOf(store).length,
    awakeCount: () => store.awakeCount,
    raft: () => store.stats,
    runningCommands: () => transactions.scheduler.running,
    snapshots: () => store.snapshots,
    leaderlessCount: () =>
      [...store.peers.values()].filter(({ isAsleep, isInitialized, raft }) => isInitialized && !isAsleep && raft.leader === 0).length,
    logFiles: () => (notServing() === null ? store.log.segmentCount : 0),
    space: () => spaceOf(world, config, folder.engine),
    version: storeVersion,
    waitingLocks: () => transactions.waits.count,
    memoryLocks: () => concurrency.heldLocks,
    memory: () => facts.memory(),
    cpuSeconds: () => facts.cpuSeconds(),
    startTimeS,
  });
}

export function statusPagesOf({ log }: World, parts: StoreParts, metrics: StoreMetrics): StatusPages {
  const { config, store, concurrency, detector, transactions, notServing } = parts;
  return {
    metrics: () => metrics.text(),
    config: () => configDocument(config, { "log.level": config.log.level }),
    region: (id) => regionPage(store, id),
    setLogLevel: (level) => {
      log.warn("the log level was changed", { from: config.log.level, to: level });
      config.log.level = level;
    },
    notServing,
    debug: () => ({
      storeId: store.storeId,
      regions: store.peers.size,
      leaders: leadersOf(store).length,
      raft: store.stats,
      commands: { running: transactions.scheduler.running, waiting: transactions.scheduler.waiting },
      maxTs: concurrency.maxTs,
      memoryLocks: concurrency.heldLocks,
      lockWaits: transactions.waits.edges().map((each) => ({ ...each, key: Buffer.from(each.key).toString("hex") })),
      waitGraphEdges: detector.graph.count,
    }),
  };
}

function regionPage(store: RaftStore, id: number): Readonly<Record<string, unknown>> | null {
  const peer = store.peers.get(id);
  if (peer === undefined) return null;
  const { region } = peer;
  return {
    id,
    start_key: hexOfKey(region.startKey),
    end_key: hexOfKey(region.endKey),
    epoch: { conf_ver: region.confVer, version: region.version },
    peers: region.peers.map(({ id: peerId, storeId, role }) => ({ id: peerId, store_id: storeId, role })),
    peer_id: peer.id,
    state: stateKindOf[peer.phase.kind],
    role: peer.raft.role,
    term: peer.raft.term,
    applied_index: peer.applied,
  };
}
