/** The page for Prometheus, with upstream PD's names where it has them. */
import { Counter, Gauge, Registry } from "prom-client";
import type { StoreView } from "../core/model.ts";
import type { MetricsPage } from "./component.ts";
import type { Pd } from "./pd.ts";

/** Each request gets a new registry, so that the series of removed stores and of an ended term disappear. */
export function metricsText(
  pd: Pd,
  facts: { readonly isLeader: boolean; readonly name: string; readonly leaderStarts: number; readonly residentBytes: number },
): Promise<string> {
  const registry = new Registry();
  const page: MetricsPage = {
    gauge: (name, help, ...labelNames) => new Gauge({ name, help, labelNames, registers: [registry] }),
    counter: (name, help, ...labelNames) => new Counter({ name, help, labelNames, registers: [registry] }),
  };
  page.gauge("pd_server_is_leader", "1 while this member leads", "name").set({ name: facts.name }, Number(facts.isLeader));
  page.counter("pd_server_leader_starts_total", "how often this member became the leader").inc(facts.leaderStarts);
  page.gauge("process_resident_memory_bytes", "resident memory").set(facts.residentBytes);
  if (facts.isLeader) {
    addClusterStatus(page, pd);
    addStoreStatus(page, pd.cluster.stores());
    const heartbeats = page.counter("pd_scheduler_region_heartbeat", "heartbeats of regions", "status");
    heartbeats.inc({ status: "ok" }, pd.heartbeatCount);
    heartbeats.inc({ status: "err" }, pd.refusedHeartbeatCount);
    page.gauge("pd_server_region_streams", "open streams of regions' heartbeats").set(pd.operators.openStreams);
    page.counter("pd_tso_given_total", "timestamps that were given in this term").inc(pd.tso.given);
  }
  for (const component of pd.components) component.addMetrics?.(page);
  return registry.metrics();
}

function addClusterStatus(page: MetricsPage, { cluster, config }: Pd): void {
  const stores = cluster.stores();
  const sum = (of: (store: StoreView) => number) => stores.reduce((total, store) => total + of(store), 0);
  const silencesMs = stores.filter(({ meta }) => meta.state === "up").map(({ meta }) => cluster.nowMs - meta.lastHeartbeatMs);
  const downMs = config.current.schedule.maxStoreDownTimeMs;
  const status = {
    store_up_count: silencesMs.filter((ms) => ms <= 20_000).length,
    store_disconnected_count: silencesMs.filter((ms) => ms > 20_000 && ms <= downMs).length,
    store_down_count: silencesMs.filter((ms) => ms > downMs).length,
    store_offline_count: stores.filter(({ meta }) => meta.state === "offline").length,
    store_tombstone_count: stores.filter(({ meta }) => meta.state === "tombstone").length,
    region_count: cluster.regionCount,
    leader_count: sum((store) => store.leaderCount),
    storage_capacity: sum((store) => store.stats?.capacity ?? 0),
    storage_size: sum((store) => store.stats?.usedSize ?? 0),
  };
  const gauge = page.gauge("pd_cluster_status", "status of the cluster", "type", "namespace");
  for (const [type, value] of Object.entries(status)) gauge.set({ type, namespace: "global" }, value);
}

function addStoreStatus(page: MetricsPage, stores: readonly StoreView[]): void {
  const gauge = page.gauge("pd_scheduler_store_status", "status of stores", "address", "store", "type");
  for (const store of stores) {
    const status = {
      leader_count: store.leaderCount,
      region_count: store.regionCount,
      leader_size: store.leaderSize,
      region_size: store.regionSize,
      store_available: store.stats?.available ?? 0,
      store_capacity: store.stats?.capacity ?? 0,
    };
    for (const [type, value] of Object.entries(status)) gauge.set({ address: store.meta.address, store: store.meta.id, type }, value);
  }
}
