/** Plans that add instances: deploy and scale-out. */
import { quote } from "../remote/quote.ts";
import { directoriesOf, type Renderer } from "../render/render.ts";
import { exportersOf, instancesOf } from "../topology/instances.ts";
import type { Instance, Meta } from "../topology/types.ts";
import { authorizeKey, createUser, revokeKey } from "./accounts.ts";
import { deleteFiles, rootsOf } from "./deletion.ts";
import { checkConfig, makeDirectories, type PackagesOf, unpackPackages, writeFiles } from "./files.ts";
import { hostKeyOf, type Job, jobOn, jobsByHost, type Stage, type Step, shell, targetOf } from "./plan.ts";
import { planRefresh } from "./refresh.ts";
import { isCoordinator, isMember, isStore, rolesIn } from "./roles.ts";
import { saveMetaStage } from "./save.ts";
import { tiersOf } from "./services.ts";
import { controlUnits, enableUnits, removeUnits, startUnits, systemdOf, unitFileOf } from "./systemd.ts";

export interface Installation {
  /** With the added instances. */
  readonly meta: Meta;
  /** In start order, with the exporters of new hosts. */
  readonly added: readonly Instance[];
  readonly renderer: Renderer;
  readonly packagesOf: PackagesOf;
  readonly publicKey: string;
  readonly firstLogin: "plain" | "sudo";
  readonly createsUser: boolean;
  readonly checksConfig: boolean;
  /** By host key, the directories that already held files. A rollback leaves them alone. */
  readonly occupied: ReadonlyMap<string, readonly string[]>;
  /** Replaces the units of an imported cluster, which cannot be undone. */
  readonly takesOver: boolean;
}

export function planDeploy(installation: Installation, extraStages: readonly Stage[] = []): Stage[] {
  return [...planInstall(installation), ...extraStages, saveMetaStage(installation.meta)];
}

/** The first half of a scale-out. It starts nothing. */
export function planInstall(installation: Installation): Stage[] {
  const {
    meta: { topology },
    added,
    renderer,
    publicKey,
    firstLogin,
    takesOver,
  } = installation;
  const systemd = systemdOf(topology);
  const existing = existingOf(installation);
  const neighbours = Map.groupBy(existing, hostKeyOf);
  const join = existing.filter(isCoordinator);
  const prepare = jobsByHost(
    added.filter((one) => !neighbours.has(hostKeyOf(one))),
    ([first]) => ({
      target: { ...targetOf(first), firstLogin },
      steps: [...(installation.createsUser ? [createUser(topology)] : []), authorizeKey(topology, publicKey)],
      undo: [revokeKey(topology, publicKey)],
    }),
  );
  const install = jobsByHost(added, (here) => ({
    steps: [
      makeDirectories(systemd, here.flatMap(directoriesOf)),
      ...unpackPackages(here, installation.packagesOf, ({ deployDir }) => `${deployDir}/bin`),
      ...(takesOver ? here.map((one) => shell(`remove the old ${one.unit}`, `${systemd.sudo}rm -f ${unitFileOf(systemd, one)}`)) : []),
      ...here.flatMap((one) => writeFiles(systemd, renderer, one, join)),
      ...(installation.checksConfig ? here.flatMap(checkConfig) : []),
      ...(existing.length === 0 ? [enableUnits(systemd, here)] : []),
    ],
    undo: [
      removeUnits(systemd, here),
      ...deleteFiles(systemd, here, {
        whole: installation.occupied.get(hostKeyOf(here[0])) ?? [],
        shared: neighbours.get(hostKeyOf(here[0]))?.flatMap(rootsOf) ?? [],
      }),
    ],
  }));
  return [
    { title: "Prepare new hosts", jobs: prepare, undoIsCleanup: true },
    { title: `Install ${rolesIn(added)}`, jobs: install, undoIsCleanup: true, commits: takesOver },
  ];
}

/** The second half of a scale-out. Coordinators join one at a time, because each of them changes the majority. */
export function planJoin(installation: Installation): Stage[] {
  const { meta, added, renderer } = installation;
  const groups = [...added.filter(isCoordinator).map((one) => [one]), ...tiersOf(added.filter((one) => !isCoordinator(one)))];
  return [
    ...groups.map((group) => ({ title: `Start ${rolesIn(group)}`, jobs: group.map((one) => joinJob(installation, one)) })),
    saveMetaStage(meta),
    ...planRefresh(meta.topology, renderer, added),
  ];
}

function joinJob({ meta, occupied }: Installation, instance: Instance): Job {
  const systemd = systemdOf(meta.topology);
  const { id } = instance;
  const steps: Step[] = [enableUnits(systemd, [instance]), startUnits(systemd, [instance]), { kind: "await-ready", id }];
  const stop = controlUnits(systemd, "stop", [instance]);
  const leave: Step = { kind: "remove-member", id };
  if (!isMember(instance)) return jobOn(instance, steps, [stop]);
  if (instance.role === "dm-worker") return jobOn(instance, steps, [stop, leave]);
  // A removed member can join again only without its data.
  const wipe = instance.dataDirs
    .filter((dir) => dir !== instance.deployDir && !occupied.get(hostKeyOf(instance))?.includes(dir))
    .map((dir) => shell(`empty ${dir}`, `find ${quote(dir)} -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +`));
  // It leaves while it still runs: a store hands over its regions, and a coordinator may be needed for the majority.
  return jobOn(instance, steps, [leave, ...(isStore(instance) ? [{ kind: "await-tombstone", id } as const] : []), stop, ...wipe]);
}

function existingOf({ meta, added }: Installation): Instance[] {
  const ids = new Set(added.map(({ id }) => id));
  return [...instancesOf(meta.topology), ...exportersOf(meta.topology)].filter(({ id }) => !ids.has(id));
}
