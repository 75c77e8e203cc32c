/** Schedulers added, removed, paused and set by requests; each change is durable before it is answered. */
import type { StoreId } from "../core/model.ts";
import { initialSchedulerTypes, type SchedulerEntry } from "../server/config/core/items.ts";
import { refusal } from "../server/http-routes.ts";
import type { Scheduler, SchedulerConfig, SchedulerDefinition } from "./core/schedulers/definition.ts";
import { definitionNamed, definitionOfType } from "./core/schedulers/definitions.ts";
import { createScheduler, evictedConfig, schedulerName } from "./core/schedulers/runs.ts";
import { storesOf, withoutStore, withStore } from "./core/schedulers/store-ranges.ts";
import type { SchedulingState } from "./state.ts";

const configKey = (name: string) => `scheduler_config/${name}`;

export async function loadSchedulers(state: SchedulingState): Promise<void> {
  const { services } = state;
  const nowMs = services.world.clock.nowMs();
  const kept = new Map<string, SchedulerConfig>();
  for (const { key, value } of await services.metadata.list("scheduler_config/"))
    kept.set(key.slice("scheduler_config/".length), JSON.parse(new TextDecoder().decode(value)) as SchedulerConfig);
  state.schedulers.clear();
  for (const entry of services.config.current.schedule.schedulersV2) {
    if (entry.disable) continue;
    const definition = definitionOfType(entry.type);
    if (definition === null) {
      services.log.warn("ignoring an unknown scheduler in the configuration", { type: entry.type });
      continue;
    }
    const given = configOf(definition, entry);
    const scheduler = createScheduler(definition, kept.get(schedulerName(definition, given)) ?? given, nowMs);
    state.schedulers.set(scheduler.name, scheduler);
    pauseStores(state, scheduler);
  }
}

function configOf(definition: SchedulerDefinition, entry: SchedulerEntry): SchedulerConfig {
  return definition.args?.parse(entry.args ?? []) ?? {};
}

/** Blocks leader transfers to the stores that a scheduler evicted, and allows them again for those that recovered. */
export function pauseEvicted(state: SchedulingState, scheduler: Scheduler): void {
  const { cluster, stores } = state.services;
  for (const id of scheduler.evicted)
    if (cluster.store(id)?.pausedLeaderIn.includes(scheduler.name) === false) stores.pauseLeader(id, "in", scheduler.name);
  if (evictedConfig(scheduler) === null) return;
  for (const { meta, pausedLeaderIn } of cluster.stores())
    if (!scheduler.evicted.has(meta.id) && pausedLeaderIn.includes(scheduler.name)) stores.resumeLeader(meta.id, "in", scheduler.name);
}

/** Persists the evicted stores, so that the next leader resumes with them. */
export async function keepEvicted(state: SchedulingState): Promise<void> {
  for (const scheduler of state.schedulers.values()) {
    const config = evictedConfig(scheduler);
    if (config === null) continue;
    const { services } = state;
    await services.metadata.put(configKey(scheduler.name), JSON.stringify(config));
    services.log.info("the set of evicted stores has changed", {
      scheduler: scheduler.name,
      stores: [...scheduler.evicted].join(","),
    });
    scheduler.config = config;
  }
}

function pauseStores(state: SchedulingState, scheduler: Scheduler): void {
  const direction = scheduler.definition.pausesLeaders;
  if (direction !== undefined)
    for (const id of storesOf(scheduler).keys()) state.services.stores.pauseLeader(id, direction, scheduler.name);
  pauseEvicted(state, scheduler);
}

function resumeStores(state: SchedulingState, scheduler: Scheduler, ids: Iterable<StoreId>): void {
  const direction = scheduler.definition.pausesLeaders ?? "in";
  for (const id of ids) state.services.stores.resumeLeader(id, direction, scheduler.name);
}

export function schedulerOf(state: SchedulingState, name: string): Scheduler {
  const scheduler = state.schedulers.get(name);
  if (scheduler === undefined) throw refusal(404, notFoundText);
  return scheduler;
}

export const notFoundText = "[PD:scheduler:ErrSchedulerNotFound]scheduler not found";

export async function setConfig(state: SchedulingState, scheduler: Scheduler, config: SchedulerConfig): Promise<void> {
  await state.services.metadata.put(configKey(scheduler.name), JSON.stringify(config));
  scheduler.config = config;
  scheduler.nextRunMs = state.services.world.clock.nowMs();
}

async function keepEntries(state: SchedulingState, change: (entries: SchedulerEntry[]) => SchedulerEntry[]): Promise<void> {
  await state.services.config.set({ schedule: { schedulersV2: change([...state.services.config.current.schedule.schedulersV2]) } });
}

