/** The plan of upgrade, patch and reload: prepare every host first, then switch the instances over one by one. */
import { quote } from "../remote/quote.ts";
import type { Renderer } from "../render/render.ts";
import type { Instance, Meta } from "../topology/types.ts";
import { checkConfig, type PackagesOf, unpackPackages, writeFiles } from "./files.ts";
import { groupsOf, type Job, jobOn, jobsByHost, type Stage, type Step, shell } from "./plan.ts";
import { isCoordinator, isMonitor, rolesIn } from "./roles.ts";
import { closeWork, newBinOf, openWork, saveFiles, switchBack, switchOver } from "./switchover.ts";
import { startUnits, systemdOf } from "./systemd.ts";

export interface Change {
  /** In start order. */
  readonly instances: readonly Instance[];
  readonly packagesOf: PackagesOf;
  /** Without one, the configuration stays as it is. */
  readonly renderer?: Renderer;
  /** What follows once every instance has been switched. */
  readonly conclusion: readonly Stage[];
}

export interface Rollout extends Change {
  /** As it was before the change. */
  readonly meta: Meta;
  /** These are changed, but not started. */
  readonly stopped: ReadonlySet<string>;
  /** The leading coordinator's name. It goes last, so that there is only one election. */
  readonly leader: string | undefined;
  readonly checksConfig: boolean;
  readonly movesLeaders: boolean;
  /** The user's commands around each restart, and the pause after it. */
  readonly hooks: { readonly before: string; readonly after: string; readonly pauseMs: number };
}

export function planRollout(rollout: Rollout): Stage[] {
  const { instances, stopped, leader, meta } = rollout;
  const running = instances.filter(({ id }) => !stopped.has(id));
  const servers = groupsOf(
    running.filter((one) => !isMonitor(one)),
    ({ role }) => role,
  ).flatMap((group) => group.toSorted((a, b) => Number(a.name === leader) - Number(b.name === leader)));
  const stage = (verb: string, group: readonly Instance[]): Stage => ({
    title: `${verb} ${rolesIn(group)}`,
    jobs: group.map((one) => switchJob(rollout, one)),
  });
  const close = (here: readonly Instance[]) => here.map((one) => closeWork(one, meta.version));
  return [
    {
      title: "Prepare the change",
      jobs: jobsByHost(instances, (here) => ({ steps: prepare(rollout, here), undo: close(here) })),
      undoIsCleanup: true,
    },
    stage(
      "Update stopped",
      instances.filter(({ id }) => stopped.has(id)),
    ),
    ...servers.map(
      (one): Stage => ({
        ...stage("Restart", [one]),
        ...((isCoordinator(one) || one.role === "tikv") && { guard: { kind: "await-spare", id: one.id, gone: [] } }),
      }),
    ),
    stage("Restart", running.filter(isMonitor)),
    ...rollout.conclusion,
    { title: "Clean up", jobs: jobsByHost(instances, (here) => ({ steps: close(here) })), tolerates: "failures", commits: true },
  ];
}

function prepare(rollout: Rollout, here: readonly Instance[]): Step[] {
  const systemd = systemdOf(rollout.meta.topology);
  const programsOf = (instance: Instance) => {
    const [first] = rollout.packagesOf(instance);
    if (first === undefined) return "none";
    return first.version === undefined ? "copy" : "empty";
  };
  return [
    ...here.map((one) => openWork(systemd, one, programsOf(one))),
    ...unpackPackages(here, rollout.packagesOf, newBinOf),
    ...here.map((one) => saveFiles(systemd, one, pathsOf(rollout, one))),
  ];
}

function switchJob(rollout: Rollout, instance: Instance): Job {
  const { renderer, hooks } = rollout;
  const systemd = systemdOf(rollout.meta.topology);
  const forward = [
    switchOver(systemd, instance, rollout.packagesOf(instance).length > 0),
    ...(renderer ? writeFiles(systemd, renderer, instance) : []),
    ...(renderer && rollout.checksConfig ? checkConfig(instance) : []),
  ];
  const back = [switchBack(systemd, instance, pathsOf(rollout, instance))];
  if (rollout.stopped.has(instance.id)) return jobOn(instance, forward, back);
  const hook = (when: "before" | "after") =>
    hooks[when] === ""
      ? []
      : [shell(`run the script ${when} the restart`, `NODE=${quote(instance.id)} ROLE=${instance.role} bash -c ${quote(hooks[when])}`)];
  const pause: Step[] = hooks.pauseMs > 0 ? [{ kind: "pause", ms: hooks.pauseMs }] : [];
  return jobOn(
    instance,
    [...hook("before"), ...restarting(rollout, instance, forward), ...hook("after"), ...pause],
    restarting(rollout, instance, back),
  );
}

function restarting({ meta, movesLeaders }: Rollout, instance: Instance, change: readonly Step[]): Step[] {
  const { id, role, offline } = instance;
  const steps: Step[] = [...change, startUnits(systemdOf(meta.topology), [instance])];
  // A store that is being scaled in may turn into a tombstone at any moment, and then never becomes ready.
  if (offline) return steps;
  steps.push({ kind: "await-ready", id });
  if (movesLeaders && (isCoordinator(instance) || role === "tikv")) steps.unshift({ kind: "evict-leaders", id });
  if (movesLeaders && role === "tikv") steps.push({ kind: "allow-leaders", id });
  return steps;
}

const pathsOf = ({ renderer }: Rollout, instance: Instance) => renderer?.files(instance).map(({ path }) => path) ?? [];
