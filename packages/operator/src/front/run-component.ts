/** Runs a component as a child that shares the terminal. */
import { constants } from "node:os";
import { dirname, join, resolve } from "node:path";
import { causeText, skeinFolder, tiupHome } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { storageFolder } from "../home/home.ts";
import { dataFolder, listProcesses, recordProcess } from "../home/processes.ts";
import { compareVersions } from "../home/version.ts";
import { localPlatform } from "../mirror/repository.ts";
import { type ComponentSpec, type Invocation, maskSecrets, tiupVersion } from "./core/invocation.ts";
import { playgroundArgs } from "./core/playground-args.ts";
import { findInstalled, install, repositoryOf } from "./install.ts";
import { note, type Session } from "./session.ts";

const updateCheckMsMax = 2_000;

/** Installs the component if necessary, and returns its exit code. */
export async function runComponent(session: Session, spec: ComponentSpec, { binpath, forcePull, args, tag }: Invocation): Promise<number> {
  const program = binpath === "" ? await provide(session, spec, forcePull) : resolve(binpath);
  note(session, `Starting component ${spec.name}: ${[program, ...maskSecrets(spec.name, args)].join(" ")}`);
  return runChild(session, spec, program, args, tag);
}

export function runPlayground(session: Session, { args, tag }: Invocation): Promise<number> {
  const words = playgroundArgs(args, tag === "" ? null : { tag, folder: join(dataFolder(tiupHome(session.env), tag), "cluster") });
  // A `ctl` command must not replace the record of the playground that it controls.
  return runChild(session, { name: "playground", version: "" }, join(skeinFolder(), "bin/skein"), words, words[1] === "ctl" ? "" : tag);
}

async function provide(session: Session, spec: ComponentSpec, isForced: boolean): Promise<string> {
  const installed = isForced ? null : await findInstalled(session, spec);
  if (installed !== null) {
    if (spec.version === "") await mentionUpdate(session, spec.name, installed.version);
    return installed.program;
  }
  const repository = await repositoryOf(session);
  const { version } = await repository.resolve(spec.name, spec.version, localPlatform);
  note(session, `Installing ${spec.name} ${version} from the mirror.`);
  return (await install(session, repository, spec, isForced)).program;
}

async function mentionUpdate(session: Session, name: string, current: string): Promise<void> {
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(updateCheckMsMax)]);
  const newest = await repositoryOf({ ...session, signal })
    .then((repository) => repository.resolve(name, "", localPlatform))
    .catch(() => null); // what is installed must run without the mirror
  if (newest !== null && compareVersions(newest.version, current) > 0)
    note(session, `A new version of ${name} is available: ${current} -> ${newest.version}. To install it: tiup update ${name}`);
}

async function runChild(session: Session, spec: ComponentSpec, program: string, args: readonly string[], keptTag: string): Promise<number> {
  const { world, env } = session;
  session.signal.throwIfAborted();
  const tag = keptTag || Buffer.from(world.random.bytes(4)).toString("hex");
  const dir = dataFolder(tiupHome(env), tag);
  // With `playground:version`, the recorded process is this one.
  for (const { name, pid, status } of keptTag === "" ? [] : await listProcesses(world, tiupHome(env)))
    if (name === tag && status === "RUNNING" && pid !== process.pid) throw tiupErrors.instanceRuns([name, pid]);
  const variables = {
    TIUP_HOME: tiupHome(env),
    TIUP_VERSION: tiupVersion,
    TIUP_USER_INPUT_VERSION: spec.version,
    TIUP_COMPONENT_DATA_DIR: storageFolder(env, spec.name),
    TIUP_COMPONENT_INSTALL_DIR: dirname(program),
    TIUP_WORK_DIR: resolve(),
    TIUP_TAG: tag,
    TIUP_INSTANCE_DATA_DIR: dir,
  };
  await using cleanup = new AsyncDisposableStack();
  await world.disk.makeFolder(dir);
  if (keptTag === "") cleanup.defer(() => world.disk.remove(dir, { recursive: true }));
  const inherited = Object.entries(variables).map(([name, value]) => [name, env[name] || value] as const);
  const { pid, exited } = world.processes.spawn(program, args, { env: Object.fromEntries(inherited), inheritStdio: true });
  if (pid === -1) throw tiupErrors.cannotStart([program], await exited.catch((cause: unknown) => cause));
  const forwarding = session.forwardSignals(pid);
  const created_time = new Date(world.clock.nowMs()).toISOString();
  const [{ code, signal }] = await Promise.all([
    exited.finally(() => forwarding[Symbol.dispose]()),
    recordProcess(world.disk, { component: spec.name, created_time, pid, exec: program, args: maskSecrets(spec.name, args), dir }).catch(
      (error: unknown) => note(session, `Warning: tiup status will not show this process: ${causeText(error)}`),
    ),
  ]);
  return code ?? 128 + constants.signals[signal as NodeJS.Signals];
}