/** Resolves to the message for the user. */
export async function addScheduler(state: SchedulingState, definition: SchedulerDefinition, config: SchedulerConfig = {}): Promise<string> {
  const { services } = state;
  const scheduler = createScheduler(definition, config, services.world.clock.nowMs());
  const [storeId] = storesOf(scheduler).keys();
  if (state.schedulers.has(scheduler.name)) {
    if (storeId === undefined) throw refusal(500, "[PD:scheduler:ErrSchedulerExisted]scheduler existed");
    return addStore(state, scheduler.name, storeId);
  }
  if (storeId !== undefined) checkStore(state, storeId, scheduler.name);
  await services.metadata.put(configKey(scheduler.name), JSON.stringify(scheduler.config));
  await keepEntries(state, (entries) => [
    ...entries.filter((each) => !isEntryOf(each, scheduler)),
    { type: definition.type, args: definition.args?.format(scheduler.config) ?? null, disable: false, argsPayload: "" },
  ]);
  state.schedulers.set(scheduler.name, scheduler);
  pauseStores(state, scheduler);
  return "The scheduler is created.";
}

function isEntryOf(entry: SchedulerEntry, { definition, name }: Scheduler): boolean {
  return entry.type === definition.type && schedulerName(definition, configOf(definition, entry)) === name;
}

function isGivenStores(name: string): boolean {
  return definitionNamed(name)?.pausesLeaders !== undefined;
}

/** A store can be assigned to one scheduler at a time. Automatic evictions (of slow stores) do not count. */
function checkStore(state: SchedulingState, storeId: StoreId, name: string): void {
  const store = state.services.cluster.store(storeId);
  if (store === null) throw refusal(500, `[PD:core:ErrStoreNotFound]store ${storeId} not found`);
  if ([...store.pausedLeaderIn, ...store.pausedLeaderOut].some((by) => by !== name && isGivenStores(by)))
    throw refusal(500, `[PD:core:ErrPauseLeaderTransfer]store ${storeId} is paused for leader transfer`);
}

/** `evict-leader-scheduler-2` takes one store out; the last one takes the scheduler with it. */
export async function removeScheduler(state: SchedulingState, name: string): Promise<void> {
  const [, owner = "", storeId] = /^(.*)-(\d+)$/.exec(name) ?? [];
  if (isGivenStores(owner)) return removeStore(state, owner, Number(storeId));
  const scheduler = schedulerOf(state, name);
  state.schedulers.delete(name);
  resumeStores(state, scheduler, [...storesOf(scheduler).keys(), ...scheduler.evicted]);
  await state.services.metadata.delete(configKey(name));
  const { type } = scheduler.definition;
  await keepEntries(state, (entries) => {
    const left = entries.filter((each) => !isEntryOf(each, scheduler));
    // A default scheduler is marked as disabled, so that it is not recreated.
    return initialSchedulerTypes.includes(type) ? [...left, { type, args: null, disable: true, argsPayload: "" }] : left;
  });
}

export async function removeStore(state: SchedulingState, name: string, storeId: StoreId): Promise<void> {
  const scheduler = schedulerOf(state, name);
  if (!storesOf(scheduler).has(storeId)) throw refusal(404, `[PD:scheduler:ErrScheduleConfigNotExist]the config does not exist`);
  const left = withoutStore(scheduler.config, storeId);
  if (Object.keys(left["store-id-ranges"] as object).length === 0) return removeScheduler(state, name);
  await setConfig(state, scheduler, left);
  resumeStores(state, scheduler, [storeId]);
}

async function addStore(state: SchedulingState, name: string, storeId: StoreId): Promise<string> {
  const scheduler = schedulerOf(state, name);
  if (storesOf(scheduler).has(storeId)) return "The scheduler has been applied to the store.";
  checkStore(state, storeId, name);
  await setConfig(state, scheduler, withStore(scheduler.config, storeId));
  pauseStores(state, scheduler);
  return "The scheduler has been applied to the store.";
}

/** Pauses for this many seconds; 0 resumes. Not persisted, so a new leader starts with every scheduler running. */
export function pauseScheduler(state: SchedulingState, name: string, delayS: number): void {
  const nowMs = state.services.world.clock.nowMs();
  const chosen = name === "all" ? [...state.schedulers.values()] : [state.schedulers.get(name)];
  for (const scheduler of chosen) {
    if (scheduler === undefined) throw refusal(500, notFoundText);
    scheduler.pausedAtMs = delayS > 0 ? nowMs : 0;
    scheduler.resumeAtMs = delayS > 0 ? nowMs + delayS * 1000 : 0;
    scheduler.nextRunMs = Math.min(scheduler.nextRunMs, nowMs);
  }
}
