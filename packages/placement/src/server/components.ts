/** The components of a pd-server: placement rules, unsafe recovery, scheduling, the replication mode and failover. */
import { createFailover, type FailoverComponent } from "../failover/failover.ts";
import { createUnsafeRecovery } from "../recovery/unsafe-recovery.ts";
import { createReplicationMode } from "../replication/replication-mode.ts";
import { createRulesComponent } from "../rules/rules-component.ts";
import { createScheduling } from "../schedule/scheduling.ts";
import type { PdComponent } from "./component.ts";

/** New ones for each server. Rules come first: the schedulers ask them from their start on. */
export function pdComponents(collectGarbage = () => {}): readonly PdComponent[] {
  const rules = createRulesComponent();
  const recovery = createUnsafeRecovery({ drLag: () => failover.lagAtPromotion() ?? replication.lastLag(), collectGarbage });
  const replication = createReplicationMode(() => rules.manager.set);
  const failover: FailoverComponent = createFailover(rules.manager, recovery.current, replication);
  return [rules, recovery, createScheduling((contextOf) => rules.policy(contextOf), recovery.isRunning), replication, failover];
}
