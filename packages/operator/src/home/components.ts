/** Components that are unpacked in the home, under `components/<name>/<version>`. */
import { join } from "node:path";
import type { Disk, World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { buildAtomically, checkName, exists, listIfPresent, readIfPresent, writeText } from "./files.ts";
import { compareVersions, isVersion } from "./version.ts";

/** Lets a component start while the mirror is unreachable. */
const entryFile = ".entry";

export const componentsFolder = (home: string): string => join(home, "components");

export const componentFolder = (home: string, name: string, version = ""): string =>
  join(componentsFolder(home), checkName("component name", name), version);

export const installedVersions = async (disk: Disk, home: string, name: string): Promise<string[]> =>
  (await listIfPresent(disk, componentFolder(home, name))).filter(isVersion).sort(compareVersions);

/** Null for a component that upstream TiUP installed. */
export const recordedEntry = (disk: Disk, folder: string): Promise<string | null> => readIfPresent(disk, join(folder, entryFile));

/** Replaces what is in `folder`, but only once the package is completely unpacked. */
export function unpackComponent(world: World, archive: string, entry: string, folder: string): Promise<void> {
  return buildAtomically(world, folder, async (temporary) => {
    await world.disk.makeFolder(temporary, { mode: 0o755 });
    const { code, stderr } = await world.processes.run("tar", ["--no-same-owner", "-xzf", archive, "-C", temporary]);
    if (code !== 0) throw tiupErrors.badPackage([archive, stderr.trim().split("\n")[0] ?? ""]);
    if (!(await exists(world.disk, join(temporary, entry)))) throw tiupErrors.badPackage([archive, `it lacks its entry ${entry}`]);
    await writeText(world.disk, join(temporary, entryFile), entry);
    await removeComponent(world.disk, folder);
  });
}

/** Renames first, so that an interruption leaves nothing that looks installed. */
export async function removeComponent(disk: Disk, folder: string): Promise<void> {
  const doomed = `${folder}~removed`;
  await disk.remove(doomed, { recursive: true });
  if (await exists(disk, folder)) await disk.rename(folder, doomed);
  await disk.remove(doomed, { recursive: true });
}

/** Makes `bin/<name>` a symbolic link to the program, and returns its path. */
export async function linkProgram(world: World, home: string, name: string, program: string): Promise<string> {
  const link = join(home, "bin", name);
  await buildAtomically(world, link, async (temporary) => {
    const { code, stderr } = await world.processes.run("ln", ["-s", program, temporary]);
    if (code !== 0) throw new Error(stderr.trim());
  });
  return link;
}
