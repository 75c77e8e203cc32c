/** The steps that the leader carries out. Each can be repeated after a crash. */
import { compareBytes } from "@skein/base";
import { isDisconnected } from "../cluster/core/store-state.ts";
import type { StoreView } from "../core/model.ts";
import { reconnectMs } from "../recovery/exchange.ts";
import type { Recoveries } from "../recovery/recoveries.ts";
import { storesText } from "../replication/core/words.ts";
import { setBundles } from "../rules/core/changes.ts";
import type { BundleInput } from "../rules/core/rule.ts";
import { labelValue } from "../rules/core/store-labels.ts";
import type { RuleManager } from "../rules/manager.ts";
import type { PdServices } from "../server/services.ts";
import { oneCentreRules } from "./core/layouts.ts";
import { otherCentre } from "./core/plan.ts";
import { type FailoverRecord, type FailoverRequest, type Layout, type Step, storesToRemove } from "./core/record.ts";
import { failoverErrors } from "./errors.ts";

/** One term of leadership. */
export interface Term {
  readonly pd: PdServices;
  readonly rules: RuleManager;
  readonly recoveries: Recoveries;
  readonly signal: AbortSignal;
}

const pollMs = 200;
const recoveryMsMax = 600_000;
/** Two region heartbeats. */
const waitMsMax = 130_000;

export const stepRunners: Readonly<Record<Step, (term: Term, record: FailoverRecord, layout: Layout) => Promise<void>>> = {
  fence,
  // Before the recovery, because in `async` the stores of the DR centre may not exchange messages.
  majority: ({ pd }) => pd.config.update({ "replication-mode.replication-mode": "majority" }),
  recover,
  "one-centre-rules": (term, { centre }, layout) => {
    const stores = term.pd.cluster.stores().filter(({ meta }) => meta.state === "up");
    return setRules(term, layout.bundles && oneCentreRules(layout, centre, stores, term.pd.config.current.replication));
  },
  leaders: (term) =>
    until(term, waitMsMax, () => isServed(term.pd), "some keys have no leader; see: unsafe remove-failed-stores --auto-detect --dry-run"),
  "two-centre-rules": (term, _record, layout) => setRules(term, layout.bundles),
  "dr-auto-sync": ({ pd }, _record, { config }) =>
    pd.config.update({
      "replication-mode.replication-mode": "dr-auto-sync",
      "replication-mode.dr-auto-sync": { "label-key": config.labelKey, primary: config.primary, dr: config.dr },
    }),
};

/** Includes tombstones: a recovery buries its stores before it repairs the regions. */
export function lostStores(pd: PdServices, { centre, alsoFailed }: FailoverRequest, { config }: Layout): StoreView[] {
  const other = otherCentre(config, centre);
  return pd.cluster.stores().filter((store) => labelValue(store, config.labelKey) === other || alsoFailed.includes(store.meta.id));
}

/** Catches stores that cannot be reached but still reach the placement driver. */
function fence(term: Term, record: FailoverRecord, layout: Layout): Promise<void> {
  const { pd } = term;
  const isSilent = () => {
    const lost = lostStores(pd, record, layout);
    // Only a store that has reported to this leader has statistics.
    const heard = lost.filter(({ meta, stats }) => stats !== null && meta.lastHeartbeatMs > record.startedMs);
    if (heard.length > 0) throw failoverErrors.stillAlive([storesText(heard.map(({ meta }) => meta.id))]);
    return pd.cluster.nowMs - pd.leaderSinceMs >= reconnectMs && lost.every(({ meta }) => isDisconnected(meta, pd.cluster.nowMs));
  };
  return until(term, waitMsMax, isSilent, "the last heartbeat of a lost store is in the future; check this machine's clock");
}

async function recover(term: Term, record: FailoverRecord, layout: Layout): Promise<void> {
  const { pd, recoveries, signal } = term;
  const lost = lostStores(pd, record, layout).map(({ meta }) => meta.id);
  const failedStores = storesToRemove(lost, recoveries.journal.runs, record.startedMs);
  const runEnds = () =>
    until(term, 2 * recoveryMsMax, () => !recoveries.isRunning, "an unsafe recovery does not end; see: unsafe remove-failed-stores show");
  await runEnds();
  const earlier = recoveries.journal.runs.at(-1);
  const isRelevant = earlier !== undefined && (earlier.state === "finished" || earlier.startedMs >= record.startedMs);
  if (!isRelevant || !failedStores.every((id) => earlier.failedStores.includes(id))) {
    await recoveries.start({ failedStores, isAutoDetect: false, timeoutMs: recoveryMsMax, planHash: null }, signal);
    await runEnds();
  }
  const run = recoveries.journal.runs.at(-1);
  if (run?.state !== "finished")
    throw failoverErrors.refused([`unsafe recovery failed: ${run?.error}; see: unsafe remove-failed-stores show`]);
}

async function setRules({ rules }: Term, bundles: readonly BundleInput[] | null): Promise<void> {
  if (bundles !== null) await rules.change((before, facts) => setBundles(before, bundles, false, facts));
}

function isServed({ cluster }: PdServices): boolean {
  let key: Uint8Array = new Uint8Array();
  for (const { meta, leaderPeerId } of cluster.scanRegions(key, key, Number.POSITIVE_INFINITY)) {
    const leader = meta.peers.find(({ id }) => id === leaderPeerId);
    const state = cluster.store(leader?.storeId ?? 0)?.meta.state ?? "tombstone";
    if (state === "tombstone" || compareBytes(meta.startKey, key) !== 0) return false;
    key = meta.endKey;
  }
  return cluster.regionCount > 0 && key.length === 0;
}

async function until({ pd, signal }: Term, limitMs: number, holds: () => boolean, problem: string): Promise<void> {
  const { clock } = pd.world;
  for (const endMs = clock.monotonicMs() + limitMs; !holds(); await clock.sleep(pollMs, signal))
    if (clock.monotonicMs() > endMs) throw failoverErrors.refused([problem]);
}
