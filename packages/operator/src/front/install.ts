/** From a mirror into the home. */

import { join } from "node:path";
import { tiupHome } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { componentFolder, installedVersions, recordedEntry, unpackComponent } from "../home/components.ts";
import { lockFile } from "../home/file-lock.ts";
import { exists } from "../home/files.ts";
import { selectVersion } from "../home/version.ts";
import { localPlatform, openRepository, type Repository } from "../mirror/repository.ts";
import type { ComponentSpec } from "./core/invocation.ts";
import type { Session } from "./session.ts";

const lockWaitSeconds = 600;

export interface Installed {
  readonly version: string;
  readonly program: string;
}

export const repositoryOf = ({ world, env, signal }: Session): Promise<Repository> => openRepository(world, env, signal);

export async function install(
  session: Session,
  repository: Repository,
  spec: ComponentSpec,
  isForced: boolean,
): Promise<Installed & { readonly isNew: boolean }> {
  const { world, env, signal } = session;
  const release = await repository.resolve(spec.name, spec.version, localPlatform);
  const parent = componentFolder(tiupHome(env), spec.name);
  const folder = join(parent, release.version);
  await world.disk.makeFolder(parent, { mode: 0o755 });
  await using lock = await lockFile(world, join(parent, ".lock"), lockWaitSeconds);
  if (lock === null) throw tiupErrors.cannotWrite([folder], "another tiup is still installing it");
  const program = join(folder, release.entry);
  const isNew = isForced || !(await exists(world.disk, program));
  if (isNew) {
    // With the lock held, temporary files can only be those of a process that was killed.
    for (const name of await world.disk.list(parent))
      if (name.includes("~")) await world.disk.remove(join(parent, name), { recursive: true });
    const archive = await repository.download(release, parent, signal);
    await unpackComponent(world, archive, release.entry, folder);
    if (!/^(enable|true)$/i.test(env.TIUP_KEEP_SOURCE_TARGET ?? "")) await world.disk.remove(archive);
  }
  return { version: release.version, program, isNew };
}

export async function findInstalled(session: Session, { name, version: wanted }: ComponentSpec): Promise<Installed | null> {
  const home = tiupHome(session.env);
  const version = selectVersion(await installedVersions(session.world.disk, home, name), wanted);
  if (version === undefined) return null;
  const folder = componentFolder(home, name, version);
  const entry = (await recordedEntry(session.world.disk, folder)) ?? (await publishedEntry(session, name, version));
  return { version, program: join(folder, entry) };
}

export async function requireInstalled(session: Session, spec: ComponentSpec): Promise<Installed> {
  const installed = await findInstalled(session, spec);
  if (installed === null) throw tiupErrors.notInstalled([`${spec.name} ${spec.version}`.trim()]);
  return installed;
}

/** The version may have come from an earlier mirror; entries rarely differ between versions. */
async function publishedEntry(session: Session, name: string, version: string): Promise<string> {
  const { releases } = await (await repositoryOf(session)).component(name);
  return (releases.find((release) => release.version === version) ?? releases.at(-1))?.entry ?? name;
}
