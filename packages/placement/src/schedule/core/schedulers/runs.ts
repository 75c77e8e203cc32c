/**
 * Creates and runs schedulers.
 *
 * A scheduler that found work runs again at once; one that found none waits a third longer each time, up to its longest interval.
 */
import type { StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import type { HotBuckets } from "../hot-buckets.ts";
import type { HotCache } from "../hot-cache.ts";
import type { LimitedKind, Scheduler, SchedulerConfig, SchedulerDefinition } from "./definition.ts";
import { idle, type ScheduleResult } from "./scheduler.ts";

const shortestMs = 100;
const longestMs = 5000;

export function schedulerName({ name, instance }: SchedulerDefinition, config: SchedulerConfig): string {
  return instance === undefined ? name : `${name}-${instance(config)}`;
}

export function createScheduler(definition: SchedulerDefinition, given: SchedulerConfig, nowMs: number): Scheduler {
  const config = { ...definition.defaults, ...given };
  const evicted = evictedIn(definition, config);
  return {
    name: schedulerName(definition, config),
    definition,
    config,
    pausedAtMs: 0,
    resumeAtMs: 0,
    intervalMs: shortestMs,
    nextRunMs: nowMs,
    summary: "",
    lastRunMs: 0,
    evicted,
    findStores: definition.evicts?.createFinder(evicted, nowMs) ?? null,
  };
}

function evictedIn(definition: SchedulerDefinition, config: SchedulerConfig): ReadonlySet<StoreId> {
  const item = definition.evicts?.item;
  return new Set(item === undefined ? [] : ((config[item] as readonly StoreId[] | undefined) ?? []));
}

/** The configuration with the currently evicted stores; null if it is up to date. */
export function evictedConfig(scheduler: Scheduler): SchedulerConfig | null {
  const item = scheduler.definition.evicts?.item;
  if (item === undefined) return null;
  const kept = evictedIn(scheduler.definition, scheduler.config);
  if (kept.size === scheduler.evicted.size && [...kept].every((id) => scheduler.evicted.has(id))) return null;
  return { ...scheduler.config, [item]: [...scheduler.evicted].sort((a, b) => a - b) };
}

export function isPaused(scheduler: Scheduler, nowMs: number): boolean {
  return nowMs < scheduler.resumeAtMs;
}

/** Runs it once. The controller accepts or rejects its proposals, and `recordRun` records the outcome. */
export function runScheduler(scheduler: Scheduler, context: ScheduleContext, hot: HotCache, buckets: HotBuckets): ScheduleResult {
  if (context.schedule.haltScheduling) return idle("scheduling is halted");
  // Detection continues even when the limit on leader transfers is reached.
  if (scheduler.findStores !== null) scheduler.evicted = scheduler.findStores(context, scheduler);
  const kind = scheduler.definition.limit;
  if (kind !== undefined && context.operators.count(kind) >= limitFor(context, kind)) return idle(`${kind}-schedule-limit is reached`);
  return scheduler.definition.run(context, scheduler, { hot, buckets });
}

function limitFor(context: ScheduleContext, kind: LimitedKind): number {
  const { schedule } = context;
  switch (kind) {
    case "leader":
      return schedule.leaderScheduleLimit;
    case "region":
      return schedule.regionScheduleLimit;
    case "merge":
      return schedule.mergeScheduleLimit;
    case "hot-region":
      return schedule.hotRegionScheduleLimit;
  }
}

export function recordRun(scheduler: Scheduler, result: ScheduleResult, addedCount: number, nowMs: number): void {
  scheduler.summary = result.summary;
  scheduler.lastRunMs = nowMs;
  scheduler.intervalMs = addedCount > 0 ? shortestMs : Math.min(longestMs, scheduler.intervalMs * 1.3);
  scheduler.nextRunMs = nowMs + scheduler.intervalMs;
}
