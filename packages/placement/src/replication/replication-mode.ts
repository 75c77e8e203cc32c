/** DR Auto-Sync as a component of the placement driver: its answers to stores, its routes and its metrics. */
import { pdErrors } from "../errors.ts";
import type { RuleSet } from "../rules/core/rule-set.ts";
import type { MetricsPage, PdComponent } from "../server/component.ts";
import { api, json } from "../server/http-routes.ts";
import type { PdServices } from "../server/services.ts";
import type { Measurement } from "./core/measurement.ts";
import { drStatus, standardStatus } from "./core/reports.ts";
import { type DrState, stateName } from "./core/state.ts";
import { DrDriver } from "./dr-driver.ts";

/** A constant of the standard protocol, in seconds. */
const waitSyncTimeoutHint = 60;
const wireStates = { sync: "SYNC", async_wait: "ASYNC_WAIT", async: "ASYNC", sync_recover: "SYNC_RECOVER" } as const;
const stateNumbers = { majority: 0, sync: 1, async_wait: 2, async: 3, sync_recover: 4 } as const;

export interface ReplicationMode extends PdComponent {
  readonly state: () => DrState;
  readonly lastLag: () => Measurement | null;
}

/** `rules` returns null while placement rules are off. */
export function createReplicationMode(rules: () => RuleSet | null = () => null): ReplicationMode {
  let term: { readonly driver: DrDriver; readonly pd: PdServices } | null = null;
  const driver = () => {
    if (term === null) throw pdErrors.notLeader([]);
    return term.driver;
  };
  const isSplitPaused = () =>
    term?.pd.config.current.replicationMode.drAutoSync.pauseRegionSplit === true && !["majority", "sync"].includes(driver().state.phase);
  return {
    name: "replication-mode",
    state: () => driver().situation().state,
    lastLag: () => term?.driver.lastLag ?? null,
    start: async (pd, signal) => {
      const started = new DrDriver(pd, rules);
      await started.load();
      signal.throwIfAborted();
      term = { driver: started, pd };
      signal.addEventListener("abort", () => (term = null), { once: true });
      void started.run(signal);
    },
    routes: () => [
      { method: "GET", path: `${api}/replication_mode/status`, handle: () => json(standardStatus(driver().situation())) },
      { method: "GET", path: `${api}/dr/status`, handle: () => json(drStatus(driver().situation())) },
      { method: "GET", path: `${api}/dr/history`, handle: () => json(driver().lagHistory) },
    ],
    // A store that is too old to follow orders still counts as alive, and holds the cluster in sync_recover.
    onStoreHeartbeat: (store) => term?.driver.heard(store.meta.id),
    exchangeReplication: (report) => {
      if (term?.pd.cluster.store(report.store_id) !== null) driver().heard(report.store_id, report);
      return driver().order();
    },
    refuseSplit: () => (isSplitPaused() ? "region split is paused by replication mode" : null),
    replicationStatus: () => {
      if (term === null || term.pd.config.current.replicationMode.mode === "majority") return null;
      const { phase, id, centres, available } = term.driver.situation().state;
      const name = stateName(phase);
      if (name === "majority") return null;
      return {
        mode: "DR_AUTO_SYNC",
        dr_auto_sync: {
          label_key: centres.labelKey,
          state: wireStates[name],
          state_id: id,
          wait_sync_timeout_hint: waitSyncTimeoutHint,
          available_stores: available,
          pause_region_split: isSplitPaused(),
        },
      };
    },
    addMetrics: (page) => {
      if (term !== null) addMetrics(page, term.driver);
    },
  };
}

function addMetrics(page: MetricsPage, driver: DrDriver): void {
  const situation = driver.situation();
  const { state, progress } = situation;
  const point = situation.lag.total;
  const gauge = (name: string, help: string, value: number) => page.gauge(`pd_replication_dr_${name}`, help).set(value);
  gauge("state", "0 majority, 1 sync, 2 async_wait, 3 async, 4 sync_recover", stateNumbers[stateName(state.phase)]);
  gauge("state_id", "id of the replication state", state.id);
  gauge("recovered_region", "regions that have confirmed the current step of sync_recover", progress.confirmed);
  gauge("recover_progress", "progress of the current step of sync_recover, from 0 to 1", state.phase === "sync" ? 1 : progress.fraction);
  page.counter("pd_replication_dr_tick_total", "evaluations of the replication state").inc(driver.tickCount);
  gauge("lag_entries", "committed log entries that the DR centre lacks", point.entries);
  gauge("lag_bytes", "size of the entries that the DR centre lacks", point.bytes);
  gauge("lag_seconds", "age of the oldest entry that the DR centre lacks", point.seconds);
}
