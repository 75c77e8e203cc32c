/** Online unsafe recovery as a component of the placement driver. */

import { pdErrors } from "../errors.ts";
import type { PdComponent } from "../server/component.ts";
import { Recoveries } from "./recoveries.ts";
import { recoveryRoutes } from "./routes.ts";
import type { RecoveryHooks } from "./run.ts";

export interface UnsafeRecovery extends PdComponent {
  /** Scheduling, splits and merges pause meanwhile. */
  readonly isRunning: () => boolean;
  /** Throws `notLeader`. */
  readonly current: () => Recoveries;
}

export function createUnsafeRecovery(hooks: RecoveryHooks): UnsafeRecovery {
  let recoveries: Recoveries | null = null;
  const isRunning = () => recoveries?.isRunning === true;
  const current = () => {
    if (recoveries === null) throw pdErrors.notLeader([]);
    return recoveries;
  };
  return {
    name: "unsafe-recovery",
    isRunning,
    current,
    start: async (services, signal) => {
      recoveries = new Recoveries(services, signal, hooks);
      signal.addEventListener("abort", () => (recoveries = null), { once: true });
      await recoveries.resume();
    },
    routes: () => recoveryRoutes(current),
    answerStoreHeartbeat: ({ stats, store_report }, answer) => {
      answer.recoveryPlan = recoveries?.answerHeartbeat(stats?.store_id ?? 0, store_report) ?? null;
    },
    onUnknownStoreHeartbeat: (id) => recoveries?.noteUnknownStore(id),
    isStoreBanned: (id) => recoveries?.journal.removedStores.includes(id) === true,
    refuseSplit: () => (isRunning() ? pdErrors.schedulingHalted.message() : null),
    addMetrics: (page) =>
      page.gauge("pd_unsafe_recovery_running", "1 while an unsafe recovery pauses scheduling.").set(Number(isRunning())),
  };
}
