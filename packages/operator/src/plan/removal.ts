/** Plans that remove instances: scale-in, prune and destroy. */
import { operationErrors } from "../errors/operation-errors.ts";
import { createRenderer, type RenderInputs } from "../render/render.ts";
import { withFields, withoutInstances } from "../topology/change.ts";
import { exportersOf, globalDirsOf, instancesOf } from "../topology/instances.ts";
import type { Instance, Meta, Topology } from "../topology/types.ts";
import { revokeKey } from "./accounts.ts";
import { deleteFiles, deleteIfEmpty, rootsOf } from "./deletion.ts";
import { forced, hostKeyOf, jobOn, jobsByHost, localStage, type Plan, type Stage, type Step } from "./plan.ts";
import { planRefresh } from "./refresh.ts";
import { isCoordinator, isMember, isStore, rolesIn } from "./roles.ts";
import { saveMetaStage } from "./save.ts";
import { planStop, withOwnExporters } from "./services.ts";
import { controlUnits, removeUnits, systemdOf } from "./systemd.ts";

export interface Removal {
  readonly name: string;
  readonly meta: Meta;
  readonly publicKey: string;
  /** The other clusters of this control machine. */
  readonly others: readonly Topology[];
  readonly isForced: boolean;
}

export function planDestroy(removal: Removal, retainsData: (instance: Instance) => boolean): Plan {
  const { topology } = removal.meta;
  const all = instancesOf(topology);
  const remote = [...planStop(topology, all).map(({ tolerates: _tolerates, ...stage }) => stage), deleteStage(removal, all, retainsData)];
  return [
    ...(removal.isForced ? forced(remote) : remote),
    localStage("Forget the cluster", { kind: "forget-cluster" }),
    releaseStage(removal, all),
  ];
}

export function checkScaleIn(topology: Topology, leaving: readonly Instance[]): void {
  const ids = new Set(leaving.map(({ id }) => id));
  const staying = instancesOf(topology).filter(({ id, offline }) => !ids.has(id) && !offline);
  for (const one of leaving)
    if ((isCoordinator(one) || one.role === "tikv") && !staying.some(({ role }) => role === one.role))
      throw operationErrors.lastOfRole([one.role]);
}

/** Unless the removal is forced, stores only go offline: `planPrune` deletes them once their regions have moved. */
export function planScaleIn(removal: Removal, leaving: readonly Instance[], inputs: RenderInputs): Plan {
  const { topology } = removal.meta;
  const draining = removal.isForced ? [] : leaving.filter(isStore);
  const meta = {
    ...removal.meta,
    topology: withFields(
      topology,
      draining.map(({ id }) => id),
      { offline: true },
    ),
  };
  const coordinators = leaving.filter(isCoordinator);
  const workers = leaving.filter((one) => isMember(one) && !isCoordinator(one) && !isStore(one));
  const departures = [
    leaveStage(leaving.filter(isStore)),
    ...coordinators.flatMap((one, index) => coordinatorStages(topology, one, coordinators.slice(0, index))),
    stopStage(topology, workers),
    leaveStage(workers),
  ];
  return [
    ...(removal.isForced ? departures.map(({ guard: _guard, ...stage }): Stage => ({ ...stage, tolerates: "failures" })) : departures),
    ...planPrune(
      { ...removal, meta },
      leaving.filter((one) => !draining.includes(one)),
      inputs,
    ),
  ];
}

/** Deletes instances that are no longer members. The metadata changes last, so that the command can be repeated until then. */
export function planPrune(removal: Removal, gone: readonly Instance[], inputs: RenderInputs): Plan {
  const meta = {
    ...removal.meta,
    topology: withoutInstances(
      removal.meta.topology,
      gone.map(({ id }) => id),
    ),
  };
  const deletion = [deleteStage(removal, gone, () => false)];
  return [
    ...(removal.isForced ? forced(deletion) : deletion),
    ...planRefresh(meta.topology, createRenderer({ name: removal.name, meta, inputs }), gone),
    saveMetaStage(meta),
    releaseStage(removal, gone),
  ];
}

function coordinatorStages(topology: Topology, instance: Instance, gone: readonly Instance[]): Stage[] {
  const [stop, leave] = [stopStage(topology, [instance]), leaveStage([instance])];
  // One of two must vote for its own removal.
  const isNeeded = instancesOf(topology).filter(isCoordinator).length - gone.length <= 2;
  const [first, second] = isNeeded || instance.role === "pd" ? [leave, stop] : [stop, leave];
  const handOver: Step = { kind: "evict-leaders", id: instance.id };
  const jobs = first.jobs.map((job) => ({ ...job, steps: [handOver, ...job.steps] }));
  return [
    { ...first, jobs, guard: { kind: "await-spare", id: instance.id, gone: gone.map(({ id }) => id) } },
    { ...second, followsAtOnce: true },
  ];
}

function stopStage(topology: Topology, instances: readonly Instance[]): Stage {
  return {
    title: `Stop ${rolesIn(instances)}`,
    jobs: instances.map((one) => jobOn(one, [controlUnits(systemdOf(topology), "stop", [one])])),
  };
}

/** Its jobs have no target, because the instances' hosts may be dead. */
function leaveStage(instances: readonly Instance[]): Stage {
  const jobs = instances.map(({ role, id }) => ({ label: `${role} ${id}`, steps: [{ kind: "remove-member", id } as const] }));
  return { title: `Remove ${rolesIn(instances)} from the cluster`, jobs };
}

function deleteStage(
  { meta: { topology }, others }: Removal,
  instances: readonly Instance[],
  retainsData: (instance: Instance) => boolean,
): Stage {
  const systemd = systemdOf(topology);
  const remaining = [
    withoutInstances(
      topology,
      instances.map(({ id }) => id),
    ),
    ...others,
  ];
  const neighbours = Map.groupBy(
    remaining.flatMap((each) => [...instancesOf(each), ...exportersOf(each)]),
    ({ host }) => host,
  );
  const jobs = jobsByHost(withOwnExporters(topology, instances), (here) => ({
    steps: [
      removeUnits(systemd, here),
      ...deleteFiles(systemd, here, {
        whole: here.filter(retainsData).flatMap(({ dataDirs }) => dataDirs),
        shared: here.flatMap(({ host }) => neighbours.get(host) ?? []).flatMap(rootsOf),
      }),
    ],
  }));
  return { title: "Delete services and files", jobs };
}

/** Comes after the metadata has changed: without its key, an interrupted command could not be repeated. */
function releaseStage({ meta: { topology }, publicKey }: Removal, instances: readonly Instance[]): Stage {
  const inUse = new Set(
    instancesOf(
      withoutInstances(
        topology,
        instances.map(({ id }) => id),
      ),
    ).map(hostKeyOf),
  );
  const steps = [...deleteIfEmpty(systemdOf(topology), globalDirsOf(topology)), revokeKey(topology, publicKey)];
  const jobs = jobsByHost(
    instances.filter((one) => !inUse.has(hostKeyOf(one))),
    () => ({ steps }),
  );
  return { title: "Release unused hosts", jobs, tolerates: "failures", followsAtOnce: true };
}
